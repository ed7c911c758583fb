/**
 * The plan that the campaign runs: a wide plan that mostly uses the default protocol, with scenes
 * that load the tree of a map, keep a partition open, or close all seeds. It draws from a random stream of its own,
 * so the wide plan of a seed that once failed stays the same.
 * @module
 */
import { Sfc32 } from "../../../../hearsay/src/core/kernel/index.ts";
import { protocolOf } from "./plan.ts";
import type { GossipPlan, GossipStep, StepKind } from "./plan.ts";
import { planWideGossip } from "./wide-plan.ts";

export function planFullGossip(seed: number): GossipPlan {
  const rng = new Sfc32(seed, 112);
  const plan = planWideGossip(seed, rng.below(3) > 0 ? "plumtree" : protocolOf(seed));
  const steps = [...plan.steps];
  const insert = (kind: StepKind, at = rng.below(steps.length)): void => {
    steps.splice(at, 0, { ...(steps[0] as GossipStep), kind, afterMs: 3000 });
  };
  // Minutes of aggregates or of a large cluster would cost as much as many other seeds.
  if (rng.below(4) === 0 && plan.size <= 10 && !plan.usesAggregates) insert("lasting split");
  if (rng.below(8) === 0) insert("seed returns");
  // Lateness has its tight bound only without faults, so half of these scenes come first.
  if (plan.usesMaps && plan.options.protocol === "plumtree")
    insert("busy map", rng.below(2) * rng.below(steps.length));
  if (plan.seedCount <= 2 && rng.below(2) === 0) insert("seeds close", steps.length);
  return { ...plan, steps };
}
