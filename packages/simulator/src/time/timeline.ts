/**
 * Virtual time, which jumps from one event to the next.
 * @module
 */
import { later, NEVER } from "../../../hearsay/src/core/kernel/index.ts";
import type { Instant } from "../../../hearsay/src/core/kernel/index.ts";
import { EventQueue } from "./event-queue.ts";
import { PassageReporter } from "./passage.ts";

/** A scheduled event. */
export interface Due {
  due(): void;
}

/**
 * Creates an event that does nothing after `cancel`. This is needed because a timeline cannot
 * remove events.
 */
export function cancellable(callback: () => void): { due: () => void; cancel: () => void } {
  let isCancelled = false;
  return {
    due: () => {
      if (!isCancelled) callback();
    },
    cancel: () => void (isCancelled = true),
  };
}

export class Timeline {
  #now = 0 as Instant;
  readonly #queue = new EventQueue<Due>();
  readonly #passage = new PassageReporter();

  get now(): Instant {
    return this.#now;
  }

  /** The number of scheduled events. */
  get pending(): number {
    return this.#queue.size;
  }

  /** The time of the next event, or `NEVER`. */
  get nextAt(): Instant {
    return this.#queue.nextAt as Instant;
  }

  /** Schedules an event at the time `at`, or immediately if that time has passed. */
  schedule(at: Instant, due: Due): void {
    this.#queue.push(at < this.#now ? this.#now : at, due);
  }

  /** Schedules an event `ms` from now. */
  after(ms: number, due: Due): void {
    this.#queue.push(later(this.#now, ms), due);
  }

  /** Advances to the next event and runs it. Returns false if there is no event. */
  step(): boolean {
    const at = this.nextAt;
    const next = this.#queue.pop();
    if (next === undefined) return false;
    this.#now = at;
    next.due();
    this.#passage.event(at, at);
    return true;
  }

  /** Runs all events up to `end`, and advances to that time. */
  run(end: Instant): void {
    const queue = this.#queue;
    for (let at = queue.nextAt; at <= end && at < NEVER; at = queue.nextAt) {
      const next = queue.pop() as Due;
      this.#now = at as Instant;
      next.due();
      this.#passage.event(at, end);
    }
    this.advanceTo(end);
  }

  /** Moves the clock to `at` without running events. No event may be due before that time. */
  advanceTo(at: Instant): void {
    if (at > this.#now) this.#now = at;
  }
}
