/**
 * Publishers and subscribers in aged clusters, under churn and faults.
 * @see docs/campaigns.md
 */
import { expect, test } from "vitest";
import { seeds } from "../../../../scripts/gate.mjs";
import { checkGossip } from "../test/gossip-campaign/checkers.ts";
import { exceededLimits } from "../test/gossip-campaign/limits.ts";
import { planGossip, STEP_KINDS } from "../test/gossip-campaign/plan.ts";
import type { GossipPlan } from "../test/gossip-campaign/plan.ts";
import { describeGossip } from "../test/gossip-campaign/report.ts";
import { runGossip } from "../test/gossip-campaign/run.ts";

const ONCE_FAILED = [
  252, 317, 532, 693, 798, 1358, 500_178, 500_310, 700_034, 710_505, 710_977, 730_030, 730_781,
  721_530, 731_295, 740_035, 880_179, 880_607, 646_231_775, 769_629_174,
];
const ONCE_FAILED_WITH_MAPS = [
  1, 58, 385, 413, 417, 565, 635, 881_080, 881_660, 881_831, 7_002_202,
];

/** Runs all seeds even after a failure, and returns the steps and the limits that they never reached. */
async function runAll(api: GossipPlan["api"], list: number[]): Promise<string[]> {
  const reached = new Map<string, boolean>(STEP_KINDS.map((kind) => [kind, false]));
  for (const seed of list) {
    const history = await runGossip(planGossip(seed, api));
    expect.soft(checkGossip(history), describeGossip(history)).toEqual({});
    for (const kind of history.performed) reached.set(kind, true);
    for (const [limit, isExceeded] of Object.entries(exceededLimits(history))) {
      if (reached.get(limit) !== true) reached.set(limit, isExceeded);
    }
  }
  return [...reached.keys()].filter((name) => !reached.get(name));
}

/** The fixed seeds come first, so that the first batch reaches every limit. */
const SEEDS = seeds(56, 1000, [...ONCE_FAILED, ...ONCE_FAILED_WITH_MAPS]).toReversed();
/** A test's timeout is meant for a hang, and a thousand seeds in one test would come close to it. */
const BATCH = 200;

test("gossip nodes keep their guarantees through every kind of step and beyond every limit", async () => {
  expect(await runAll("createGossip", SEEDS.slice(0, BATCH))).toEqual([]);
});

for (let first = BATCH; first < SEEDS.length; first += BATCH) {
  test(`gossip nodes keep their guarantees in batch ${1 + first / BATCH}`, async () => {
    await runAll("createGossip", SEEDS.slice(first, first + BATCH));
  });
}

test("the topics of createNode keep their guarantees in aged clusters", async () => {
  const unreached = await runAll("createNode", seeds(6, 100));
  for (const name of ["job", "jobs end together", "partition", "maxCount"]) {
    expect(unreached).not.toContain(name);
  }
});
