/**
 * Publishers and subscribers in aged clusters, under churn and faults.
 * @see docs/campaigns.md
 */
import { expect, test } from "vitest";
import { seeds } from "../../../../scripts/gate.mjs";
import { checkGossip } from "../test/gossip-campaign/checkers.ts";
import { planFullGossip } from "../test/gossip-campaign/full-plan.ts";
import { exceededLimits } from "../test/gossip-campaign/limits.ts";
import { planGossip, STEP_KINDS } from "../test/gossip-campaign/plan.ts";
import type { GossipPlan } from "../test/gossip-campaign/plan.ts";
import { describeGossip } from "../test/gossip-campaign/report.ts";
import { runGossip } from "../test/gossip-campaign/run.ts";
import { planWideGossip } from "../test/gossip-campaign/wide-plan.ts";

/** These seeds failed with their basic plans. */
const ONCE_FAILED = [
  252, 317, 532, 693, 798, 1358, 500_178, 500_310, 700_034, 710_505, 710_977, 730_030, 730_781,
  721_530, 731_295, 740_035, 880_179, 880_607, 646_231_775, 769_629_174,
];
const ONCE_FAILED_WITH_MAPS = [
  1, 58, 385, 413, 417, 565, 635, 881_080, 881_660, 881_831, 7_002_202,
];
/** Together with the seeds above, these wide plans reach everything, whichever other seeds run. */
const FIXED_WIDE = [7, 14, 18, 20, 25, 39, 52, 143];
const ONCE_FAILED_WIDE = [
  138, 272, 273, 351, 485, 547, 10_905, 20_524, 30_045, 400_135, 117_998_142, 117_998_203,
];
const ONCE_FAILED_WITH_WRONG_CLOCKS = [13, 512, 580, 117_998_635];
/** These full plans fail if `close()` loses data beside a restarted seed. */
const RESTARTED_SEED = [410_001, 410_093];
/** These full plans reach their own scenes, and fail if the tree of a map drops writes. */
const FIXED_FULL = [410_025];
/** These seeds failed with their full plans. */
const ONCE_FAILED_FULL = [
  410_231, 410_333, 420_103, 420_315, 420_529, 420_696, 420_758, 420_820, 421_058, 430_689, 430_830,
  440_202, 440_272, 440_328, 440_375, 440_557, 166_640_450, 166_640_480, 166_640_682, 5_410_143,
  5_410_181, 5_400_076, 5_405_163, 5_410_121, 5_410_132, 5_420_629, 5_420_567, 176_790_415,
  176_790_583, 176_790_877, 176_790_985,
];

function traitsOf(plan: GossipPlan): Record<string, boolean> {
  const { discovery, size, staleEntries, formerAddresses, steps } = plan;
  return {
    "unnamed nodes": !plan.isNamed,
    "lagging pages": !!discovery && discovery.lagMs > 0 && size + staleEntries > discovery.pageSize,
    "long list of seeds": !discovery && plan.seedCount + staleEntries > 16,
    "silent addresses": formerAddresses === "silent",
    "unreachable addresses": formerAddresses === "unreachable",
    "one-way partition": plan.hasOneWayPartitions && steps.some(({ kind }) => kind === "partition"),
    "large cluster with zones": size >= 20 && plan.zones !== undefined,
  };
}

/**
 * Runs all plans even after a failure. Returns the steps, limits and traits that they never
 * reached, and the checkers that examined nothing.
 */
async function runAll(plans: GossipPlan[]): Promise<string[]> {
  const counts = new Map<string, number>(STEP_KINDS.map((kind) => [kind, 0]));
  for (const plan of plans) {
    const history = await runGossip(plan);
    expect.soft(checkGossip(history, counts), describeGossip(history)).toEqual({});
    for (const kind of history.performed) counts.set(kind, 1);
    for (const [name, isReached] of Object.entries({
      ...exceededLimits(history),
      ...traitsOf(plan),
    }))
      counts.set(name, (counts.get(name) ?? 0) + Number(isReached));
  }
  return [...counts.keys()].filter((name) => counts.get(name) === 0);
}

/** The fixed seeds come first, so that the first batch reaches everything. */
const PLANS = [
  ...seeds(0, 0, [...ONCE_FAILED, ...ONCE_FAILED_WITH_MAPS]).map((seed) => planGossip(seed)),
  ...seeds(0, 0, [...FIXED_WIDE, ...ONCE_FAILED_WIDE, ...ONCE_FAILED_WITH_WRONG_CLOCKS]).map(
    (seed) => planWideGossip(seed),
  ),
  ...seeds(10, 1000, [...FIXED_FULL, ...RESTARTED_SEED, ...ONCE_FAILED_FULL])
    .toReversed()
    .map(planFullGossip),
];
/** A test's timeout is meant for a hang, and a thousand seeds in one test would come close to it. */
const BATCH = 200;

test("gossip nodes keep their guarantees through every kind of step and beyond every limit", async () => {
  expect(await runAll(PLANS.slice(0, BATCH))).toEqual([]);
});

for (let first = BATCH; first < PLANS.length; first += BATCH) {
  test(`gossip nodes keep their guarantees in batch ${1 + first / BATCH}`, async () => {
    await runAll(PLANS.slice(first, first + BATCH));
  });
}

test("the topics of createNode keep their guarantees in aged clusters", async () => {
  const unreached = await runAll(seeds(6, 100).map((seed) => planGossip(seed, "createNode")));
  const checkers = ["repeated", "altered", "reordered", "lost", "vanished", "falseAlarm", "errors"];
  for (const name of ["job", "jobs end together", "partition", "maxCount", ...checkers]) {
    expect(unreached).not.toContain(name);
  }
});
