/**
 * Server-sent events at the speed of the reader.
 *
 *     frames ──next──▶ EventStream ──▶ socket
 *                        return, when the client goes, ends the frames, too
 *
 * The socket's writer asks for the next frame when there is room for it. New events wait at their
 * source, which has a limit and counts what it had to drop.
 * @module
 */
import { within } from "hearsay/kernel";
import { jsonParts, textOf } from "./json-pieces.ts";
import type { LongText } from "./json-pieces.ts";
import { deadlineIn } from "../../timeouts.ts";

/** What goes out as one event: its `type` is the event's name. */
interface Typed {
  readonly type: string;
}

/**
 * A comment at this rate finds out about clients that went without a word. The HTML standard suggests it for
 * server-sent events, against proxies that drop idle connections.
 */
export const KEEP_ALIVE_MS = 15_000;

const KEEP_ALIVE = ":\n\n";

/** One event as text. A client that comes back says the last `id` that it has seen. */
export function frame(event: Typed, id?: string): string {
  const head = id === undefined ? "" : `id: ${id}\n`;
  return `${head}event: ${event.type}\ndata: ${JSON.stringify(event)}\n\n`;
}

/** The same for an event that can be long, or has a `Listing`. */
export function longFrame<T extends Typed>(event: T, id?: string): LongText {
  function* parts(): Generator<string, void> {
    yield `${id === undefined ? "" : `id: ${id}\n`}event: ${event.type}\ndata: `;
    yield* jsonParts(event);
    yield "\n\n";
  }
  return textOf(parts());
}

/** The frames, and comments while there are none; `onEnd` is called once. */
export class EventStream implements AsyncIterator<string, void> {
  readonly #frames: AsyncIterator<LongText, void>;
  readonly #onEnd: () => void;
  /** The frame that is waited for, over any number of comments. */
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
