/**
 * The expected duration of each case, from which `hearsay papers` estimates the time left. Counting
 * runs is not enough, because a run takes between a millisecond and many seconds.
 * @module
 */
import { sum } from "../figures/statistics.ts";
import type { PaperCase } from "./paper-case.ts";
import { runKeys } from "./papers.ts";
import type { Paper } from "./papers.ts";

/**
 * The measured CPU seconds of each case with `--quick --workers 1`, without the runs that it shares
 * with earlier cases. Only the ratios matter, because the estimate uses the speed of the current
 * run. Full runs use the same ratios, so their estimate is rough.
 */
export const QUICK_SECONDS: Readonly<Record<string, number>> = {
  S1: 6,
  S2: 7,
  S2b: 8,
  S3: 1,
  S4: 1,
  S5: 30,
  S6: 2,
  S7: 2,
  L2: 11,
  L4: 11,
  H1: 1,
  H2: 4,
  H3: 2,
  P2: 3,
  P3: 2,
  P5: 2,
  P6: 4,
  P8: 6,
  G1: 40,
  G2: 47,
  G3: 90,
  G5: 32,
  G6: 26,
  G7: 32,
  H4: 22,
  "D3.3": 1,
  D6: 3,
  D8: 3,
  D9: 2,
  A1: 2,
  PH2: 7,
  HB1: 1,
  HB2: 3,
  HB3: 2,
  AE1: 5,
  "R4.m": 1,
  R7: 2,
  SB1: 4,
  SB3: 5,
};

/**
 * The duration assumed for the cases that are not listed. They all take less than a second, and
 * this is their mean.
 */
const SHORT_SECONDS = 0.3;

interface CaseCost {
  readonly runs: number;
  readonly seconds: number;
}

/**
 * Returns, for each of `cases`, the number of runs that no earlier case has already done, and their
 * duration.
 */
export function caseCosts(
  paper: Paper,
  cases: readonly PaperCase[],
  options: { readonly quick: boolean; readonly seed: number; readonly workers: number },
): CaseCost[] {
  const pending = new Map<string, number>();
  for (const paperCase of paper.cases) {
    const keys = runKeys(paper, paperCase, options).filter((key) => !pending.has(key));
    const seconds = QUICK_SECONDS[paperCase.id] ?? SHORT_SECONDS;
    for (const key of keys) pending.set(key, seconds / keys.length);
  }
  return cases.map((paperCase) => {
    const keys = runKeys(paper, paperCase, options);
    const durations = keys.flatMap((key) => pending.get(key) ?? []);
    for (const key of keys) pending.delete(key);
    const runs = durations.length;
    // Cases run one after the other, so a case with few runs leaves threads idle.
    const batches = Math.ceil(runs / options.workers);
    return { runs, seconds: runs === 0 ? 0 : (sum(durations) / runs) * batches };
  });
}
