/**
 * Routes the publications of a node to a protocol, and tracks when others have received them.
 *
 *     `tree`                      a run of the topic's stream, to its subscribers
 *     `flood`, `rumor`, `mail`    their protocol, to all nodes; the stream names them, so that a loss is noticed
 *
 * @module
 */
import { MAX_PAYLOAD_BYTES } from "../../broadcast/index.ts";
import type { Delivered, PublishCommand } from "../../broadcast/index.ts";
import { checkPayload } from "../methods/payload.ts";
import type { Delivery } from "./delivery-options.ts";
import { PublishQueue, ownedCopyOf } from "./publish-queue.ts";
import type { PublishQueuePorts, TopicCarrier } from "./publish-queue.ts";
import { RunBuilder } from "./run-builder.ts";
import type { PubSubPorts } from "./pub-sub-ports.ts";
import type { ResolvedTopicOptions } from "./topic-options.ts";

export interface PublicationsPorts extends Omit<PublishQueuePorts, "carrier"> {
  readonly self: string;
  /** @throws HearsayError `ERR_STATE` */
  carrier(delivery: Delivery): TopicCarrier;
  /** `undefined` while the node does not run. */
  streams(): PubSubPorts | undefined;
  /** Calls back when the code that runs now has ended. */
  soon(callback: () => void): void;
  /** Calls back at once, or when the machine has caught up after a pause of this process. */
  whenCaughtUp(callback: () => void): void;
  /** The members to which this node has links of the overlay. */
  neighbours(): readonly string[];
  /** Resolves when a member has acknowledged all that was sent to it, or is gone. */
  flush(member: string): Promise<void>;
}

export class Publications {
  readonly #ports: PublicationsPorts;
  readonly #deliver: (message: Delivered) => void;
  readonly #queues = new Map<Delivery, PublishQueue>();
  readonly #runs: RunBuilder;
  /** Publications in streams. */
  #number = 0;
  /** Publications on the overlay and in datagrams, and how many of them the neighbours have confirmed. */
  #broadcast = 0;
  #confirmed = 0;
  /** Members that have not confirmed yet. */
  readonly #awaited: string[] = [];
  readonly #onComplete: (() => void)[] = [];
  readonly #onHandedOver = new Map<number, () => void>();
  #ticket = 0;

  /** @param deliver gives a message to the subscribers at this node */
  constructor(ports: PublicationsPorts, deliver: (message: Delivered) => void) {
    this.#ports = ports;
    this.#deliver = deliver;
    this.#runs = new RunBuilder({
      send: (run, isOneOfMany) => ports.streams()?.command(run, isOneOfMany),
      soon: (callback) => ports.soon(callback),
    });
  }

  /** The members that `handOn` waits for. */
  get awaited(): readonly string[] {
    return [...new Set(this.#awaited)];
  }

  /** Publishes at once, or resolves when there is room. */
  publish(
    topic: string,
    payload: Uint8Array,
    { delivery, askAfterMs }: ResolvedTopicOptions<unknown>,
  ): Promise<void> | undefined {
    const limit = Math.min(MAX_PAYLOAD_BYTES, this.#ports.carrier(delivery).maxPayloadBytes);
    checkPayload(payload, limit, "publish it in parts, or publish where it can be fetched");
    return this.#queue(delivery).publish({ type: "publish", topic, payload, askAfterMs });
  }

  /** An own message has left by flood, rumor or mail. */
  name({ topic, epoch, number }: Delivered): void {
    this.#runs.add({ topic, payload: undefined }, epoch, number);
  }

  /** There may be a link now, or room. */
  release(): void {
    for (const queue of this.#queues.values()) queue.release();
  }

  onSettled(): void {
    if (this.#ports.streams()?.isComplete() === false) return;
    for (const resolve of this.#onComplete.splice(0)) resolve();
  }

  onHandedOver(ticket: number): void {
    this.#onHandedOver.get(ticket)?.();
    this.#onHandedOver.delete(ticket);
  }

  /** Resolves when others have the publications of a topic, or of all, or are gone. It has no limit of time. */
  async handOn(topic: string | undefined): Promise<void> {
    if (this.#queues.size === 0) return;
    await Promise.all([...this.#queues.values()].map((queue) => queue.emptied(topic)));
    await Promise.all([this.#handOnStreams(topic), this.#handOnBroadcasts()]);
  }

  close(error: Error): void {
    for (const queue of this.#queues.values()) queue.close(error);
    for (const resolve of this.#onComplete.splice(0)) resolve();
    for (const ticket of this.#onHandedOver.keys()) this.onHandedOver(ticket);
  }

  async #handOnStreams(topic: string | undefined): Promise<void> {
    this.#runs.flush();
    if (this.#ports.streams()?.isComplete() === false) {
      await new Promise<void>((resolve) => this.#onComplete.push(resolve));
    }
    const streams = this.#ports.streams();
    streams?.command({ type: "drain", topic });
    await this.#flush(streams?.unconfirmed(topic) ?? []);
    // A wave passes over a paused member, so the direct receivers are awaited first.
    await new Promise<void>((resolve) => {
      const running = this.#ports.streams();
      if (running === undefined) return resolve();
      this.#onHandedOver.set(++this.#ticket, resolve);
      running.command({ type: "handOver", topic, ticket: this.#ticket });
    });
  }

  async #handOnBroadcasts(): Promise<void> {
    const published = this.#broadcast;
    if (published === this.#confirmed) return;
    const ports = this.#ports;
    // The last publications of a burst leave when the machine wakes next.
    await new Promise<void>((resolve) => ports.after(1, () => ports.whenCaughtUp(resolve)));
    await this.#flush(ports.neighbours());
    this.#confirmed = Math.max(this.#confirmed, published);
  }

  /** The links are reset at the end, and the operating system then drops what it has not sent. */
  async #flush(members: readonly string[]): Promise<void> {
    const flushes = members.map(async (member) => {
      this.#awaited.push(member);
      await this.#ports.flush(member);
      this.#awaited.splice(this.#awaited.indexOf(member), 1);
    });
    await Promise.all(flushes);
  }

  #queue(delivery: Delivery): PublishQueue {
    const known = this.#queues.get(delivery);
    if (known !== undefined) return known;
    const ports = this.#ports;
    const carrier = this.#carrierOf(delivery);
    const queue = new PublishQueue({
      carrier: () => carrier,
      firstJoin: () => ports.firstJoin(),
      after: (ms, callback) => ports.after(ms, callback),
    });
    this.#queues.set(delivery, queue);
    ports.streams()?.command({ type: "wake" });
    return queue;
  }

  #carrierOf(delivery: Delivery): TopicCarrier {
    const carrier = this.#ports.carrier(delivery);
    const broadcast: TopicCarrier = {
      ...carrier,
      publish: (command) => {
        this.#broadcast++;
        carrier.publish(ownedCopyOf(command));
      },
    };
    const streams = delivery === "tree" ? this.#ports.streams() : undefined;
    if (streams === undefined) return broadcast;
    return {
      ...broadcast,
      isCongested: (topic) => streams.mustWait(topic),
      isReady: () => true,
      publish: (command) => this.#stream(command, streams.epoch),
    };
  }

  #stream(command: PublishCommand, epoch: number): void {
    const { topic, payload } = command;
    const number = ++this.#number;
    this.#runs.add(command, epoch, number);
    const origin = this.#ports.self;
    this.#deliver({ type: "delivered", topic, origin, epoch, number, payload, hops: 0 });
  }
}
