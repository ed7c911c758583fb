/**
 * Reports the calls of `ring.once` that resolved with `false` although no other member is known to
 * have run the tick.
 * @module
 */
import { HearsayError } from "../../../core/kernel/index.ts";
import { listed } from "../protocol/index.ts";
import { ReportThrottle } from "../../../runtime/events/report-throttle.ts";
import type { Clock } from "../../../runtime/host/clock.ts";

type SkipReason = "late" | "closed" | "uncovered" | "unreachable" | "inDoubt";

const EXPLANATIONS: Readonly<Record<SkipReason, string>> = {
  late: "the ring did not answer within ttlMs",
  closed: "it was closed while the calls waited, and no other member is known to take them over",
  uncovered: "members whose state this ring has lost may have run them",
  unreachable: "the database did not answer within ttlMs",
  inDoubt:
    "the calls ended before the database confirmed their claims, which may keep other members from running them",
};

export class SkippedTicks {
  readonly #ring: string;
  readonly #timeouts: ReportThrottle;
  readonly #trouble: (error: Error) => void;
  readonly #keys: Record<SkipReason, string[]> = {
    late: [],
    closed: [],
    uncovered: [],
    unreachable: [],
    inDoubt: [],
  };

  constructor(ring: string, clock: Clock, trouble: (error: Error) => void) {
    this.#ring = ring;
    this.#timeouts = new ReportThrottle(clock, trouble);
    this.#trouble = trouble;
  }

  /** Records a skipped tick. Calls that end at the same time share one report. */
  add(key: string, why: SkipReason, cause?: string): void {
    if (this.#keys[why].push(key) > 1) return;
    void Promise.resolve().then(() => {
      const describe = (): Error => this.#takeError(why, cause);
      // Throttle the reports of timeouts, because every call times out for as long as the quorum or
      // the database is unavailable.
      if (why === "late" || why === "unreachable") this.#timeouts.add(why, describe);
      else this.#trouble(describe());
    });
  }

  /** Reports the ticks that the throttle has delayed. */
  end(): void {
    this.#timeouts.end();
  }

  #takeError(why: SkipReason, cause: string | undefined): HearsayError {
    const keys = this.#keys[why].splice(0);
    const message =
      `ring ${this.#ring} skipped ${listed(keys)} on this node, because ${EXPLANATIONS[why]}${cause === undefined ? "" : ` (${cause})`}. ` +
      "Check whether the work was done. See docs/jobs.md#ticks";
    return new HearsayError("ERR_TICK_SKIPPED", message, { received: keys });
  }
}
