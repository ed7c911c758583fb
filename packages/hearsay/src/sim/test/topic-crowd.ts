/**
 * Topics of a crowd, as they travel beside nodes of 9fb040c: on the overlay, without membership, sockets and bytes. A story costs a hundredth of one
 * with whole nodes. All nodes know at once who lives.
 */
import { HearsayError, Sfc32 } from "../../kernel/index.ts";
import type { NodeEvent, PeerId, Rng } from "../../kernel/index.ts";
import { BroadcastTenants } from "../../runtime/topics/broadcast-tenants.ts";
import { deliveryConfigs } from "../../runtime/topics/delivery-options.ts";
import type { Delivery, Topic } from "../../runtime/index.ts";
import { Topics } from "../../runtime/topics/topics.ts";
import { Crowd } from "../crowd/crowd.ts";
import type { TopicStage } from "./topic-story.ts";

const BYTES = { datagram: 1200, linked: 1 << 20 };

interface Alarm {
  readonly at: number;
  readonly callback: () => void;
}

export class TopicCrowd implements TopicStage {
  readonly crowd: Crowd;
  readonly #rng: Rng;
  /** Of the run that began last: no two have the same, which membership sees to in a whole node. */
  #epoch = 0;
  readonly #tenants = new Map<PeerId, BroadcastTenants>();
  readonly #topics = new Map<PeerId, Topics>();
  readonly #alarms = new Set<Alarm>();
  /** Applications hear of events when the machine has returned. */
  readonly #events: { readonly node: PeerId; readonly event: NodeEvent }[] = [];

  constructor(seed: number, size: number) {
    this.#rng = new Sfc32(seed);
    this.crowd = new Crowd({
      seed,
      size,
      latencyMs: [0.2, 2],
      tenants: ({ self, name, peers, oracle, now }) => {
        const address = peers.addressOf(self);
        const context = { name, address, peers, sampler: oracle, epoch: ++this.#epoch, now };
        const tenants = new BroadcastTenants(
          deliveryConfigs({}, BYTES.datagram),
          { ...context, datagramBytes: 1200 },
          BYTES,
        );
        this.#tenants.set(self, tenants);
        return tenants.all;
      },
      onEvent: (node, event) => this.#events.push({ node, event }),
    });
    for (const node of this.crowd.live) this.#topics.set(node, this.#makeTopics(node));
  }

  now(): number {
    return this.crowd.now;
  }

  live(): readonly string[] {
    return this.crowd.live.map((node) => this.crowd.peers.nameOf(node));
  }

  topic(node: string, name: string): Topic<number> {
    return this.#topicsOf(node).open<number>(name, { history: false });
  }

  kill(name: string): void {
    const node = this.#node(name);
    this.crowd.kill(node);
    this.#topics.get(node)?.close(new HearsayError("ERR_STATE", "the node was killed"));
    this.#topics.delete(node);
  }

  async restart(name: string, open: () => void): Promise<void> {
    const node = this.#node(name);
    this.crowd.restart(node);
    this.#topics.set(node, this.#makeTopics(node));
    open();
    while (this.#tenants.get(node)?.hasLink !== true) await this.sleep(1);
  }

  async sleep(ms: number): Promise<void> {
    const end = this.crowd.now + ms;
    for (;;) {
      const next = Math.min(end, ...[...this.#alarms].map(({ at }) => at));
      this.crowd.runUntil(() => this.#tell(), Math.max(0, next - this.crowd.now));
      const due = [...this.#alarms].filter(({ at }) => at <= this.crowd.now);
      if (due.length === 0 && this.crowd.now >= end) return;
      for (const alarm of due) if (this.#alarms.delete(alarm)) alarm.callback();
      // What applications await goes on.
      await undefined;
    }
  }

  /** Gives events to the applications; never ends the run. */
  #tell(): false {
    for (const { node, event } of this.#events.splice(0)) this.#topics.get(node)?.deliver(event);
    return false;
  }

  #node(name: string): PeerId {
    return this.crowd.peers.firstNamed(name);
  }

  #topicsOf(name: string): Topics {
    const topics = this.#topics.get(this.#node(name));
    if (topics !== undefined) return topics;
    throw new HearsayError("ERR_STATE", `${name} is dead`);
  }

  #makeTopics(node: PeerId): Topics {
    const { crowd } = this;
    const tenants = this.#tenants.get(node) as BroadcastTenants;
    const carrier = (delivery: Delivery) => {
      const { name, maxPayloadBytes, isReady } = tenants.carrier(delivery);
      return {
        isCongested: () => false,
        maxPayloadBytes,
        isReady: () => isReady(this.#rng),
        publish: (command: object) => crowd.command(node, name, command as never),
      };
    };
    return new Topics({
      self: crowd.peers.nameOf(node),
      carrier,
      streams: () => undefined,
      soon: (callback) => callback(),
      trouble: fail,
      skipped: () => {},
      wake: () => crowd.command(node, tenants.sleeper as string, { type: "wake" }),
      firstJoin: () => undefined,
      neighbours: () => [],
      flush: async () => {},
      hasLink: () => tenants.hasLink,
      order: (command) => crowd.command(node, tenants.carrier("tree").name, command),
      now: () => crowd.now,
      defaultOrder: "none",
      after: (ms, callback) => {
        const alarm = { at: crowd.now + ms, callback };
        this.#alarms.add(alarm);
        return () => this.#alarms.delete(alarm);
      },
      whenCaughtUp: (callback) => callback(),
      undecodable: (_topic, _origin, error) => fail(error),
      onError: fail,
      buffer: { maxEvents: 1, maxBytes: 1 },
    });
  }
}

function fail(error: unknown): never {
  throw error;
}
