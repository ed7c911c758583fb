/**
 * The open topics of a node, for both kinds of node. One name can have several `Topic` objects,
 * each with its own options:
 *
 *     the handle     from `node.topic`, until its `close()`
 *     subscribed     for `node.subscribe`, until the last subscription ends
 *     publishing     for `node.publish`, until it is idle; it never receives
 *
 * Invariant: users of a name share only the node's subscription, which lasts while one of the
 * receivers wants it, and the history, which the first subscriber gets or skips. Otherwise no user's
 * options or `close()` affect another user.
 * @module
 */
import {
  callOptionTable,
  checkOptions,
  HearsayError,
  LazyMap,
  LazySet,
  optionError,
} from "../../../core/kernel/index.ts";
import type { AbortOptions, OptionTable } from "../../../core/kernel/index.ts";
import type { TopicEncoding } from "../../../runtime/encoding/topic-encoding.ts";
import { Emitter } from "../../../runtime/events/emitter.ts";
import { Subscriptions } from "../../../runtime/events/subscriptions.ts";
import type { Unsubscribe } from "../../../runtime/events/subscriptions.ts";
import { SIGNAL_OPTION } from "../../../runtime/options/option-helpers.ts";
import { nameAndOptions } from "../../../runtime/schemas/defined-calls.ts";
import type { ValueDefinition } from "../../../runtime/schemas/definitions.ts";
import { isSameEncoding } from "../../../runtime/schemas/schema-encoding.ts";
import type { Delivered } from "../../broadcast/index.ts";
import { checkTopicCount } from "./topic-limits.ts";
import {
  checkSameOptions,
  checkTopicName,
  resolveTopicOptions,
  TOPIC_OPTIONS,
} from "./topic-options.ts";
import type { ResolvedTopicOptions, TopicOptions } from "./topic-options.ts";
import { SUBSCRIBE_OPTIONS, Topic } from "./topic.ts";
import type { SubscribeOptions, TopicMessage, TopicOwner, TopicView } from "./topic.ts";

/** Options of `node.subscribe`. */
export interface NodeSubscribeOptions<T> extends SubscribeOptions {
  /** Converts bytes to a value, as for a handle. @default JSON */
  readonly encoding?: TopicEncoding<T>;
  /**
   * Whether the topic's first subscriber on this node gets earlier messages.
   * @default true
   */
  readonly history?: boolean;
}

/** Options of `node.publish`. */
export interface NodePublishOptions<T> {
  /** Converts the value to bytes, as for a handle. @default JSON */
  readonly encoding?: TopicEncoding<T>;
  /** Cancels the wait. The value may still be published. @default none */
  readonly signal?: AbortOptions["signal"];
}

const { encoding: ENCODING, history: HISTORY } = TOPIC_OPTIONS.rows;

type Subscribing = SubscribeOptions & Pick<ResolvedTopicOptions<unknown>, "encoding" | "history">;
type Publishing = AbortOptions & Pick<ResolvedTopicOptions<unknown>, "encoding">;

const SUBSCRIBING: OptionTable<Subscribing> = callOptionTable<Subscribing>(
  { ...SUBSCRIBE_OPTIONS.rows, encoding: ENCODING, history: HISTORY },
  { group: "subscribe" },
);
const PUBLISHING: OptionTable<Publishing> = callOptionTable<Publishing>(
  { encoding: ENCODING, signal: SIGNAL_OPTION },
  { group: "publish" },
);

/** How often idle publishing topics are released. Until then, a burst reuses its topic. */
const SWEEP_MS = 100;

const NONE: readonly Topic[] = [];

/** What differs between the kinds of node. */
interface TopicsNode {
  /** Starts the delivery to a new receiver. */
  begin(topic: Topic): void;
  /** Records that the logged messages, which this receiver has got, are no longer history. */
  markRead(topic: Topic): void;
  /** Reports that a name has lost a receiver. */
  onRemoved(name: string): void;
}

interface Delivery {
  readonly type: "delivery";
  readonly to: readonly Topic[];
  readonly act: (topic: Topic) => void;
}

interface Row {
  handle: Topic | undefined;
  /** The handle and the subscribed topics. The array is replaced, never changed. */
  receivers: readonly Topic[];
  /**
   * Exists once the name has had several receivers. It holds back a message that a handler
   * publishes, until all receivers have the current message.
   */
  order: Emitter<Delivery> | undefined;
  /** Whether the code that opened the name still runs. Until it yields, no history is skipped. */
  isNew: boolean;
}

export class OpenTopics {
  readonly #owner: TopicOwner;
  readonly #node: TopicsNode;
  readonly #rows = new Map<string, Row>();
  readonly #publishing = new LazyMap<string, Topic[]>();
  /** The subscribed topics whose last subscription has ended in this event-loop iteration. */
  readonly #vacant = new LazySet<Topic>();
  readonly #subscriptions = new Subscriptions();
  #cancelRelease: (() => void) | undefined;
  #cancelSweep: (() => void) | undefined;
  #endReason: string | undefined;

  constructor(owner: TopicOwner, node: TopicsNode) {
    this.#owner = owner;
    this.#node = node;
  }

  /** The number of names that have a receiver. */
  get size(): number {
    return this.#rows.size;
  }

  get isEnded(): boolean {
    return this.#endReason !== undefined;
  }

  handle(name: string): Topic | undefined {
    return this.#rows.get(name)?.handle;
  }

  receivers(name: string): readonly Topic[] {
    return this.#rows.get(name)?.receivers ?? NONE;
  }

  allReceivers(): Topic[] {
    return [...this.#rows.values()].flatMap(({ receivers }) => receivers);
  }

  all(): Topic[] {
    return [...this.allReceivers(), ...[...this.#publishing.values()].flat()];
  }

  /** Returns one view for each name. */
  views(): Map<string, TopicView> {
    const views = new Map<string, TopicView>();
    for (const topic of this.all()) {
      const [view, known] = [topic.view(), views.get(topic.name)];
      views.set(topic.name, known === undefined ? view : mergedView(known, view));
    }
    return views;
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL` */
  open<T>(name: string, options: TopicOptions<T>): Topic<T> {
    checkTopicName(name);
    // The message type is the type that the application gave when it first opened the topic.
    const known = this.handle(name) as Topic<T> | undefined;
    if (known === undefined) {
      return this.#add(
        name,
        resolveTopicOptions(options as TopicOptions<unknown>),
        true,
      ) as Topic<T>;
    }
    checkSameOptions(name, known.options, options);
    return known;
  }

  /** Frees the name of a handle that has ended. */
  closeHandle(name: string): Topic {
    const row = this.#rows.get(name) as Row;
    const topic = row.handle as Topic;
    row.handle = undefined;
    this.#remove(topic);
    return topic;
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL`, `ERR_STATE` */
  subscribe<T>(
    named: string | ValueDefinition<"topic", T>,
    handler: (message: TopicMessage<T>) => void,
    given: NodeSubscribeOptions<T> = {},
  ): Unsubscribe {
    const [name, options] = nameAndOptions("topic", named, checkOptions(given));
    checkTopicName(name);
    if (typeof handler !== "function") throw optionError("handler", "a function", handler);
    const { encoding, history, onMissed, signal } = SUBSCRIBING.resolve(options as Subscribing);
    if (this.#endReason !== undefined) throw new HearsayError("ERR_STATE", this.#endReason);
    return this.#subscriptions.add(signal, () => {
      const handle = this.handle(name);
      const fits = (one: Topic): boolean =>
        one !== handle &&
        one.options.history === history &&
        isSameEncoding(one.options.encoding, encoding);
      const topic =
        this.receivers(name).find(fits) ??
        this.#add(name, { ...TOPIC_OPTIONS.defaults, encoding, history }, false);
      // The wrapper keeps two subscriptions with the same handler apart.
      const off = (topic as Topic<T>).subscribe((message) => handler(message), { onMissed });
      return () => {
        off();
        if (!topic.hasSubscribers) this.#vacate(topic);
      };
    });
  }

  publish<T>(
    named: string | ValueDefinition<"topic", T>,
    value: unknown,
    given: NodePublishOptions<T> = {},
  ): Promise<void> {
    try {
      const [name, options] = nameAndOptions("topic", named, checkOptions(given));
      const { encoding, signal } = PUBLISHING.resolve(options as Publishing);
      return this.#publisher(name, encoding).publish(value, signal && { signal });
    } catch (error) {
      return this.#owner.calls.run(() => Promise.reject(error));
    }
  }

  /** Passes a message to the receivers of its topic. */
  deliver(message: Delivered, origin: string = message.origin): void {
    const row = this.#rows.get(message.topic);
    if (row?.order === undefined) return row?.receivers[0]?.deliver(message, origin);
    // The message may be held back, and its publisher may reuse the bytes.
    const copy = { ...message, payload: new Uint8Array(message.payload) };
    this.each(message.topic, (topic) => topic.deliver(copy, origin));
  }

  /** Calls `act` for each receiver of a name, so that all of them see the same order. */
  each(name: string, act: (topic: Topic) => void): void {
    const row = this.#rows.get(name);
    if (row?.order !== undefined) row.order.emit({ type: "delivery", to: row.receivers, act });
    else if (row !== undefined) act(row.receivers[0] as Topic);
  }

  /** Ends all topics, including those that are opened later. */
  end(reason: string): void {
    this.#endReason ??= reason;
    this.#cancelRelease?.();
    this.#cancelSweep?.();
    for (const topic of this.all()) topic.end(reason);
    this.#subscriptions.close();
  }

  #add(name: string, options: ResolvedTopicOptions<unknown>, isHandle: boolean): Topic {
    if (!this.#rows.has(name)) checkTopicCount(this.#rows.size, this.#owner.calls);
    const row = this.#rows.get(name) ?? newRow();
    const reader = row.receivers.find(
      (one) => (one.hasSubscribers || one.discardsHistory) && (one.options.history || !row.isNew),
    );
    if (reader !== undefined) this.#markRead(reader);
    if (row.receivers.length > 0) row.order ??= this.#makeOrder();
    const topic = new Topic(name, options, this.#owner);
    row.receivers = [...row.receivers, topic];
    if (isHandle) row.handle = topic;
    this.#rows.set(name, row);
    if (this.#endReason === undefined) this.#node.begin(topic);
    else topic.end(this.#endReason);
    return topic;
  }

  #makeOrder(): Emitter<Delivery> {
    const order = new Emitter<Delivery>((error) =>
      this.#owner.host.threw("a subscriber of a topic", error),
    );
    order.on("delivery", ({ to, act }) => to.forEach((topic) => act(topic)));
    return order;
  }

  #remove(topic: Topic): void {
    const { name } = topic;
    const row = this.#rows.get(name) as Row;
    row.receivers = row.receivers.filter((one) => one !== topic);
    if (row.receivers.length === 0) this.#rows.delete(name);
    if (topic.hasSubscribed || (topic.discardsHistory && !row.isNew)) this.#markRead(topic);
    this.#node.onRemoved(name);
  }

  #markRead(reader: Topic): void {
    for (const other of this.receivers(reader.name)) other.saveOwnHistory();
    this.#node.markRead(reader);
  }

  /**
   * Releases a topic after the current event-loop iteration. Until then it keeps receiving, so that
   * a subscription that replaces the last one misses nothing.
   */
  #vacate(topic: Topic): void {
    if (this.isEnded) return;
    this.#markRead(topic);
    topic.awaitSubscriber();
    this.#vacant.add(topic);
    this.#cancelRelease ??= this.#owner.after(0, () => {
      const vacant = [...this.#vacant];
      this.#vacant.clear();
      this.#cancelRelease = undefined;
      for (const one of vacant) {
        // Ending a topic can run handlers, which can vacate a later topic again.
        if (one.hasSubscribers || this.#vacant.has(one)) continue;
        this.#remove(one);
        one.end(`topic ${one.name} was released`);
      }
    });
  }

  #publisher(name: string, encoding: Publishing["encoding"]): Topic {
    const topics = this.#publishing.get(name);
    const known = topics?.find(({ options }) => isSameEncoding(options.encoding, encoding));
    if (known !== undefined) return known;
    checkTopicName(name);
    const topic = new Topic(name, { ...TOPIC_OPTIONS.defaults, encoding }, this.#owner);
    topic.onlyPublish();
    if (this.#endReason !== undefined) return (topic.end(this.#endReason), topic);
    // Keep the list short for a program that makes a new encoding for each call.
    const validating = (topics ?? NONE).filter((one) => one.validating !== undefined);
    this.#publishing.set(name, [...validating, topic]);
    this.#sweepLater();
    return topic;
  }

  /** A busy topic stays, because it keeps its messages in order, and the shutdown waits for it. */
  #sweepLater(): void {
    this.#cancelSweep ??= this.#owner.after(SWEEP_MS, () => {
      this.#cancelSweep = undefined;
      for (const [name, topics] of this.#publishing) {
        const busy = topics.filter((topic) => topic.view().waiting > 0);
        if (busy.length === 0) this.#publishing.delete(name);
        else this.#publishing.set(name, busy);
      }
      if (this.#publishing.size > 0) this.#sweepLater();
    });
  }
}

function newRow(): Row {
  const row: Row = { handle: undefined, receivers: NONE, order: undefined, isNew: true };
  void Promise.resolve().then(() => (row.isNew = false));
  return row;
}

/** Returns the time from which the receivers want messages, unless one of them wants the history. */
export function earliestStart(receivers: readonly Topic[]): number | undefined {
  if (receivers.length === 0 || receivers.some(({ options }) => options.history)) return undefined;
  return Math.min(...receivers.map(({ since }) => since));
}

/** The receivers of a name get the same messages, so their deliveries are not added up. */
function mergedView(a: TopicView, b: TopicView): TopicView {
  return {
    ...a,
    published: a.published + b.published,
    waiting: a.waiting + b.waiting,
    subscribers: a.subscribers + b.subscribers,
    delivered: Math.max(a.delivered, b.delivered),
    missed: Math.max(a.missed, b.missed),
  };
}
