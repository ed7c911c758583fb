/**
 * Runs seeds of the gossip campaign on the sources, and prints a line for each failure.
 *
 *     npm run campaign:gossip -- 1..2000
 *     npm run campaign:gossip -- 17 52 --print          also prints the failing histories
 *     npm run campaign:gossip -- 138 --wide             runs the wide plan of a seed
 *     npm run campaign:gossip -- 252 --basic            runs the basic plan of a seed
 *     npm run campaign:gossip -- 1..200 --create-node   tests the topics of `createNode`
 *
 * With `--create-node`, the plans contain only the "aged" scenes: a cluster with many past
 * processes, short jobs and partitions.
 * @see docs/campaigns.md
 * @module
 */
import { parseArgs } from "node:util";
import { checkGossip } from "../packages/simulator/src/test/gossip-campaign/checkers.ts";
import { planFullGossip } from "../packages/simulator/src/test/gossip-campaign/full-plan.ts";
import { planGossip } from "../packages/simulator/src/test/gossip-campaign/plan.ts";
import { describeGossip } from "../packages/simulator/src/test/gossip-campaign/report.ts";
import { runGossip } from "../packages/simulator/src/test/gossip-campaign/run.ts";
import { planWideGossip } from "../packages/simulator/src/test/gossip-campaign/wide-plan.ts";
import { runSeeds } from "./campaign-seeds.mjs";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    print: { type: "boolean" },
    wide: { type: "boolean" },
    basic: { type: "boolean" },
    "create-node": { type: "boolean" },
  },
});

const examined = new Map();
await runSeeds(positionals, async (seed) => {
  const api = values["create-node"] ? "createNode" : "createGossip";
  const planOf = values.wide ? planWideGossip : planFullGossip;
  const plan = values.basic || api === "createNode" ? planGossip(seed, api) : planOf(seed);
  const history = await runGossip(plan);
  const violations = Object.entries(checkGossip(history, examined));
  for (const violation of violations) {
    console.log(`seed ${seed} (${plan.options.protocol ?? plan.api}): ${violation.join(": ")}`);
  }
  if (values.print && violations.length > 0) console.log(describeGossip(history));
  return violations.map(([checker]) => checker);
});
console.log(`examined: ${[...examined].map((entry) => entry.join(" ")).join(", ")}`);
