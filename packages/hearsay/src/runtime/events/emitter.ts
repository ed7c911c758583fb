/**
 * Typed events: listeners by type, and async iterators with a bounded buffer.
 * @module
 */
import { Fifo, LazySet, option, optionError, optionTable } from "../../core/kernel/index.ts";
import type { OptionTable } from "../../core/kernel/index.ts";
import { noop } from "../noop.ts";
import type { Calls } from "../calls/calls.ts";
import { callListener } from "../calls/listener.ts";
import { signalOf, Subscriptions } from "./subscriptions.ts";
import type { SubscriptionOptions, Unsubscribe } from "./subscriptions.ts";

interface Typed {
  readonly type: string;
}

/** The buffer of an iterator. When it is full, the oldest events are dropped and counted. */
export interface EventBuffer {
  /**
   * The maximum number of buffered events. Beyond it, the oldest events are dropped, and the reader
   * gets a `missed` event. The events of a topic's history do not count, nor does a burst that
   * arrives while the reader is waiting.
   */
  readonly maxEvents: number;
  /**
   * The maximum size of the buffered events in bytes. Each event counts as 256 bytes plus its
   * payload.
   */
  readonly maxBytes: number;
}

export const EVENT_BUFFER_OPTIONS: OptionTable<EventBuffer> = optionTable<EventBuffer>(
  {
    // The default is enough for the events of a thousand members that join at once.
    maxEvents: option.integer(1, 1 << 20, 1024),
    maxBytes: option.integer(1024, 1 << 30, 16 << 20),
  },
  { group: "eventBuffer", isQualified: true },
);

/**
 * The item that an iterator yields in place of events that were dropped because its reader was too
 * slow.
 */
export interface MissedEvents {
  readonly type: "missed";
  readonly count: number;
}

interface IteratorLimits<E> extends EventBuffer, SubscriptionOptions {
  /**
   * Identifies history events, which arrive in bulk. They count only toward `maxBytes`, and so does
   * an event that arrives before a waiting reader has had a chance to run.
   */
  readonly isHistory?: (event: E) => boolean;
  /** Identifies events that this reader does not get. */
  readonly skips?: ((event: E) => boolean) | undefined;
  /** Replaces `maxEvents` and `maxBytes`, for a reader that slows the source of its events. */
  readonly backlog?: Backlog;
}

/** Follows the number of bytes in the buffer of an iterator. */
interface Backlog {
  /** Reports an added event or, if `bytes` is negative, a dropped event. */
  onQueued(bytes: number): void;
  onRead(bytes: number): void;
  maxBytes(): number;
}

type EmitterCalls = Pick<Calls, "notify"> & Partial<Pick<Calls, "waits" | "untilExit">>;

type Listener = (event: never) => void;

const NONE: readonly never[] = [];

// Only an endless cycle reaches this limit.
/**
 * The length of a chain of events in which the listener of each event causes the next event.
 * Further events are dropped, and a `trouble` event reports the loop.
 */
const MAX_NESTED_EVENTS = 10_000;

/**
 * An event that a listener has caused. `depth` is the length of the chain of events that led to it.
 */
interface Nested<E> {
  readonly event: E;
  readonly bytes: number;
  readonly depth: number;
}

/** The function that ends the subscription of each listener that `off` cannot simply forget. */
const ENDS = /* @__PURE__ */ new WeakMap<Listener, () => void>();

export class Emitter<E extends Typed> {
  readonly subscriptions: Subscriptions = new Subscriptions();
  /**
   * For each event type, a map from each registered listener to the function that is actually
   * called. A map that is being dispatched is copied instead of modified.
   */
  readonly #listeners = new Map<string, Map<Listener, Listener>>();
  #called: ReadonlyMap<Listener, Listener> | undefined;
  /**
   * Events that listeners have caused. They wait until all listeners have received the current
   * event, so that every listener sees the same order.
   */
  #nested: Nested<E>[] | undefined;
  /** The nesting depth of the event being emitted, or -1 if there is none. */
  #depth = -1;
  #bytes = 0;
  readonly #iterators = new LazySet<BufferedIterator<E>>();
  readonly #onError: (error: unknown, event: E) => void;
  readonly #bytesOf: (event: E) => number;
  readonly #calls: EmitterCalls;
  #missed = 0;
  #observers = 0;
  #isClosed = false;

  /**
   * `onError` gets the exceptions and rejections of listeners, so that one listener cannot stop the
   * others.
   */
  constructor(
    onError: (error: unknown, event: E) => void,
    bytesOf: (event: E) => number = () => 0,
    calls: EmitterCalls = { notify: callListener },
  ) {
    this.#onError = onError;
    this.#bytesOf = bytesOf;
    this.#calls = calls;
  }

  /** The number of events that slow readers have missed. */
  get missed(): number {
    return this.#missed;
  }

  /** The size of the event that listeners are receiving, as the buffer of an iterator counts it. */
  get eventBytes(): number {
    return EVENT_BYTES + this.#bytes;
  }

  /** Calls `listener` for every event of a type, until you call the returned function. */
  on<T extends E["type"]>(
    type: T,
    listener: (event: Extract<E, { type: T }>) => void,
    options?: SubscriptionOptions,
  ): Unsubscribe {
    const signal = signalOf(options);
    return this.subscriptions.add(signal, (end) => {
      if (signal === undefined) return this.#add(type, listener, listener);
      const called = (event: Extract<E, { type: T }>): void => listener(event);
      ENDS.set(called, end);
      return this.#add(type, listener, called);
    });
  }

  /** Like `on`, but calls `wrapper` in place of the listener. */
  onWrapped<T extends E["type"]>(
    type: T,
    listener: (event: Extract<E, { type: T }>) => void,
    wrapper: (event: Extract<E, { type: T }>) => void,
  ): void {
    this.#add(type, listener, wrapper);
  }

  /** Calls `listener` for the next event of a type. */
  once<T extends E["type"]>(
    type: T,
    listener: (event: Extract<E, { type: T }>) => void,
    options?: SubscriptionOptions,
  ): Unsubscribe {
    return this.subscriptions.add(signalOf(options), (end) => {
      const called = (event: Extract<E, { type: T }>): void => (end(), listener(event));
      ENDS.set(called, end);
      return this.#add(type, listener, called);
    });
  }

  /** Removes a listener. Does nothing if the listener is not registered. */
  off<T extends E["type"]>(type: T, listener: (event: Extract<E, { type: T }>) => void): void {
    const called = this.#listeners.get(type)?.get(listener);
    if (called === undefined) return;
    this.#toChange(type).delete(listener);
    ENDS.get(called)?.();
  }

  /** Whether there is a listener for events of this type. */
  hears(type: E["type"]): boolean {
    return this.#iterators.size > this.#observers || (this.#listeners.get(type)?.size ?? 0) > 0;
  }

  /**
   * Delivers an event to all listeners and readers. An event that a listener causes is delivered
   * after the current event.
   */
  emit(event: E): void {
    const bytes = this.#bytesOf(event);
    if (this.#depth >= 0)
      return void (this.#nested ??= []).push({ event, bytes, depth: this.#depth + 1 });
    const wasClosed = this.#isClosed;
    try {
      this.#dispatch(event, bytes, 0);
      // Listeners can append to the array during this loop.
      for (const one of this.#nested ?? NONE) {
        if (this.#isClosed !== wasClosed) break;
        if (one.depth <= MAX_NESTED_EVENTS) this.#dispatch(one.event, one.bytes, one.depth);
        else return this.#reportCycle(one.event);
      }
    } finally {
      this.#depth = -1;
      this.#nested = this.#called = undefined;
    }
  }

  #dispatch(event: E, bytes: number, depth: number): void {
    const wasClosed = this.#isClosed;
    const listeners = (this.#called = this.#listeners.get(event.type));
    this.#depth = depth;
    this.#bytes = bytes;
    if (this.#iterators.size > 0) {
      for (const iterator of this.#iterators)
        this.#missed += iterator.push(event, EVENT_BYTES + bytes);
    }
    if (listeners === undefined) return;
    // Iterating over the entries would allocate several objects for each event.
    for (const given of listeners.keys()) {
      const called = listeners.get(given);
      const present = this.#listeners.get(event.type);
      if (this.#isClosed !== wasClosed) return;
      if (present !== listeners && present?.get(given) !== called) continue;
      this.#calls.notify(called as (event: E) => unknown, event, this.#onError);
    }
  }

  #reportCycle(event: E): void {
    this.#depth = -1;
    this.#nested = undefined;
    const reason = `the listener has triggered its own event ${MAX_NESTED_EVENTS} times in a row`;
    this.#onError(new RangeError(`${reason}: make it ignore the events that it causes`), event);
  }

  #toChange(type: string): Map<Listener, Listener> {
    const known = this.#listeners.get(type);
    if (known !== undefined && known !== this.#called) return known;
    const listeners = new Map(known);
    this.#listeners.set(type, listeners);
    return listeners;
  }

  /**
   * Returns an iterator over all future events, which ends at `close`. A reader that falls behind
   * by more than the buffer holds misses the oldest events.
   */
  events(
    buffer: IteratorLimits<E>,
    onEnd: () => void = noop,
  ): AsyncIterableIterator<E | MissedEvents> & Disposable {
    const period = this.#calls.waits?.begin() ?? 0;
    const ended = (): void => {
      this.#calls.waits?.end(period);
      onEnd();
    };
    return this.#iterate(buffer, ended);
  }

  #iterate(
    buffer: IteratorLimits<E>,
    onEnd: () => void,
  ): AsyncIterableIterator<E | MissedEvents> & Disposable {
    const iterator: BufferedIterator<E> = new BufferedIterator<E>(buffer, this.#calls, () => {
      if (!this.#iterators.delete(iterator)) return;
      end?.();
      onEnd();
    });
    this.#iterators.add(iterator);
    const isOver = this.#isClosed || buffer.signal?.aborted === true;
    const stop = (): void => void iterator.return();
    const end = isOver ? undefined : this.subscriptions.add(buffer.signal, () => stop);
    if (isOver) stop();
    return iterator;
  }

  /** Like `events`, but for a reader that does not count as a listener. */
  observe(buffer: IteratorLimits<E>): AsyncIterableIterator<E | MissedEvents> & Disposable {
    this.#observers++;
    return this.#iterate(buffer, () => this.#observers--);
  }

  #add(type: string, given: Listener, called: Listener): () => void {
    if (typeof given !== "function") throw optionError("handler", "a function", given);
    this.#toChange(type).set(given, called);
    return () => {
      if (this.#listeners.get(type)?.get(given) === called) this.#toChange(type).delete(given);
    };
  }

  /** Ends every iterator and every subscription with a signal, including later ones. */
  close(): void {
    this.#isClosed = true;
    for (const iterator of this.#iterators) void iterator.return();
    this.subscriptions.close();
  }
}

/** An estimate of the memory that an event uses without its payload, rounded up. */
const EVENT_BYTES = 256;

type Waiting<E> = (result: IteratorResult<E | MissedEvents>) => void;

class BufferedIterator<E> implements AsyncIterableIterator<E | MissedEvents> {
  readonly #limits: IteratorLimits<E>;
  readonly #calls: EmitterCalls;
  readonly #onEnd: () => void;
  readonly #buffer = new Fifo<{
    readonly event: E;
    readonly bytes: number;
    readonly count: 0 | 1;
  }>();
  #bytes = 0;
  #count = 0;
  /** Whether a waiting reader has been given an event, and has not run since. */
  #isWaking = false;
  readonly #waiting: Waiting<E>[] = [];
  #missed = 0;
  #ended = false;

  constructor(limits: IteratorLimits<E>, calls: EmitterCalls, onEnd: () => void) {
    this.#limits = limits;
    this.#calls = calls;
    this.#onEnd = onEnd;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  [Symbol.dispose](): void {
    void this.return();
  }

  /**
   * Returns how many events were dropped because the buffer was full, which may include this event.
   */
  push(event: E, bytes: number): number {
    if (this.#limits.skips?.(event) === true) return 0;
    const reader = this.#waiting.shift();
    if (reader !== undefined) {
      if (this.#limits.isHistory !== undefined && !this.#isWaking) {
        this.#isWaking = true;
        void Promise.resolve().then(() => (this.#isWaking = false));
      }
      reader({ done: false, value: event });
      return 0;
    }
    const { maxEvents, maxBytes, isHistory, backlog } = this.#limits;
    const before = this.#missed;
    const count = this.#isWaking || isHistory?.(event) === true ? 0 : 1;
    this.#buffer.push({ event, bytes, count });
    this.#bytes += bytes;
    this.#count += count;
    backlog?.onQueued(bytes);
    const buffered = this.#bytes;
    const limit = backlog?.maxBytes() ?? maxBytes;
    const maxCount = backlog === undefined ? maxEvents : Infinity;
    while (this.#count > maxCount || this.#bytes > limit) {
      this.#shift();
      this.#missed++;
    }
    if (this.#bytes < buffered) backlog?.onQueued(this.#bytes - buffered);
    return this.#missed - before;
  }

  #shift(): E | undefined {
    const first = this.#buffer.shift();
    this.#bytes -= first?.bytes ?? 0;
    this.#count -= first?.count ?? 0;
    return first?.event;
  }

  next(): Promise<IteratorResult<E | MissedEvents>> {
    if (this.#missed > 0) {
      const value: MissedEvents = { type: "missed", count: this.#missed };
      this.#missed = 0;
      return Promise.resolve({ done: false, value });
    }
    const buffered = this.#bytes;
    const value = this.#shift();
    if (value !== undefined) {
      this.#limits.backlog?.onRead(buffered - this.#bytes);
      return Promise.resolve({ done: false, value });
    }
    if (this.#ended) return Promise.resolve({ done: true, value: undefined });
    const wait = (): Promise<IteratorResult<E | MissedEvents>> =>
      new Promise((resolve) => this.#waiting.push(resolve));
    return this.#calls.untilExit?.(wait, () => ({ done: true, value: undefined })) ?? wait();
  }

  /** Ends the iteration. Buffered items can still be read. */
  return(): Promise<IteratorResult<E | MissedEvents>> {
    this.#ended = true;
    this.#onEnd();
    for (const reader of this.#waiting.splice(0)) reader({ done: true, value: undefined });
    return Promise.resolve({ done: true, value: undefined });
  }
}
