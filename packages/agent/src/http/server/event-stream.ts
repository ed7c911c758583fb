/**
 * Server-sent events with backpressure from the reader.
 *
 *     frames ──next──▶ EventStream ──▶ socket
 *                        when the client disconnects, `return` also ends the frames
 *
 * The socket's writer asks for the next frame when the socket has capacity for it. New events wait
 * in their source's buffer, which is bounded and counts the events that it drops.
 * @module
 */
import { within } from "hearsay/internal";
import { jsonParts, textOf } from "./json-pieces.ts";
import type { LongText } from "./json-pieces.ts";
import { deadlineIn } from "../../timeouts.ts";

/** A value that is sent as one event. Its `type` is the event's name. */
interface Typed {
  readonly type: string;
}

/**
 * The interval of keep-alive comments, which detect clients that disappeared without closing the
 * connection. The HTML standard suggests this interval for server-sent events, because some proxies
 * drop idle connections.
 */
export const KEEP_ALIVE_MS = 15_000;

const KEEP_ALIVE = ":\n\n";

/** Serializes one event. A client that reconnects sends the last `id` that it has seen. */
export function frame(event: Typed, id?: string): string {
  const head = id === undefined ? "" : `id: ${id}\n`;
  return `${head}event: ${event.type}\ndata: ${JSON.stringify(event)}\n\n`;
}

/** Like `frame`, but for an event that can be long or that contains a `Listing`. */
export function longFrame<T extends Typed>(event: T, id?: string): LongText {
  function* parts(): Generator<string, void> {
    yield `${id === undefined ? "" : `id: ${id}\n`}event: ${event.type}\ndata: `;
    yield* jsonParts(event);
    yield "\n\n";
  }
  return textOf(parts());
}

/**
 * Yields the frames, and keep-alive comments while no frame is available. `onEnd` is called once.
 */
export class EventStream implements AsyncIterator<string, void> {
  readonly #frames: AsyncIterator<LongText, void>;
  readonly #onEnd: () => void;
  /**
   * The pending read of the next frame. It stays pending across any number of keep-alive comments.
   */
  #next: Promise<IteratorResult<LongText, void>> | undefined;
  /** The rest of a long frame. No comment may come between its pieces. */
  #pieces: AsyncIterator<string, void> | undefined;
  #hasEnded = false;

  constructor(frames: AsyncIterator<LongText, void>, onEnd: () => void) {
    this.#frames = frames;
    this.#onEnd = onEnd;
  }

  async next(): Promise<IteratorResult<string, void>> {
    if (this.#pieces !== undefined) {
      const piece = await this.#pieces.next();
      if (piece.done !== true) return piece;
      this.#pieces = undefined;
    }
    this.#next ??= this.#frames.next();
    const result = await orQuiet(this.#next);
    if (result === "quiet") return { done: false, value: KEEP_ALIVE };
    this.#next = undefined;
    if (result.done === true) {
      this.#end();
      return result;
    }
    if (typeof result.value === "string") return { done: false, value: result.value };
    this.#pieces = result.value;
    return this.#hasEnded ? this.return() : this.next();
  }

  async return(): Promise<IteratorResult<string, void>> {
    this.#end();
    await Promise.all([this.#frames.return?.(), this.#pieces?.return?.()]);
    return { done: true, value: undefined };
  }

  #end(): void {
    if (!this.#hasEnded) this.#onEnd();
    this.#hasEnded = true;
  }
}

function orQuiet<T>(promise: Promise<T>): Promise<T | "quiet"> {
  return within<T | "quiet">(promise, { deadline: deadlineIn(KEEP_ALIVE_MS, () => "quiet") });
}
