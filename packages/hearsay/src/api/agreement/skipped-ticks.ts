/**
 * Reports the calls of `ring.once` that were false although no other member is known to have run
 * the tick.
 * @module
 */
import { HearsayError, REPORT_INTERVAL_MS } from "../../core/kernel/index.ts";
import { listed } from "../../protocols/locks/agreement/index.ts";
import type { Clock } from "../host/clock.ts";

export type SkipReason = "late" | "uncovered";

const EXPLANATIONS: Readonly<Record<SkipReason, string>> = {
  late: "the ring did not answer within ttlMs",
  uncovered: "while the calls waited, members whose memory this ring lacks may have run them",
};

export class SkippedTicks {
  readonly #ring: string;
  readonly #clock: Clock;
  readonly #trouble: (error: Error) => void;
  readonly #keys: Record<SkipReason, string[]> = { late: [], uncovered: [] };
  #lateReportedAt = -Infinity;

  constructor(ring: string, clock: Clock, trouble: (error: Error) => void) {
    this.#ring = ring;
    this.#clock = clock;
    this.#trouble = trouble;
  }

  /** Calls that end together share a report. */
  add(key: string, why: SkipReason): void {
    // Without a quorum, every call times out, for as long as that lasts.
    if (why === "late" && this.#clock.now() - this.#lateReportedAt < REPORT_INTERVAL_MS) return;
    if (this.#keys[why].push(key) === 1) void Promise.resolve().then(() => this.#report(why));
  }

  #report(why: SkipReason): void {
    const keys = this.#keys[why].splice(0);
    if (why === "late") this.#lateReportedAt = this.#clock.now();
    const message =
      `ring ${this.#ring} skipped ${listed(keys)} on this node, because ${EXPLANATIONS[why]}. ` +
      "Check whether the work was done. See docs/run-it-once.md";
    this.#trouble(new HearsayError("ERR_TICK_SKIPPED", message, { received: keys }));
  }
}
