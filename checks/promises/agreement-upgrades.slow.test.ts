/** The agreement campaign's checkers judge rolling upgrades, with pauses and partitions while both releases run. */
import { expect, test } from "vitest";
import { runTrial } from "../../packages/simulator/src/campaign/trial.ts";
import { upgradePlanOf } from "../../packages/simulator/src/test/agreement/plan.ts";
import { setupOf } from "../../packages/simulator/src/test/agreement/setup.ts";
import { AgreementTrial } from "../../packages/simulator/src/test/agreement/trial.ts";
import { seeds } from "../../scripts/gate.mjs";
import { previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();

test.each(seeds(1, 60))("a rolling upgrade never has two leaders, seed %i", async (seed) => {
  const setup = setupOf(seed, [3, 4]);
  const plan = upgradePlanOf(setup);
  const report = await runTrial(new AgreementTrial(setup, {}, makeOld), plan);
  expect(report.error, plan).toBeUndefined();
});
