/**
 * The topics of a node: those that its application has opened, and known ones of others.
 * @module
 */
import { MAX_PAYLOAD_BYTES } from "../../broadcast/index.ts";
import type { Delivered, OrderCommand } from "../../broadcast/index.ts";
import { HearsayError, Slab } from "../../kernel/index.ts";
import type { Instant, NodeEvent } from "../../kernel/index.ts";
import type { EventBuffer } from "../events/emitter.ts";
import type { Facet } from "../facets/facet.ts";
import { checkPayload } from "../methods/payload.ts";
import type { Delivery } from "./delivery-options.ts";
import { Outlet } from "./outlet.ts";
import type { TopicCarrier } from "./outlet.ts";
import { Topic } from "./topic.ts";
import type { TopicPorts, TopicView } from "./topic.ts";
import { checkSameOptions, checkTopicName, resolveTopicOptions } from "./topic-options.ts";
import type { ResolvedTopicOptions, TopicOptions } from "./topic-options.ts";

export interface TopicsPorts {
  /** @throws HearsayError `ERR_STATE` */
  carrier(delivery: Delivery): TopicCarrier;
  /** A topic has been opened: links are needed. */
  wake(): void;
  /** Resolves when the node's first attempt to join has ended; `undefined` if it is not under way. */
  firstJoin(): Promise<void> | undefined;
  /** Whether this node has a link that carries topics. */
  hasLink(): boolean;
  /** Says whether messages on a topic are delivered in order. */
  order(command: OrderCommand): void;
  now(): Instant;
  /** The order of topics that are opened without the option. */
  readonly defaultOrder: "none" | "sender";
  /** Calls back once after so many ms; returns what cancels it. */
  after(ms: number, callback: () => void): () => void;
  /** Calls back at once, or when the machine has caught up after this process stood still. */
  whenCaughtUp(callback: () => void): void;
  /** The members to which this node has links that carry topics. */
  neighbours(): readonly string[];
  /** Resolves when a member has acknowledged all that was sent to it, or is gone. */
  flush(member: string): Promise<void>;
  undecodable(topic: string, origin: string, error: unknown): void;
  onError(error: unknown): void;
  readonly buffer: EventBuffer;
}

/**
 * Open topics, and as many known ones of others. More are refused with `ERR_QUEUE_FULL`; those of
 * others are not listed.
 */
const MAX_TOPICS = 1024;

/** Copies of publications: nodes keep the latest for each other. */
const PAYLOADS = /* @__PURE__ */ new Slab();

/** Waits for a link. */
interface Expectant {
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

/** A topic, whatever its type. */
type OpenTopic = Pick<Topic, "name" | "options" | "view" | "deliver" | "begin" | "end">;

export class Topics implements Facet {
  readonly #ports: TopicsPorts;
  readonly #open = new Map<string, OpenTopic>();
  readonly #heard = new Map<string, number>();
  readonly #outlets = new Map<Delivery, Outlet>();
  readonly #portsOfTopics: TopicPorts;
  /** Publications that wait for a link. */
  readonly #expectant = new Set<Expectant>();
  /** Publications since the start, and how many of them the neighbours have confirmed. */
  #published = 0;
  #confirmed = 0;
  /** Neighbours that have not confirmed yet. */
  readonly #awaited = new Set<string>();
  /** Why nothing more can be opened: the node was stopped. */
  #ended: Error | undefined;

  constructor(ports: TopicsPorts) {
    this.#ports = ports;
    this.#portsOfTopics = {
      publish: (topic, payload, options) => this.#publish(topic, payload, options),
      ready: () => this.#ready(),
      close: (topic) => this.#close(topic),
      now: () => ports.now(),
      undecodable: (...facts) => ports.undecodable(...facts),
      onError: (error) => ports.onError(error),
      buffer: ports.buffer,
    };
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL` */
  open<T>(name: string, options: TopicOptions<T>): Topic<T> {
    checkTopicName(name);
    // Its type is what the application said when it opened it first.
    const known = this.#open.get(name) as Topic<T> | undefined;
    if (known !== undefined) {
      checkSameOptions(name, known.options, options);
      return known;
    }
    const resolved = resolveTopicOptions(options, this.#ports.defaultOrder);
    if (this.#open.size >= MAX_TOPICS) {
      const message = `${MAX_TOPICS} topics are open already: close those that are no longer used`;
      throw new HearsayError("ERR_QUEUE_FULL", message);
    }
    const topic = new Topic<T>(name, resolved, this.#portsOfTopics);
    this.#open.set(name, topic);
    this.#heard.delete(name);
    if (this.#ended !== undefined) {
      topic.end(this.#ended.message);
      return topic;
    }
    this.#begin(topic);
    this.#ports.wake();
    return topic;
  }

  /** Open topics, and known ones of others. */
  views(): TopicView[] {
    const open = [...this.#open.values()].map((topic) => topic.view());
    const heard = [...this.#heard].map(([name, count]) => {
      return {
        name,
        open: false,
        published: 0,
        waiting: 0,
        delivered: count,
        subscribers: 0,
        missed: 0,
      };
    });
    return [...open, ...heard];
  }

  start(): void {
    for (const topic of this.#open.values()) this.#begin(topic);
    if (this.#open.size > 0) this.#ports.wake();
  }

  deliver(event: NodeEvent): boolean {
    switch (event.type) {
      case "delivered":
        this.#onDelivered(event as Delivered);
        return true;
      case "linksDrained":
        this.#release();
        return true;
      case "greeted":
        this.#onLinked();
        return true;
      case "neighbourUp":
        this.#onLinked();
        return false;
      default:
        return false;
    }
  }

  /** Resolves when the neighbours have what this node has published, or are gone. It has no limit of time. */
  async handOn(): Promise<void> {
    const published = this.#published;
    if (published === this.#confirmed) return;
    const ports = this.#ports;
    await Promise.all([...this.#outlets.values()].map((outlet) => outlet.emptied()));
    // The last publications of a burst leave when the machine wakes next.
    await new Promise<void>((resolve) => ports.after(1, () => ports.whenCaughtUp(resolve)));
    // The links are reset at the end, and the operating system then drops what it has not sent.
    const flushes = ports.neighbours().map(async (member) => {
      this.#awaited.add(member);
      await ports.flush(member);
      this.#awaited.delete(member);
    });
    await Promise.all(flushes);
    this.#confirmed = Math.max(this.#confirmed, published);
  }

  /** What `handOn` still waits for, in words. */
  unconfirmed(): string[] {
    const waiting = this.views().filter((view) => view.waiting > 0);
    const words = [
      ...waiting.map(({ name }) => `publications on ${JSON.stringify(name)}`),
      ...Array.from(this.#awaited, (member) => `messages to ${member}`),
    ];
    return words.length > 0 ? words : ["the latest publications"];
  }

  close(error: Error): void {
    this.#ended = error;
    for (const outlet of this.#outlets.values()) outlet.close(error);
    for (const { reject } of this.#expectant) reject(error);
    for (const topic of this.#open.values()) topic.end(error.message);
  }

  #onDelivered(event: Delivered): void {
    const topic = this.#open.get(event.topic);
    if (topic !== undefined) return topic.deliver(event);
    const count = this.#heard.get(event.topic);
    if (count === undefined && this.#heard.size >= MAX_TOPICS) return;
    this.#heard.set(event.topic, (count ?? 0) + 1);
  }

  #onLinked(): void {
    this.#release();
    if (!this.#ports.hasLink()) return;
    for (const { resolve } of this.#expectant) resolve();
    this.#expectant.clear();
  }

  #release(): void {
    for (const outlet of this.#outlets.values()) outlet.release();
  }

  /** From here on the topic's messages come. */
  #begin(topic: OpenTopic): void {
    topic.begin();
    this.#order(topic, true);
  }

  #order({ name, options: { order, history } }: OpenTopic, isOrdered: boolean): void {
    if (order === "sender") this.#ports.order({ type: "order", topic: name, isOrdered, history });
  }

  #close(name: string): Promise<void> {
    const topic = this.#open.get(name);
    this.#open.delete(name);
    if (topic !== undefined) this.#order(topic, false);
    return this.handOn();
  }

  #ready(): Promise<void> {
    if (this.#ended !== undefined) return Promise.reject(this.#ended);
    if (this.#ports.hasLink()) return Promise.resolve();
    return new Promise((resolve, reject) => this.#expectant.add({ resolve, reject }));
  }

  #publish(
    topic: string,
    bytes: Uint8Array,
    { delivery, askAfterMs }: ResolvedTopicOptions<unknown>,
  ): Promise<void> | undefined {
    const { maxPayloadBytes } = this.#ports.carrier(delivery);
    const limit = Math.min(MAX_PAYLOAD_BYTES, maxPayloadBytes);
    checkPayload(bytes, limit, "publish it in parts, or publish where it can be fetched");
    const payload = PAYLOADS.copyOf(bytes);
    this.#published++;
    return this.#outlet(delivery).publish({ type: "publish", topic, payload, askAfterMs });
  }

  #outlet(delivery: Delivery): Outlet {
    const known = this.#outlets.get(delivery);
    if (known !== undefined) return known;
    const outlet = new Outlet({
      carrier: () => this.#ports.carrier(delivery),
      firstJoin: () => this.#ports.firstJoin(),
      after: (ms, callback) => this.#ports.after(ms, callback),
    });
    this.#outlets.set(delivery, outlet);
    return outlet;
  }
}
