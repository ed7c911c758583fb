/**
 * Whole services keep their guarantees, whatever their operator and their surroundings do.
 * @see docs/campaigns.md
 */
import { expect, test } from "vitest";
import { seeds } from "../../scripts/gate.mjs";
import { drawPlan } from "./plan/draw.ts";
import { runPlan } from "./run/run.ts";
import { Tally } from "./verdict/tally.ts";
import { judge } from "./verdict/verdict.ts";

const tally = new Tally();

// `npm run campaign -- SEED --shrink --print` explains a failure.
test.each(seeds(20, 1000))("the guarantees hold for the service of seed %i", async (seed) => {
  expect(tally.add(`seed ${seed}`, judge(await runPlan(drawPlan(seed))))).toEqual([]);
});

test("the costs of those services are within their bounds", () => {
  expect(tally.exceededBounds).toEqual([]);
});
