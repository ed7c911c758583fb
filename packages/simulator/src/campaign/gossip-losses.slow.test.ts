/**
 * Full plans of the gossip campaign in which a loss was once unreported, or reported without a cause.
 * @see docs/campaigns.md
 */
import { expect, test } from "vitest";
import { checkGossip } from "../test/gossip-campaign/checkers.ts";
import { planFullGossip } from "../test/gossip-campaign/full-plan.ts";
import { describeGossip } from "../test/gossip-campaign/report.ts";
import { runGossip } from "../test/gossip-campaign/run.ts";

test.for([
  ["a node with a fast clock misses messages while it asks its seed", 5_420_639],
  ["the cluster's clock jumps while a new node is cut off", 5_420_540],
  ["a newcomer answers the stored tally of a closing newcomer", 5_420_541],
] as const)("losses are reported correctly if %s (seed %i)", async ([, seed]) => {
  const history = await runGossip(planFullGossip(seed));
  expect(checkGossip(history), describeGossip(history)).toEqual({});
});
