/**
 * Runs seeds of the map lifecycle campaign on the sources, and prints a line for each failure.
 *
 *     npm run campaign:maps -- 1..2000
 *     npm run campaign:maps -- 17 52 --print     also prints the failing histories
 *     npm run campaign:maps -- 17 --shrink       prints them with as few steps as possible
 * @see docs/campaigns.md
 * @module
 */
import { parseArgs } from "node:util";
import { checkLifecycle } from "../packages/simulator/src/test/map-lifecycle/checkers.ts";
import { runLifecycle } from "../packages/simulator/src/test/map-lifecycle/operator.ts";
import { planLifecycle } from "../packages/simulator/src/test/map-lifecycle/plan.ts";
import {
  describeLifecycle,
  shrinkLifecycle,
} from "../packages/simulator/src/test/map-lifecycle/report.ts";
import { runSeeds } from "./campaign-seeds.mjs";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { print: { type: "boolean" }, shrink: { type: "boolean" } },
});

await runSeeds(positionals, async (seed) => {
  const plan = planLifecycle(seed);
  const history = await runLifecycle(plan);
  const [violation] = Object.entries(checkLifecycle(history));
  if (violation === undefined) return [];
  const traits = [
    plan.level,
    plan.diskMs && "disks",
    plan.isCareful && "careful",
    history.hasCrash && "crashes",
  ];
  console.log(`seed ${seed} (${traits.filter(Boolean).join(", ")}): ${violation.join(": ")}`);
  if (values.shrink) console.log(describeLifecycle(await shrinkLifecycle(history)));
  else if (values.print) console.log(describeLifecycle(history));
  return [violation[0]];
});
