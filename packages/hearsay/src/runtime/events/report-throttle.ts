/**
 * Limits `trouble` events to one a minute for each key. A further episode is delayed until that
 * minute is over, or until `end`, and is never dropped.
 * @module
 */
import { later, LazyMap, REPORT_INTERVAL_MS } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import type { Clock } from "../host/clock.ts";

/**
 * The number of different kinds of `trouble` events that a node reports separately in one minute.
 * Further kinds share one report for each type of problem.
 */
export const MAX_KINDS = 64;

interface QuietTime {
  readonly until: Instant;
  pending?: { readonly describe: () => Error; readonly cancel: () => void };
}

export class ReportThrottle {
  readonly #clock: Pick<Clock, "now" | "wake">;
  readonly #report: (error: Error) => void;
  /** The keys that were reported within the last minute, oldest first. */
  readonly #quiet = new LazyMap<string, QuietTime>();
  #isEnded = false;

  constructor(clock: Pick<Clock, "now" | "wake">, report: (error: Error) => void) {
    this.#clock = clock;
    this.#report = report;
  }

  /**
   * @param key its first word is the type of the problem, and must come from a fixed set
   * @param isNew `false` if an earlier report with this key covers the failure
   */
  add(key: string, describe: () => Error, isNew = true): void {
    const now = this.#clock.now();
    for (const [oldest, { until, pending }] of this.#quiet) {
      if (until > now) break;
      if (pending === undefined) this.#quiet.delete(oldest);
    }
    const isShared = !this.#quiet.has(key) && this.#quiet.size >= MAX_KINDS;
    const slot = isShared ? (key.split(" ", 1)[0] as string) : key;
    const quiet = this.#quiet.get(slot);
    if (quiet === undefined || (isNew && this.#isEnded)) return this.#send(slot, describe);
    if (this.#isEnded || !(isNew || isShared)) return;
    quiet.pending ??= {
      describe,
      cancel: this.#clock.wake(quiet.until, () => this.#send(slot, describe)),
    };
  }

  /** Reports what is pending, and starts no more timers. */
  end(): void {
    this.#isEnded = true;
    for (const [slot, { pending }] of this.#quiet) {
      pending?.cancel();
      if (pending !== undefined) this.#send(slot, pending.describe);
    }
  }

  #send(slot: string, describe: () => Error): void {
    this.#quiet.delete(slot);
    this.#quiet.set(slot, { until: later(this.#clock.now(), REPORT_INTERVAL_MS) });
    this.#report(describe());
  }
}
