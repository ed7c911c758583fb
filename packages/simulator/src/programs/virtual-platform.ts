/**
 * The platform of a program in virtual time: clocks, timers and random numbers.
 * @module
 */
import { later } from "../../../hearsay/src/core/kernel/index.ts";
import type { Rng } from "../../../hearsay/src/core/kernel/index.ts";
import type { EventLoop } from "../world/event-loop.ts";
import { msOf } from "./times.ts";

export class VirtualPlatform {
  readonly #loop: EventLoop;
  readonly #rng: Rng;

  constructor(loop: EventLoop, rng: Rng) {
    this.#loop = loop;
    this.#rng = rng;
  }

  /** Monotonic ms, as `performance.now()`: they count from the start of the process. */
  now(): number {
    return this.#loop.now();
  }

  /** Ms since 1970 by the clock of the machine, as `Date.now()`. */
  wallMs(): number {
    return this.#loop.wallMs();
  }

  /** A number in `[0, 1)`, as `Math.random()`; the same for the same seed. */
  random(): number {
    return this.#rng.unit();
  }

  /**
   * Calls back after ms or a time such as `"30s"`; never sooner than after 1 ms. The returned function cancels that.
   * @throws HearsayError `ERR_OPTION`
   */
  setTimeout(callback: () => void, time: number | string): () => void {
    if (this.#loop.isEnded) return () => {};
    return this.#loop.wake(later(this.#loop.now(), Math.max(1, msOf(time))), callback);
  }

  /** Resolves after a time. After the end of the process it never does. */
  sleep(time: number | string): Promise<void> {
    return new Promise((resolve) => void this.setTimeout(resolve, time));
  }
}
