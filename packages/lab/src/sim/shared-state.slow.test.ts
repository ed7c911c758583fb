import { planTrial, runTrial, TRIAL_FAULTS } from "hearsay/sim";
import { expect, test } from "vitest";
import { seeds } from "../../../../scripts/gate.mjs";
import { sharedState } from "./shared-state.ts";

const FAULTS = TRIAL_FAULTS.filter((name) => name !== "corrupt");

test("hearsay's own maps keep their word, under each load", async () => {
  for (const seed of seeds(6, 20)) {
    const plan = planTrial(seed, { faults: FAULTS });
    const report = await runTrial(sharedState(seed), plan);
    expect(report.error, `seed ${seed}: ${plan}`).toBeUndefined();
  }
});

test("a node that leaves before its map is ready is no finding", async () => {
  const plan = "cluster n1..n5 seed=770020\nleave n3\nrun 15s\ncalm";
  const report = await runTrial(sharedState(770_020, ["maps"]), plan);
  expect(report.error).toBeUndefined();
});
