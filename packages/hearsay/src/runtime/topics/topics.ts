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
  /** Bytes that the links have taken and not handed on; `undefined` when the node or its process has ended. */
  backlogBytes(): number | undefined;
  /** Resolves when the neighbours have read what the links have taken, or after this time. */
  received(timeoutMs: number): Promise<void>;
  undecodable(topic: string, origin: string, error: unknown): void;
  onError(error: unknown): void;
  readonly buffer: EventBuffer;
}

/** How long a node that stops waits until its neighbours have its publications, and how often it looks. */
const FLUSH_MS = 1000;
const FLUSH_STEP_MS = 5;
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

  async flush(): Promise<void> {
    if (this.#outlets.size === 0) return;
    for (let leftMs = FLUSH_MS; leftMs > 0; leftMs -= FLUSH_STEP_MS) {
      // The last publications may wait for others, to travel with them.
      await new Promise<void>((resolve) => this.#ports.after(FLUSH_STEP_MS, resolve));
      // The links are reset at the end, and the operating system then drops what it has not sent.
      if (this.#isFlushed) return this.#ports.received(leftMs);
    }
  }

  close(error: Error): void {
    this.#ended = error;
    for (const outlet of this.#outlets.values()) outlet.close(error);
    for (const { reject } of this.#expectant) reject(error);
    for (const topic of this.#open.values()) topic.end(error.message);
  }

  get #isFlushed(): boolean {
    const bytes = this.#ports.backlogBytes();
    if (bytes === undefined) return true;
    return bytes === 0 && [...this.#outlets.values()].every(({ size }) => size === 0);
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

  #close(name: string): void {
    const topic = this.#open.get(name);
    if (topic === undefined) return;
    this.#open.delete(name);
    this.#order(topic, false);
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
