/**
 * The parts of `Membership` that have timers, in the order in which their due timers run.
 * @module
 */
import { NEVER } from "../../core/kernel/index.ts";
import type { Instant, Rng } from "../../core/kernel/index.ts";

interface Part {
  readonly deadline: Instant;
  /**
   * Extends the timeouts by the time for which this node was delayed. Only parts that wait for
   * other members implement this method.
   */
  extendDeadlines?(lateMs: number, now: Instant): void;
}

/** A part, and the function that runs its due timers. */
type TimedPart = readonly [part: Part, handleTimeout?: (now: Instant, rng: Rng) => void];

export class TimedParts {
  readonly #parts: readonly TimedPart[];

  constructor(parts: readonly TimedPart[]) {
    this.#parts = parts;
  }

  /** Returns the earliest deadline of all parts except `excluded`. */
  earliestWithout(excluded: Part): Instant {
    let earliest = NEVER;
    for (const [part] of this.#parts) {
      const deadline = part === excluded ? NEVER : part.deadline;
      if (deadline < earliest) earliest = deadline;
    }
    return earliest;
  }

  handleTimeout(now: Instant, rng: Rng): void {
    for (const [, handleTimeout] of this.#parts) handleTimeout?.(now, rng);
  }

  extendDeadlines(lateMs: number, now: Instant): void {
    for (const [part] of this.#parts) part.extendDeadlines?.(lateMs, now);
  }
}
