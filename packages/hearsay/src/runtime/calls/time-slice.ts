/**
 * Limits how long awaited calls can keep the event loop from running. Many calls finish without
 * I/O, so a loop of such calls would run entirely in microtasks, and the node would not answer
 * probes.
 * @module
 */
import type { Clock } from "../host/clock.ts";
import { noop } from "../noop.ts";

/**
 * A slice begins only after this many calls, because watching the event loop costs more than a
 * call.
 */
const UNWATCHED_CALLS = 8;
// A quarter of the 20 ms that an event-loop iteration may take.
const SLICE_MS = 5;
/**
 * A slice also ends after this many calls. This limit is needed in virtual time, where work takes
 * no time.
 */
export const SLICE_CALLS = 1000;

type SliceClock = Pick<Clock, "now" | "afterIo">;

export class TimeSlice {
  readonly #clock: SliceClock;
  #calls = 0;
  #endsAt: number | undefined;
  #pause: Promise<void> | undefined;
  #resume: () => void = noop;

  constructor(clock: SliceClock) {
    this.#clock = clock;
  }

  /**
   * Counts finished calls. Once the slice is used up, returns a promise that resolves after timers
   * and sockets have run.
   */
  spend(calls = 1): Promise<void> | undefined {
    const clock = this.#clock;
    this.#calls += calls;
    if (this.#calls < UNWATCHED_CALLS) return undefined;
    if (this.#pause !== undefined) return this.#pause;
    if (this.#endsAt === undefined) {
      this.#endsAt = clock.now() + SLICE_MS;
      clock.afterIo(this.#renew, () => 0);
    }
    if (this.#calls < SLICE_CALLS && clock.now() < this.#endsAt) return undefined;
    return (this.#pause = new Promise((resolve) => (this.#resume = resolve)));
  }

  readonly #renew = (): void => {
    this.#calls = 0;
    this.#endsAt = this.#pause = undefined;
    this.#resume();
  };
}
