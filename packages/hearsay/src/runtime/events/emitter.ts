/**
 * Typed events: listeners by type, and async iterators with a bounded buffer.
 * @module
 */

/** Takes the listener off again; harmless when called twice. */
export type Unsubscribe = () => void;

interface Typed {
  readonly type: string;
}

/** What an iterator holds for a reader that lags: of more, the oldest are dropped and counted. */
export interface EventBuffer {
  /**
   * Events for a slow reader. Beyond it, the oldest are dropped, and the reader gets an event
   * `missed`.
   */
  readonly maxEvents: number;
  /** Bytes of these events: payloads of messages, and 256 for each event. */
  readonly maxBytes: number;
}

/** What an iterator yields in place of events that its reader was too slow for. */
export interface MissedEvents {
  readonly type: "missed";
  readonly count: number;
}

type Listener = (event: never) => void;

export class Emitter<E extends Typed> {
  /** By type: what is called, for each listener that was given. */
  readonly #listeners = new Map<string, Map<Listener, Listener>>();
  readonly #feeds = new Set<Feed<E>>();
  readonly #onError: (error: unknown, event: E) => void;
  readonly #bytesOf: (event: E) => number;
  #missed = 0;
  #isClosed = false;

  /** `onError` gets exceptions of listeners, so that one listener cannot stop the others. */
  constructor(
    onError: (error: unknown, event: E) => void,
    bytesOf: (event: E) => number = () => 0,
  ) {
    this.#onError = onError;
    this.#bytesOf = bytesOf;
  }

  /** Events that lagging readers have missed. */
  get missed(): number {
    return this.#missed;
  }

  /** Calls `listener` for every event of a type, until you call the returned function. */
  on<T extends E["type"]>(
    type: T,
    listener: (event: Extract<E, { type: T }>) => void,
  ): Unsubscribe {
    return this.#add(type, listener, listener);
  }

  /** Calls `listener` for the next event of a type. */
  once<T extends E["type"]>(
    type: T,
    listener: (event: Extract<E, { type: T }>) => void,
  ): Unsubscribe {
    const off = this.#add(type, listener, (event: Extract<E, { type: T }>) => {
      off();
      listener(event);
    });
    return off;
  }

  /** Takes a listener off again; harmless if it is not there. */
  off<T extends E["type"]>(type: T, listener: (event: Extract<E, { type: T }>) => void): void {
    this.#listeners.get(type)?.delete(listener);
  }

  /** Whether there is a listener for events of this type. */
  hears(type: E["type"]): boolean {
    return this.#feeds.size > 0 || (this.#listeners.get(type)?.size ?? 0) > 0;
  }

  /** Gives an event to all listeners and readers. */
  emit(event: E): void {
    for (const listener of this.#listeners.get(event.type)?.values() ?? []) {
      try {
        (listener as (event: E) => void)(event);
      } catch (error) {
        this.#onError(error, event);
      }
    }
    if (this.#feeds.size === 0) return;
    const bytes = EVENT_BYTES + this.#bytesOf(event);
    for (const feed of this.#feeds) this.#missed += feed.push(event, bytes);
  }

  /** All events from now on; none after `close`. A reader that lags by more than the buffer holds misses the oldest. */
  events(
    buffer: EventBuffer,
    onEnd: () => void = () => {},
  ): AsyncIterableIterator<E | MissedEvents> {
    const feed: Feed<E> = new Feed<E>(buffer, () => {
      if (this.#feeds.delete(feed)) onEnd();
    });
    this.#feeds.add(feed);
    if (this.#isClosed) void feed.return();
    return feed;
  }

  #add(type: string, given: Listener, called: Listener): Unsubscribe {
    const listeners = this.#listeners.get(type) ?? new Map<Listener, Listener>();
    this.#listeners.set(type, listeners);
    listeners.set(given, called);
    return () => {
      if (listeners.get(given) === called) listeners.delete(given);
    };
  }

  /** Ends every iterator, also those of later. */
  close(): void {
    this.#isClosed = true;
    for (const feed of this.#feeds) void feed.return();
  }
}

/** What an event takes beside the payload that it may have, generously. */
const EVENT_BYTES = 256;

type Waiting<E> = (result: IteratorResult<E | MissedEvents>) => void;

class Feed<E> implements AsyncIterableIterator<E | MissedEvents> {
  readonly #limits: EventBuffer;
  readonly #onEnd: () => void;
  readonly #buffer: { readonly event: E; readonly bytes: number }[] = [];
  #bytes = 0;
  readonly #waiting: Waiting<E>[] = [];
  #missed = 0;
  #ended = false;

  constructor(limits: EventBuffer, onEnd: () => void) {
    this.#limits = limits;
    this.#onEnd = onEnd;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** Returns how many events, this one among them, are missed for it. */
  push(event: E, bytes: number): number {
    const reader = this.#waiting.shift();
    if (reader !== undefined) {
      reader({ done: false, value: event });
      return 0;
    }
    const { maxEvents, maxBytes } = this.#limits;
    const before = this.#missed;
    this.#buffer.push({ event, bytes });
    this.#bytes += bytes;
    while (this.#buffer.length > maxEvents || this.#bytes > maxBytes) {
      this.#shift();
      this.#missed++;
    }
    return this.#missed - before;
  }

  #shift(): E | undefined {
    const first = this.#buffer.shift();
    this.#bytes -= first?.bytes ?? 0;
    return first?.event;
  }

  next(): Promise<IteratorResult<E | MissedEvents>> {
    if (this.#missed > 0) {
      const value: MissedEvents = { type: "missed", count: this.#missed };
      this.#missed = 0;
      return Promise.resolve({ done: false, value });
    }
    const value = this.#shift();
    if (value !== undefined) return Promise.resolve({ done: false, value });
    if (this.#ended) return Promise.resolve({ done: true, value: undefined });
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Ends the iteration. Buffered items can still be read. */
  return(): Promise<IteratorResult<E | MissedEvents>> {
    this.#ended = true;
    this.#onEnd();
    for (const reader of this.#waiting.splice(0)) reader({ done: true, value: undefined });
    return Promise.resolve({ done: true, value: undefined });
  }
}
