import { planTrial, runTrial, TRIAL_FAULTS } from "hearsay/sim";
import { expect, test } from "vitest";
import { sharedState } from "./shared-state.ts";

const FAULTS = TRIAL_FAULTS.filter((name) => name !== "corrupt");

test("hearsay's own maps keep their word, under each load", { timeout: 300_000 }, async () => {
  for (let seed = 1; seed <= 40; seed++) {
    const plan = planTrial(seed, { faults: FAULTS });
    const report = await runTrial(sharedState(seed), plan);
    expect(report.error, `seed ${seed}: ${plan}`).toBeUndefined();
  }
});
