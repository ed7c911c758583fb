/**
 * The event stream of one client. Any resource that the client holds is released when its feed
 * ends.
 *
 *     push ──▶ a bounded queue ──▶ EventStream ──▶ socket
 *     end, or the client disconnects ──▶ the callbacks of `onEnd`
 *
 * @module
 */
import type * as z from "zod";
import { failureSchema } from "../../answers/errors.ts";
import { ApiError, errorAnswer } from "./errors.ts";
import { EventStream, frame } from "./event-stream.ts";
import type { StreamSlots } from "./stream-slots.ts";

/**
 * The maximum number of streams with which clients hold jobs, locks, rings, handlers and presence
 * entries. More are refused with `ERR_TOO_MANY_STREAMS`. Each stream takes a socket and a buffer.
 */
export const MAX_HELD_STREAMS = 256;
/**
 * The maximum size, in characters, of the events queued for a client that holds a job, lock, ring,
 * handler or presence entry, or that follows Serf's events or a presence room. Beyond the limit,
 * the client counts as too slow. A higher limit would tolerate longer stalls, but would take more
 * memory for each stream.
 */
const MAX_FEED_CHARS = 1024 * 1024;

export class Feed<Event extends { readonly type: string }> implements AsyncIterator<string, void> {
  readonly #frames: string[] = [];
  readonly #onEnd = new Set<() => void>();
  #opening: AsyncIterator<Event, void> | undefined;
  #chars = 0;
  #wake: () => void = () => {};
  #onCapacity: (() => void) | undefined;
  #isClosed = false;

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Whether the client reads too slowly. The source of the events decides how to react. */
  get isFull(): boolean {
    return this.#chars > MAX_FEED_CHARS;
  }

  /**
   * Sets the initial events. They precede all other events, and are generated only as fast as the
   * client reads them.
   */
  openWith(events: AsyncIterator<Event, void>): void {
    this.#opening = events;
  }

  push(event: Event | z.input<typeof failureSchema>): void {
    if (this.#isClosed) return;
    const text = frame(event);
    this.#frames.push(text);
    this.#chars += text.length;
    this.#wake();
  }

  /** @returns a function that unregisters the callback */
  onEnd(callback: () => void): () => void {
    if (this.#isClosed) callback();
    else this.#onEnd.add(callback);
    return () => void this.#onEnd.delete(callback);
  }

  /** Calls the callback once, when the client has read the queued events. */
  onCapacity(callback: () => void): void {
    this.#onCapacity = callback;
  }

  fail(error: unknown): void {
    this.push({ type: "error", ...errorAnswer(error).body.error });
    this.end();
  }

  /** Ends the feed. The client still receives the events that are already queued. */
  end(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const callback of this.#onEnd) callback();
    this.#wake();
  }

  async next(): Promise<IteratorResult<string, void>> {
    const first = this.#isClosed ? undefined : await this.#opening?.next();
    if (first !== undefined && first.done !== true) return { value: frame(first.value) };
    this.#opening = undefined;
    while (this.#frames.length === 0 && !this.#isClosed) {
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
    if (this.#frames.length === 0) return { done: true, value: undefined };
    const value = this.#frames.splice(0).join("");
    this.#chars = 0;
    this.#onCapacity?.();
    this.#onCapacity = undefined;
    return { value };
  }

  async return(): Promise<IteratorResult<string, void>> {
    this.end();
    return { done: true, value: undefined };
  }
}

/**
 * Opens an event stream, and calls `begin` to connect its feed to a source of events.
 * @throws ApiError `ERR_TOO_MANY_STREAMS`, or any error that `begin` throws
 */
export function openFeed<Event extends { readonly type: string }>(
  slots: StreamSlots,
  begin: (feed: Feed<Event>) => void,
): EventStream {
  const release = slots.take();
  const feed = new Feed<Event>();
  try {
    begin(feed);
  } catch (error) {
    feed.end();
    release();
    throw error;
  }
  return new EventStream(feed, release);
}

export function tooSlow(): ApiError {
  return new ApiError("ERR_TOO_SLOW", "the client read events too slowly; reconnect");
}
