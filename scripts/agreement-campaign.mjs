/**
 * Runs seeds of the agreement campaign on the sources, and prints a line for each failure. Each
 * seed generates three histories: one with general faults, one that tests how a cluster starts, and
 * one with another usage of the API.
 *
 *     npm run campaign:agreement -- 1..1000
 *     npm run campaign:agreement -- 17 52 --print          also prints the failing histories
 *     npm run campaign:agreement -- 1..200 --only starts   or faults, or usages
 * @see docs/campaigns.md
 * @module
 */
import { parseArgs } from "node:util";
import { runTrial } from "../packages/simulator/src/campaign/trial.ts";
import { planOf } from "../packages/simulator/src/test/agreement/plan.ts";
import { setupOf, startSetupOf } from "../packages/simulator/src/test/agreement/setup.ts";
import { startPlanOf } from "../packages/simulator/src/test/agreement/start-plan.ts";
import { AgreementTrial } from "../packages/simulator/src/test/agreement/trial.ts";
import { usagePlanOf, usageSetupOf } from "../packages/simulator/src/test/agreement/usages.ts";
import { runSeeds } from "./campaign-seeds.mjs";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { print: { type: "boolean" }, only: { type: "string" } },
});

const kinds = [
  { name: "faults", draw: setupOf, plan: planOf },
  { name: "starts", draw: startSetupOf, plan: startPlanOf },
  { name: "usages", draw: usageSetupOf, plan: usagePlanOf },
].filter(({ name }) => name === (values.only ?? name));
if (kinds.length === 0)
  throw new Error(`--only takes faults, starts or usages, and is "${values.only}"`);

const tally = {};
await runSeeds(positionals, async (seed) => {
  const failed = [];
  for (const { name, draw, plan } of kinds) {
    const setup = draw(seed, [3, 7]);
    const faults = plan(setup);
    const report = await runTrial(new AgreementTrial(setup, tally), faults);
    if (!("error" in report)) continue;
    failed.push(name);
    console.log(`seed ${seed} (${name}, ${setup.policy}): ${String(report.error)}`);
    if (values.print) console.log(`${JSON.stringify(setup)}\n${faults.replaceAll("\n", ";")}`);
  }
  return failed;
});
console.log(`examined: ${JSON.stringify(tally)}`);
