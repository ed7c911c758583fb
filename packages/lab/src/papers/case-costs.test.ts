import { expect, test } from "vitest";
import { caseCosts, QUICK_SECONDS } from "./case-costs.ts";
import { PAPERS } from "./papers.ts";
import type { Paper } from "./papers.ts";

function lifeguardCosts(ids: readonly string[], workers: number) {
  const paper = PAPERS["lifeguard"] as Paper;
  const cases = paper.cases.filter(({ id }) => ids.includes(id));
  return caseCosts(paper, cases, { quick: true, seed: 1, workers });
}

const SECONDS = QUICK_SECONDS["L4"] ?? NaN;

test("shared runs count once, for the first chosen case that needs them", () => {
  const whole = { runs: 5, seconds: expect.closeTo(SECONDS) };
  expect(lifeguardCosts(["L4", "L5"], 1)).toEqual([whole, { runs: 0, seconds: 0 }]);
  expect(lifeguardCosts(["L5"], 1)).toEqual([whole]);
});

test("with more threads than runs, a case takes as long as one run", () => {
  expect(lifeguardCosts(["L4"], 64)[0]?.seconds).toBeCloseTo(SECONDS / 5);
});

test("each measured duration belongs to exactly one case", () => {
  const ids = Object.values(PAPERS).flatMap(({ cases }) => cases.map(({ id }) => id));
  expect(ids.filter((id) => id in QUICK_SECONDS)).toEqual(Object.keys(QUICK_SECONDS));
});
