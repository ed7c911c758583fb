/**
 * The platform of a program in virtual time: clocks, timers and random numbers.
 * @module
 */
import { later, optionError } from "../../../hearsay/src/core/kernel/index.ts";
import type { Rng } from "../../../hearsay/src/core/kernel/index.ts";
import type { EventLoop } from "../world/event-loop.ts";
import { msOf } from "../scenario/times.ts";

/** The clocks, timers and random numbers of one simulated process. */
export class VirtualPlatform {
  readonly #loop: EventLoop;
  readonly #rng: Rng;
  readonly #onNote: (text: string) => void;

  constructor(loop: EventLoop, rng: Rng, onNote: (text: string) => void) {
    this.#loop = loop;
    this.#rng = rng;
    this.#onNote = onNote;
  }

  /** The monotonic milliseconds since the process started, like `performance.now()`. */
  now(): number {
    return this.#loop.now();
  }

  /** The milliseconds since 1970 on the machine's wall clock, like `Date.now()`. */
  wallMs(): number {
    return this.#loop.wallMs();
  }

  /**
   * Returns a random number in `[0, 1)`, like `Math.random()`. The same seed gives the same
   * sequence.
   */
  random(): number {
    return this.#rng.unit();
  }

  /**
   * Schedules a callback after a number of milliseconds or a duration such as `"30s"`, and returns
   * a function that cancels it. The minimum delay is 1 ms.
   * @throws HearsayError `ERR_OPTION`
   */
  setTimeout(callback: () => void, time: number | string): () => void {
    if (this.#loop.isEnded) return () => {};
    return this.#loop.wake(later(this.#loop.now(), Math.max(1, msOf(time))), callback);
  }

  /**
   * Adds a note of this node to the cluster's timeline.
   * @throws HearsayError `ERR_OPTION`
   */
  note(text: string): void {
    if (typeof text !== "string") throw optionError("text", "a string", text);
    if (!this.#loop.isEnded) this.#onNote(text);
  }

  /** Resolves after the given time. Never resolves if the process exits first. */
  sleep(time: number | string): Promise<void> {
    return new Promise((resolve) => void this.setTimeout(resolve, time));
  }
}
