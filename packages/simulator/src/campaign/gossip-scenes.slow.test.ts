/**
 * Short histories of the gossip campaign. With each of them, a checker has found a bug.
 * @see docs/campaigns.md
 */
import { expect, test } from "vitest";
import { checkGossip } from "../test/gossip-campaign/checkers.ts";
import { planGossip } from "../test/gossip-campaign/plan.ts";
import type { GossipPlan, StepKind } from "../test/gossip-campaign/plan.ts";
import { runGossip } from "../test/gossip-campaign/run.ts";

const listed = (pageSize: number, lagMs: number) => ({
  discovery: { pageSize, lagMs },
  seedCount: Infinity,
});

test.each<[string, StepKind[], Partial<GossipPlan>]>([
  [
    "a node closes beside a restarted seed",
    ["seed returns"],
    { isNamed: false, seedCount: 1, usesMaps: false },
  ],
  ["the addresses of closed peers are silent", ["scale down"], { formerAddresses: "silent" }],
  ["a node closes with the last copy", ["last copy"], {}],
  ["the list has several pages", ["rollout"], { ...listed(2, 0), staleEntries: 3 }],
  ["the list is stale", ["rollout", "rollout"], listed(50, 30_000)],
  [
    "two halves start apart",
    ["publish"],
    { ...listed(50, 0), size: 28, splitStartMs: 1_800_000, usesMaps: false },
  ],
])("all guarantees hold when %s", async (_, kinds, setup) => {
  const plan: GossipPlan = {
    ...planGossip(4),
    options: { protocol: "plumtree" },
    size: 3,
    pastRuns: 0,
    usesMaps: true,
    usesAggregates: false,
    steps: kinds.map((kind) => ({ kind, afterMs: 5000, count: 1, bytes: 16, forMs: 0 })),
    ...setup,
  };
  expect(checkGossip(await runGossip(plan))).toEqual({});
});
