/**
 * Reports the calls of `ring.once` that resolved with `false` although no other member is known to
 * have run the tick.
 * @module
 */
import { HearsayError, REPORT_INTERVAL_MS } from "../../../core/kernel/index.ts";
import { listed } from "../protocol/index.ts";
import type { Clock } from "../../../runtime/host/clock.ts";

type SkipReason = "late" | "uncovered" | "unreachable" | "inDoubt";

const EXPLANATIONS: Readonly<Record<SkipReason, string>> = {
  late: "the ring did not answer within ttlMs",
  uncovered: "members whose state this ring has lost may have run them",
  unreachable: "the database did not answer within ttlMs",
  inDoubt:
    "the calls ended before the database confirmed their claims, which may keep other members from running them",
};

export class SkippedTicks {
  readonly #ring: string;
  readonly #clock: Clock;
  readonly #trouble: (error: Error) => void;
  readonly #keys: Record<SkipReason, string[]> = {
    late: [],
    uncovered: [],
    unreachable: [],
    inDoubt: [],
  };
  #lateReportedAt = -Infinity;

  constructor(ring: string, clock: Clock, trouble: (error: Error) => void) {
    this.#ring = ring;
    this.#clock = clock;
    this.#trouble = trouble;
  }

  /** Records a skipped tick. Calls that end at the same time share one report. */
  add(key: string, why: SkipReason, cause?: string): void {
    // Throttle the reports of timeouts, because every call times out for as long as the quorum or
    // the database is unavailable.
    if (isTimeout(why) && this.#clock.now() - this.#lateReportedAt < REPORT_INTERVAL_MS) return;
    if (this.#keys[why].push(key) === 1)
      void Promise.resolve().then(() => this.#report(why, cause));
  }

  #report(why: SkipReason, cause: string | undefined): void {
    const keys = this.#keys[why].splice(0);
    if (isTimeout(why)) this.#lateReportedAt = this.#clock.now();
    const message =
      `ring ${this.#ring} skipped ${listed(keys)} on this node, because ${EXPLANATIONS[why]}${cause === undefined ? "" : ` (${cause})`}. ` +
      "Check whether the work was done. See docs/jobs.md#ticks";
    this.#trouble(new HearsayError("ERR_TICK_SKIPPED", message, { received: keys }));
  }
}

function isTimeout(why: SkipReason): boolean {
  return why === "late" || why === "unreachable";
}
