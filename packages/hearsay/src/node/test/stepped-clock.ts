/** A clock that moves only when a test says so. */
import { setImmediate as nextIteration } from "node:timers/promises";
import type { Instant } from "../../core/kernel/index.ts";
import type { Clock } from "../../runtime/host/clock.ts";

export class SteppedClock implements Clock {
  readonly #timers = new Set<{ at: number; callback: () => void }>();
  #now = 0;

  readonly now = (): Instant => this.#now as Instant;
  readonly epochSeconds = (): number => 0;
  readonly afterIo = (callback: () => void): void => void this.after(0, callback);
  readonly after = (ms: number, callback: () => void): (() => void) =>
    this.wake(this.#now + ms, callback);

  wake(at: number, callback: () => void): () => void {
    const timer = { at, callback };
    this.#timers.add(timer);
    return () => void this.#timers.delete(timer);
  }

  /** Runs the timers that become due, and lets promises settle between them. */
  async advance(ms = 0): Promise<void> {
    const end = this.#now + ms;
    for (;;) {
      await nextIteration();
      const [timer] = [...this.#timers]
        .filter(({ at }) => at <= end)
        .toSorted((a, b) => a.at - b.at);
      this.#now = Math.max(this.#now, timer?.at ?? end);
      if (timer === undefined) return;
      this.#timers.delete(timer);
      timer.callback();
    }
  }

  /** Resolves with the time at which a promise settles, and with its value or error. */
  async timed(promise: Promise<unknown> | undefined): Promise<[number, unknown]> {
    const outcome = await promise?.catch((error: unknown) => error);
    return [this.#now, outcome];
  }
}
