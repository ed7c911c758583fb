/**
 * The runner that campaigns of scenarios (`campaign.ts`) and campaigns of programs
 * (`program-campaign.ts`) share.
 *
 *     seed ──▶ plan ──▶ run ──▶ passed: the next seed
 *                        └────▶ failed: shrink the plan while it fails in the same way ──▶ report
 *
 * @module
 */
import { checkInteger } from "../../../hearsay/src/core/kernel/index.ts";
import { shrink } from "./shrink.ts";
import { awaited } from "./steps.ts";
import type { Steps } from "./steps.ts";

/** What a campaign tests. */
export interface CampaignSubject<Report> {
  /** Returns the faults of a seed, as a scenario. */
  plan(seed: number): string;
  run(plan: string, seed: number): Report | Promise<Report>;
  /**
   * Returns the kind of failure, such as the name of a checker, or `undefined` if the run passed.
   */
  failureOf(report: Report): string | undefined;
  onPassed?(report: Report, plan: string): void;
}

export interface CampaignRange {
  readonly firstSeed: number;
  /** The number of seeds, at least 1. */
  readonly seeds: number;
  /** The maximum number of runs that search for a smaller plan after a failure. */
  readonly maxTries: number;
}

/** The outcome of the first seed that failed, or of the last seed if none failed. */
export interface SeedOutcome<Report> {
  readonly seed: number;
  readonly report: Report;
  /** The smallest failing plan that was found, and its report. Set only after a failure. */
  readonly smallest?: { readonly plan: string; readonly report: Report };
}

/** @throws HearsayError `ERR_OPTION` */
export function* runSeeds<Report>(
  subject: CampaignSubject<Report>,
  { firstSeed, seeds, maxTries }: CampaignRange,
): Steps<SeedOutcome<Report>> {
  checkInteger("maxTries", maxTries, 0, 1_000_000);
  for (let seed = firstSeed, left = seeds; ; seed++) {
    const plan = subject.plan(seed);
    const report = yield* awaited(subject.run(plan, seed));
    const failure = subject.failureOf(report);
    if (failure !== undefined) {
      let last = report;
      const smallest = yield* shrink(plan, maxTries, function* (text) {
        const tried = yield* awaited(subject.run(text, seed));
        const isSame = subject.failureOf(tried) === failure;
        if (isSame) last = tried;
        return isSame;
      });
      return { seed, report, smallest: { plan: smallest, report: last } };
    }
    subject.onPassed?.(report, plan);
    if (--left === 0) return { seed, report };
  }
}
