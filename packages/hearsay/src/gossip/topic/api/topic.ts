/**
 * A topic delivers the messages that any node publishes on it to every subscriber.
 *
 *     publish ── encode ──▶ the interested nodes ── decode ──▶ subscribers
 *
 * Topics are created by `node.topic`. The type of a topic's values comes from its encoding, which
 * is JSON by default.
 * @module
 */
import type { Delivered } from "../../broadcast/index.ts";
import {
  ONLY_SIGNAL,
  checkOptions,
  describeThrown,
  HearsayError,
  isBytes,
  LazySet,
  NEVER,
  option,
  optionError,
  optionTable,
  refuseOptions,
} from "../../../core/kernel/index.ts";
import type { AbortOptions, Instant, OptionTable } from "../../../core/kernel/index.ts";
import { unpackPayloads } from "../../broadcast/packed-payloads.ts";
import { schemaOf } from "../../../runtime/schemas/schema-encoding.ts";
import { bufferOf, SIGNAL_OPTION } from "../../../runtime/options/option-helpers.ts";
import type { SchemaEncoding } from "../../../runtime/schemas/schema-encoding.ts";
import type { Written } from "../../../runtime/schemas/schema.ts";
import { valueOf } from "../../../runtime/schemas/validator.ts";
import { NO_VALUE, ValidationQueue } from "../../../runtime/schemas/validation-queue.ts";
import type { After } from "../../../runtime/schemas/validation-queue.ts";
import { Emitter } from "../../../runtime/events/emitter.ts";
import type { EventBuffer, MissedEvents } from "../../../runtime/events/emitter.ts";
import { pooledCopyOf } from "../../../runtime/encoding/pooled-copy.ts";
import { decodeWith } from "../../../runtime/encoding/topic-encoding.ts";
import { EarlyMessages, MAX_EARLY_BYTES, MAX_EARLY_MS } from "./early-messages.ts";
import { HandlerCalls } from "./handler-calls.ts";
import { Readers } from "./readers.ts";
import type { ReadersBehind } from "../protocol/pace.ts";
import type { ResolvedTopicOptions } from "./topic-options.ts";
import { inspection, showAs } from "../../../runtime/calls/inspection.ts";
import { activeTrace, withinTrace } from "../../../runtime/options/tracing.ts";
import type { Tracing } from "../../../runtime/options/tracing.ts";
import type { Calls } from "../../../runtime/calls/calls.ts";
import type { Traced } from "../../../core/codec/index.ts";
import type { SubscriptionOptions, Unsubscribe } from "../../../runtime/events/subscriptions.ts";

/**
 * Consecutive messages from one publisher. `number` is the sequence number of the first message.
 */
interface ReceivedBatch extends Traced {
  readonly origin: string;
  readonly number: number;
  /** The packed payloads, which `unpackPayloads` reads. */
  readonly payloads: Uint8Array;
  readonly hops: number;
  readonly ageMs: number;
  readonly isPaced: boolean;
}

/** @internal */
export type OwnMessage = Pick<Delivered, "origin" | "number" | "payload" | "trace">;

/** A message that was published on a topic by any node, including this node. */
export interface TopicMessage<T> {
  readonly type: "message";
  readonly topic: string;
  readonly value: T;
  /** The name of the node that published the message. */
  readonly origin: string;
  /** The publisher's sequence number, which starts at 1 and counts across all topics. */
  readonly number: number;
  /** The number of links that the message has crossed. It is 0 on the publishing node. */
  readonly hops: number;
}

/** Messages from one publisher that a subscriber has missed permanently. */
export interface MissedMessages extends MissedEvents {
  readonly topic: string;
  /** The name of the node that published the messages. */
  readonly origin: string;
  /**
   * Set by a gossip node that cannot determine which earlier messages it has lost, if any. In that
   * case `count` is 1, and `origin` may be empty.
   */
  readonly uncertain?: true;
}

/** Options of `topic.subscribe`. */
export interface SubscribeOptions extends SubscriptionOptions {
  /**
   * Called when messages were lost and no node can retransmit them, or when the handler was too far
   * behind to be called.
   * @default the node emits `trouble` with `ERR_MISSED`
   */
  readonly onMissed?: ((missed: MissedMessages) => void) | undefined;
}

export const SUBSCRIBE_OPTIONS: OptionTable<SubscribeOptions> = optionTable<SubscribeOptions>(
  { onMissed: option.function(undefined), signal: SIGNAL_OPTION },
  { group: "subscribe" },
);

/** The node that has opened a topic. */
export interface TopicOwner {
  /** @internal */
  readonly calls: Calls;
  /** @internal */
  readonly tracing?: Tracing | undefined;
  readonly publications: {
    /**
     * Sends the payload immediately if it can. Otherwise it returns a promise that resolves when
     * the links have accepted the payload.
     */
    publish(
      topic: string,
      payload: Uint8Array,
      options: ResolvedTopicOptions<unknown>,
      trace?: string,
    ): Promise<void> | undefined;
  };
  readonly clock: { now(): Instant };
  readonly after: After;
  readonly host: { trouble(error: Error): void; threw(what: string, error: unknown): void };
  readonly buffer: EventBuffer;
  /** Reports a message that the encoding cannot decode. */
  readonly undecodable: (facts: Readonly<Record<string, unknown>>, message: string) => void;
  /** Resolves when the other members know whether this node wants the topic's messages. */
  ready(topic: string, options: AbortOptions): Promise<void>;
  /**
   * Returns the objects that receive a topic's messages on this node.
   * @internal
   */
  receivers(topic: string): readonly Topic[];
  /** Schedules a call of `decide` for the end of the current tick. */
  reconsider(topic: string): void;
  /**
   * Reports a new `latestStart`.
   * @internal
   */
  onStart?(topic: string): void;
  /**
   * Asks the publishers to wait for this node's readers, or to continue. A gossip node cannot.
   * @internal
   */
  onReaders?(topic: string, behind: ReadersBehind, isFull: boolean): void;
  /**
   * Returns this node's logged messages that no subscriber here has received. The payloads are
   * valid only until the node's next input.
   * @internal
   */
  ownHistory?(topic: string): OwnMessage[];
  /**
   * Frees the topic's name. Resolves when the receivers have the messages that this node published
   * on it.
   */
  closeTopic(topic: string): Promise<void>;
}

/** A topic that a node has opened or knows of, with its counters. */
export interface TopicView {
  readonly name: string;
  /** Whether the application has opened the topic on this node. */
  readonly open: boolean;
  /** The number of messages that this node has published. */
  readonly published: number;
  /** The number of published messages that are waiting for a link or for buffer space. */
  readonly waiting: number;
  /** The number of messages delivered on this node, including its own messages. */
  readonly delivered: number;
  /** The number of handlers and iterators. */
  readonly subscribers: number;
  /** The number of messages that no node could retransmit, or that slow readers have missed. */
  readonly missed: number;
}

/**
 * The trace context of each message. It is stored per message, because a message that a subscriber
 * publishes is delivered later.
 */
const TRACES = /* @__PURE__ */ new WeakMap<object, string>();

/**
 * The messages that are older than their topic's `latestStart`, or have waited for its first
 * subscriber. Each has the latest time at which it can have been published.
 */
const HISTORY = /* @__PURE__ */ new WeakMap<object, number>();

const FELL_BEHIND =
  "the node fell further behind than the option repair (topics.repair of createNode) allows, or the topic's delivery does not repair losses";

const TOO_SLOW =
  'too many calls of its handler were in progress, and the publisher did not wait, because the handler finished none for 5 s or the pace is "fastest"';

/**
 * The schema of a topic, and the outgoing and incoming messages that are waiting for validation.
 */
interface TopicSchema<T> {
  readonly encoding: SchemaEncoding<T>;
  readonly outgoing: ValidationQueue;
  readonly incoming: ValidationQueue;
}

/** A publish/subscribe topic, returned by `node.topic`. See docs/topics.md. */
export class Topic<T = unknown, Input = any> {
  readonly name: string;
  /** @internal */
  readonly options: ResolvedTopicOptions<T>;
  readonly #owner: TopicOwner;
  readonly #schema: TopicSchema<T> | undefined;
  readonly #emitter: Emitter<TopicMessage<T> | MissedMessages>;
  /** The encoded size of the message that is being delivered. */
  #bytes = 0;
  #published = 0;
  #waiting = 0;
  /** Messages that were published before this time are not delivered. */
  #since: number = NEVER;
  /** The time of the opening or, without history, of the latest subscription. */
  #latestStart: number = NEVER;
  /** Whether a message has been history. Until then, no subscription needs to look one up. */
  #hadHistory = false;
  /**
   * Whether the program has published or subscribed. From then on, the topic wants messages only
   * while it has subscribers.
   */
  #isUsed = false;
  #hasSubscribed = false;
  /** The last result of `decide`. */
  #wantsMessages = true;
  /** The reason why publishing is refused, once the topic has ended. */
  #ended: string | undefined;
  #closed: Promise<void> | undefined;
  /** Rejects each pending call of `ready`. */
  readonly #unready = new LazySet<() => void>();
  #delivered = 0;
  #subscribers = 0;
  /** The number of handlers that were subscribed without `onMissed`. */
  #withoutOnMissed = 0;
  #lost = 0;
  /** The buffer for early messages. It exists until the first subscriber has received them. */
  #early: EarlyMessages<Topic<T>> | undefined;
  /** The backlogs of the readers. A gossip node does not count them. */
  #readers: Readers | undefined;
  #behind: ReadersBehind = "none";
  #isFull = false;

  constructor(name: string, options: ResolvedTopicOptions<T>, owner: TopicOwner) {
    this.name = name;
    this.options = options;
    this.#owner = owner;
    const encoding = schemaOf(options.encoding);
    const queue = (): ValidationQueue =>
      new ValidationQueue(`topic ${JSON.stringify(name)}`, owner.after);
    this.#schema = encoding && { encoding, outgoing: queue(), incoming: queue() };
    this.#emitter = new Emitter(
      (error) => owner.host.threw("a subscriber of a topic", error),
      () => this.#bytes,
      owner.tracing === undefined ? owner.calls : tracedCalls(owner.calls, owner.tracing),
    );
  }

  /**
   * Publishes a value to all subscribers. The promise resolves when the message is queued, so
   * awaiting it slows the publisher (back-pressure): see the option `pace`. Subscribers on this
   * node receive the message immediately. If the topic has a schema, pass the schema's input
   * type. With JSON, a `Date` arrives as a string unless the schema revives it.
   * @param options a `signal` cancels the wait; the value may still be published, unless the signal
   *   had aborted before the call
   * @throws HearsayError `ERR_OPTION` if the value cannot be encoded; `ERR_INVALID` if the schema
   *   rejects the value; `ERR_MESSAGE_TOO_LARGE`, `ERR_QUEUE_FULL`, `ERR_STATE`
   */
  publish(value: Written<T, Input>, options?: AbortOptions): Promise<void> {
    const { calls } = this.#owner;
    if (options === undefined) return calls.run(() => this.#publish(value));
    return calls.abortable(async () => this.#publish(value), options);
  }

  /**
   * Resolves when this node has found its cluster and all members know that it has opened the
   * topic. From then on, this node's subscribers receive every message or are told that they missed
   * it. With `delivery: "flood"`, the call also waits for a link in the overlay.
   *
   * On a node that is the only member, the call resolves with the node's `ready()`.
   * @throws HearsayError `ERR_STATE` if the topic or the node closes first
   */
  ready(options: AbortOptions = {}): Promise<void> {
    return this.#owner.calls.run(() => this.#ready(checkOptions(options, ONLY_SIGNAL)), options);
  }

  #ready(options: AbortOptions): Promise<void> {
    return new Promise((resolve, reject) => {
      const onClose = (): void => reject(new HearsayError("ERR_STATE", this.#ended as string));
      if (this.#closed !== undefined) return onClose();
      this.#unready.add(onClose);
      const settled = this.#owner.ready(this.name, options).then(resolve, reject);
      void settled.then(() => this.#unready.delete(onClose));
    });
  }

  /**
   * Closes the topic for all callers of `node.topic` on this node. Iterators end and handlers stop
   * immediately, but queued messages are still sent, and the subscriptions of `node.subscribe`
   * continue. You can open the topic again with different options.
   * @returns a promise that resolves when every subscriber has received this node's messages or is
   *   gone; it never rejects. A gossip node waits for one peer, and emits `trouble` after
   *   `closeTimeoutMs`
   */
  close(): Promise<void> {
    return this.#owner.calls.runClose(() => {
      refuseOptions(arguments[0]);
      if (this.#ended === undefined) {
        this.end(`topic ${this.name} was closed: open it again first`);
        for (const onClose of this.#unready) onClose();
        this.#closed = this.#owner.closeTopic(this.name);
      }
      return this.#closed;
    });
  }

  /**
   * Calls `handler` for every future message, until you call the returned function. The topic's
   * first subscriber also gets the history, if it subscribes within 30 seconds of opening the
   * topic. The calls of an async handler are concurrent. With `createNode`, publishers wait while
   * too many calls are in progress.
   * @throws HearsayError `ERR_OPTION`
   */
  subscribe(handler: (message: TopicMessage<T>) => void, options?: SubscribeOptions): Unsubscribe {
    // If `subscribe` is itself passed as a callback, it may get further arguments, such as an
    // index.
    const { onMissed, signal } = SUBSCRIBE_OPTIONS.resolve(
      typeof options === "object" ? checkOptions(options) : undefined,
    );
    return this.#emitter.subscriptions.add(signal, () => this.#subscribe(handler, onMissed));
  }

  #subscribe(
    handler: (message: TopicMessage<T>) => void,
    onMissed: SubscribeOptions["onMissed"],
  ): () => void {
    const withoutOnMissed = onMissed === undefined ? 1 : 0;
    const off = this.#listen(handler, onMissed);
    const offMissed = onMissed && this.#emitter.on("missed", (missed) => onMissed(missed));
    this.#withoutOnMissed += withoutOnMissed;
    this.#count(1, onMissed !== undefined);
    return () => {
      this.#withoutOnMissed -= withoutOnMissed;
      this.#count(-1);
      off();
      offMissed?.();
    };
  }

  #listen(
    handler: (message: TopicMessage<T>) => void,
    onMissed: SubscribeOptions["onMissed"],
  ): () => void {
    if (typeof handler !== "function") throw optionError("handler", "a function", handler);
    const skips = this.#startSubscription();
    const listen = (call: typeof handler): void => {
      const wrapper: typeof handler = (message) => (skips?.(message) ? undefined : call(message));
      this.#emitter.onWrapped("message", handler, skips === undefined ? call : wrapper);
    };
    const readers = this.#openReaders();
    if (readers === undefined)
      return (listen(handler), () => this.#emitter.off("message", handler));
    const calls = new HandlerCalls(handler, readers, {
      after: this.#owner.after,
      bytes: () => this.#emitter.eventBytes,
      missed: (origin, count) => this.#reportSkipped(origin, count, onMissed),
    });
    listen(calls.call);
    return () => {
      this.#emitter.off("message", handler);
      calls.end();
    };
  }

  /**
   * Returns the test for messages that are older than a new subscription without history. One that
   * replaces the last subscription continues where that one has ended.
   */
  #startSubscription(): ((message: object) => boolean) | undefined {
    if (this.options.history || (this.#early !== undefined && !this.#hasSubscribed))
      return undefined;
    const start = (this.#latestStart = this.#owner.clock.now());
    this.#owner.onStart?.(this.name);
    return (message) => this.#hadHistory && (HISTORY.get(message) ?? Infinity) < start;
  }

  #openReaders(): Readers | undefined {
    const owner = this.#owner;
    if (owner.onReaders === undefined || this.#ended !== undefined) return undefined;
    return (this.#readers ??= new Readers(owner, (behind, isFull) => {
      this.#behind = behind;
      this.#isFull = isFull;
      this.#tellPublishers();
    }));
  }

  /** Publishers know one state for each name, so it covers the readers of all receivers. */
  #tellPublishers(): void {
    const reading = this.#owner.receivers(this.name).filter((one) => one.#subscribers > 0);
    const isAny = reading.some((one) => one.#behind !== "none");
    const share = reading.every((one) => one.#behind === "all") ? "all" : "some";
    const isFull = reading.some((one) => one.#isFull);
    this.#owner.onReaders?.(this.name, isAny ? share : "none", isFull);
  }

  /**
   * Returns an async iterator over all future messages. With `createNode`, publishers wait for a
   * slow reader, unless you pass a limit. If the buffer overflows, the oldest messages are dropped,
   * and a `missed` item reports their number. A `missed` item also reports messages that no node
   * can retransmit. The history, and a burst that reaches a waiting reader, count only toward
   * `maxBytes`.
   */
  messages(
    buffer: Partial<EventBuffer> & SubscriptionOptions = {},
  ): AsyncIterableIterator<TopicMessage<T> | MissedEvents> & Disposable {
    const isHistory = (message: object): boolean => HISTORY.has(message);
    const limits = {
      ...bufferOf(this.#owner.buffer, buffer),
      isHistory,
      skips: this.#startSubscription(),
    };
    this.#count(1);
    const readers = this.#openReaders();
    if (readers === undefined) return this.#emitter.events(limits, () => this.#count(-1));
    const reader = readers.add();
    const onEnd = (): void => {
      this.#count(-1);
      readers.remove(reader);
    };
    // A reader with its own limit has chosen to miss messages, so it always counts as keeping up.
    if ((buffer?.maxEvents ?? buffer?.maxBytes) !== undefined) {
      return this.#emitter.events(limits, onEnd);
    }
    const backlog = {
      onQueued: (bytes: number) => readers.onQueued(reader, bytes),
      onRead: (bytes: number) => readers.onFinished(reader, bytes),
      maxBytes: () => readers.limitOf(reader),
    };
    return this.#emitter.events({ ...limits, backlog }, onEnd);
  }

  [Symbol.asyncIterator](): AsyncIterableIterator<TopicMessage<T> | MissedEvents> {
    return this.messages();
  }

  static {
    showAs(this.prototype, (topic) => #inspect in topic && topic.#inspect());
  }

  #inspect(): string {
    const state = this.#ended === undefined ? "open" : "closed";
    return inspection("Topic", { name: this.name, state, subscribers: this.#subscribers });
  }

  /** Returns the counters of this topic. */
  view(): TopicView {
    return {
      name: this.name,
      open: true,
      published: this.#published,
      waiting: this.#waiting,
      delivered: this.#delivered,
      subscribers: this.#subscribers,
      missed: this.#lost + this.#emitter.missed,
    };
  }

  /**
   * @internal Resolves when the publications that wait for an asynchronous schema have been sent.
   */
  get validating(): Promise<void> | undefined {
    return this.#schema?.outgoing.pending;
  }

  /** @internal */
  deliver(message: Delivered, origin: string = message.origin): void {
    const { number, hops, payload, ageMs = 0, trace } = message;
    if (this.#readers) this.#readers.isPaced = hops > 0 || this.options.pace === "slowest";
    if (!this.#isBefore(this.#since, ageMs))
      this.#emit(payload, origin, number, hops, ageMs, trace);
  }

  /** @internal */
  deliverRun({ origin, number, hops, payloads, ageMs, isPaced, trace }: ReceivedBatch): void {
    if (this.#isBefore(this.#since, ageMs)) return;
    if (this.#readers) this.#readers.isPaced = isPaced;
    const { buffer, byteOffset } = payloads;
    unpackPayloads(payloads, (start, end, index) => {
      if (this.#ended !== undefined) return;
      this.#emit(
        new Uint8Array(buffer, byteOffset + start, end - start),
        origin,
        number + index,
        hops,
        ageMs,
        trace,
      );
    });
  }

  /**
   * @internal Reports that messages from this publisher are lost. If `count` is undefined, the loss
   * is possible but not certain.
   */
  miss(origin: string, count: number | undefined): void {
    this.#lost += count ?? 1;
    const deliver = (to: Topic<T>): void => to.#missInOrder(origin, count, FELL_BEHIND);
    if (this.#subscribers === 0) {
      return this.#early?.hold({ origin, count: count ?? 1, isHistory: false, deliver });
    }
    this.#releaseEarly();
    deliver(this);
  }

  #missInOrder(origin: string, count: number | undefined, cause: string): void {
    const report = (): void => this.#reportMissed(origin, count, cause);
    if (this.#schema === undefined) report();
    else void this.#schema.incoming.add(NO_VALUE, report);
  }

  #reportMissed(origin: string, count: number | undefined, cause: string): void {
    const { name: topic } = this;
    const missed = { type: "missed", count: count ?? 1, topic, origin } as const;
    this.#emitter.emit(count === undefined ? { ...missed, uncertain: true } : missed);
    if (this.#withoutOnMissed > 0) this.#reportTrouble(origin, count, cause);
  }

  #reportSkipped(origin: string, count: number, onMissed: SubscribeOptions["onMissed"]): void {
    if (this.#ended !== undefined) return;
    this.#lost += count;
    if (onMissed === undefined) return this.#reportTrouble(origin, count, TOO_SLOW);
    const { calls, host } = this.#owner;
    const missed = { type: "missed", count, topic: this.name, origin } as const;
    calls.notify(onMissed, missed, (error) => host.threw("a subscriber of a topic", error));
  }

  #reportTrouble(origin: string, count: number | undefined, cause: string): void {
    const { name: topic } = this;
    const what =
      count === undefined
        ? `messages on topic ${JSON.stringify(topic)} may be lost for this node: a part of the cluster was cut off while more than repair.maxOrigins publishers came and went`
        : `${count} messages of ${origin} on topic ${JSON.stringify(topic)} are lost for this node: ${cause}`;
    const message = `${what}. Pass onMissed to subscribe() to recover from such losses`;
    this.#owner.host.trouble(new HearsayError("ERR_MISSED", message));
  }

  /** @internal Marks the time from which messages can arrive. */
  begin(): void {
    this.#latestStart = this.#owner.clock.now();
    this.#since = this.options.history ? -Infinity : this.#latestStart;
    if (this.options.history && !this.#hasSubscribed)
      this.#early ??= new EarlyMessages(this.#owner);
  }

  /** @internal Returns whether peers should send the topic's messages to this node. */
  decide(): boolean {
    this.#wantsMessages = this.#subscribers > 0 || !this.#isUsed;
    return this.#wantsMessages;
  }

  /**
   * @internal Ends every iterator. Later publications are refused with the `reason` of the first
   * call.
   */
  end(reason: string): void {
    this.#ended ??= reason;
    this.#discardEarly();
    this.#emitter.close();
    this.#readers?.close();
  }

  /** @internal */
  get since(): number {
    return this.#since;
  }

  /** @internal */
  get latestStart(): number {
    return this.#latestStart;
  }

  /** @internal Whether this is a handle without a subscriber that receives, but holds nothing. */
  get discardsHistory(): boolean {
    return !this.#isUsed && (this.#early?.remainingMs ?? -1) < 0;
  }

  /** @internal */
  get hasSubscribed(): boolean {
    return this.#hasSubscribed;
  }

  /** @internal */
  get hasSubscribers(): boolean {
    return this.#subscribers > 0;
  }

  /** @internal Makes a new topic one that never asks for messages. */
  onlyPublish(): void {
    this.#isUsed = true;
    this.#wantsMessages = false;
  }

  /** @internal Treats the next subscriber as the first, and keeps receiving until then. */
  awaitSubscriber(): void {
    this.#isUsed = this.#hasSubscribed = false;
    this.#early ??= new EarlyMessages(this.#owner);
  }

  /** @internal Copies the own history for the first subscriber, before it is marked as read. */
  saveOwnHistory(): void {
    if (!this.#hasSubscribed && (this.#early?.remainingMs ?? -1) >= 0) this.#holdOwnHistory();
    this.#early?.markRead();
  }

  /** @internal Copies the history that another receiver holds, and that no subscriber has had. */
  shareHistory(receivers: readonly Topic<T>[]): void {
    const held = receivers.map((one) => (one === this ? [] : (one.#early?.unread() ?? [])));
    for (const [entry, payload] of held.find(({ length }) => length > 0) ?? [])
      this.#early?.hold(entry, payload);
  }

  /** The history includes the messages that this node published before the first subscription. */
  #holdOwnHistory(): void {
    const messages = this.#owner.ownHistory?.(this.name) ?? [];
    // The messages that were published since the opening have been counted.
    this.#delivered += Math.max(0, messages.length - this.#published);
    for (const { origin, number, payload, trace } of messages)
      this.#hold(payload, origin, number, 0, true, trace);
  }

  #isBefore(time: number, ageMs: number): boolean {
    return ageMs > 0 && this.#owner.clock.now() - ageMs < time;
  }

  #emit(
    payload: Uint8Array,
    origin: string,
    number: number,
    hops: number,
    ageMs: number,
    trace?: string,
  ): void {
    this.#delivered++;
    const isHistory = this.#isBefore(this.#latestStart, ageMs);
    if (this.#subscribers === 0) return this.#hold(payload, origin, number, hops, isHistory, trace);
    this.#releaseEarly();
    const historyAt = isHistory ? this.#owner.clock.now() - ageMs : undefined;
    if (this.#ended === undefined) this.#decode(payload, origin, number, hops, historyAt, trace);
  }

  #hold(
    payload: Uint8Array,
    origin: string,
    number: number,
    hops: number,
    isHistory: boolean,
    trace?: string,
  ): void {
    // Own messages wait in the log instead, so that a topic that only publishes copies nothing.
    if (this.#early === undefined || (hops === 0 && !isHistory)) return;
    // Held messages reach an iterator in one burst, so its buffer counts all of them as history.
    const deliver = (to: Topic<T>, copy: Uint8Array): void =>
      to.#decode(copy, origin, number, hops, Infinity, trace);
    this.#early.hold({ origin, count: 1, isHistory, deliver }, payload);
  }

  /**
   * Delivers the early messages to the first subscribers, and reports the messages that were
   * dropped.
   */
  #releaseEarly(): void {
    const early = this.#early;
    if (early === undefined || !this.#hasSubscribed) return;
    this.#early = undefined;
    for (const [entry, payload] of early.take()) {
      if (this.#ended !== undefined) return;
      if (this.#subscribers > 0) entry.deliver(this, payload);
      // A handler has unsubscribed, so the topic may be waiting for its next subscriber.
      else (this.#early as EarlyMessages<Topic<T>> | undefined)?.hold(entry, payload);
    }
    for (const [origin, count] of early.dropped) {
      if (this.#ended !== undefined) return;
      this.#lost += count;
      const cause = `they arrived before the topic's first subscriber, and a node holds such messages only up to ${MAX_EARLY_BYTES >> 20} MiB and ${MAX_EARLY_MS / 1000} s. Subscribe sooner`;
      this.#missInOrder(origin, count, cause);
    }
  }

  #discardEarly(): void {
    this.#early?.take();
    this.#early = undefined;
  }

  #decode(
    payload: Uint8Array,
    origin: string,
    number: number,
    hops: number,
    historyAt: number | undefined,
    trace?: string,
  ): void {
    const { length } = payload;
    if (this.#schema !== undefined) {
      return void this.#schema.incoming.add(this.#schema.encoding.read(payload), (outcome) => {
        if (this.#ended !== undefined) return;
        if (outcome.error !== undefined) this.#reportUndecodable(origin, outcome.error);
        else this.#emitValue(outcome.value, length, origin, number, hops, historyAt, trace);
      });
    }
    let value: T;
    try {
      // The payload of an own message is the publisher's array.
      value = decodeWith(this.options.encoding, payload, pooledCopyOf, hops === 0);
    } catch (error) {
      return this.#reportUndecodable(origin, error);
    }
    this.#emitValue(value, length, origin, number, hops, historyAt, trace);
  }

  #emitValue(
    value: T,
    bytes: number,
    origin: string,
    number: number,
    hops: number,
    historyAt: number | undefined,
    trace?: string,
  ): void {
    this.#bytes = bytes;
    const message = { type: "message", topic: this.name, value, origin, number, hops } as const;
    if (trace !== undefined) TRACES.set(message, trace);
    if (historyAt !== undefined) {
      HISTORY.set(message, historyAt);
      this.#hadHistory = true;
    }
    this.#emitter.emit(message);
  }

  #reportUndecodable(origin: string, err: unknown): void {
    const facts = { topic: this.name, origin, err };
    this.#owner.undecodable(facts, "a message on a topic does not decode");
  }

  #count(change: number, hasOnMissed = false): void {
    this.#subscribers += change;
    const early = change > 0 && !this.#hasSubscribed ? this.#early : undefined;
    const getsHistory = early !== undefined && early.remainingMs >= 0;
    if (getsHistory) this.#holdOwnHistory();
    this.#hasSubscribed ||= change > 0;
    if (early !== undefined) {
      // A program may subscribe late on purpose, so an expired history is reported only to
      // `onMissed`.
      const isOwed = getsHistory || hasOnMissed;
      // The release is deferred, because a handler may call the unsubscribe function, which
      // `subscribe` has not returned yet.
      if (isOwed) void Promise.resolve().then(() => this.#releaseEarly());
      else this.#discardEarly();
    }
    this.#isUsed = true;
    if (this.#ended !== undefined || this.#wantsMessages === this.#subscribers > 0) return;
    // A later subscriber must not get the messages that were published while this node had no
    // subscriber.
    if (!this.#wantsMessages && !getsHistory) this.#since = this.#owner.clock.now();
    this.#owner.reconsider(this.name);
  }

  /**
   * This method is not `async`, because most publications wait for nothing and need no promise of
   * their own.
   */
  #publish(value: unknown): Promise<void> | undefined {
    for (const receiver of this.#owner.receivers(this.name)) receiver.#releaseEarly();
    if (this.#ended !== undefined) throw new HearsayError("ERR_STATE", this.#ended);
    const schema = this.#schema;
    const trace = this.#owner.tracing && activeTrace(this.#owner.tracing);
    const sent = schema
      ? this.#sendValid(schema, value, trace)
      : this.#send(this.#encode(value as T), trace);
    if (!this.#isUsed) this.#count(0);
    if (sent !== undefined) return this.#await(sent);
    this.#published++;
    return undefined;
  }

  #send(payload: Uint8Array, trace?: string): Promise<void> | undefined {
    return this.#owner.publications.publish(this.name, payload, this.options, trace);
  }

  #sendValid(schema: TopicSchema<T>, value: unknown, trace?: string): Promise<void> | undefined {
    const sent = schema.outgoing.add<{ bytes: Uint8Array }, void>(
      schema.encoding.write(value),
      (outcome) => this.#send(valueOf(outcome).bytes, trace),
    );
    // As with a synchronous schema, local subscribers must have received the message when the call
    // resolves.
    if (!(sent instanceof Promise)) return undefined;
    return sent.then(async () => {
      for (const receiver of this.#owner.receivers(this.name))
        await receiver.#schema?.incoming.pending;
    });
  }

  async #await(sent: Promise<void>): Promise<void> {
    this.#waiting++;
    try {
      await sent;
    } finally {
      this.#waiting--;
    }
    this.#published++;
  }

  #encode(value: T): Uint8Array {
    let bytes: unknown;
    try {
      bytes = this.options.encoding.encode(value);
    } catch (error) {
      if (error instanceof HearsayError && error.code === "ERR_INVALID") throw error;
      const message = `the encoding of topic ${this.name} cannot encode this value: ${describeThrown(error).message}`;
      throw new HearsayError("ERR_OPTION", message, { option: "value", cause: error });
    }
    if (isBytes(bytes)) return bytes;
    const message = `the encoding of topic ${this.name} returned ${typeof bytes} instead of bytes`;
    throw new HearsayError("ERR_OPTION", message, { option: "encoding", expected: "a Uint8Array" });
  }
}

/** Wraps `calls` so that each subscriber is called within the trace context of its message. */
function tracedCalls(calls: Calls, tracing: Tracing): Pick<Calls, "notify" | "waits"> {
  return {
    waits: calls.waits,
    notify(listener, event, onError) {
      const trace = TRACES.get(event as object);
      calls.notify(() => withinTrace(tracing, trace, () => listener(event)), event, onError);
    },
  };
}
