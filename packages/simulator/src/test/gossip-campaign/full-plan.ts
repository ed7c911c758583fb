/**
 * The plan that the campaign runs: a wide plan that mostly uses the default protocol, with scenes
 * that load the tree of a map, keep a partition open, or close all seeds. It draws from a random stream of its own,
 * so the wide plan of a seed that once failed stays the same.
 * @module
 */
import { Sfc32 } from "../../../../hearsay/src/core/kernel/index.ts";
import { drawLine } from "../line-transfer.ts";
import { protocolOf } from "./plan.ts";
import type { GossipPlan, GossipStep, PlannedLine, StepKind } from "./plan.ts";
import { planWideGossip } from "./wide-plan.ts";

/** In this random stream, the seeds that once failed without slow lines draw none. */
const LINE_STREAM = 1059;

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
  return withSlowLines({ ...plan, steps }, new Sfc32(seed, LINE_STREAM));
}

/** In a quarter of the plans, bulk data crosses a slow line, and a later step slows another node. */
function withSlowLines(plan: GossipPlan, rng: Sfc32): GossipPlan {
  if (rng.below(4) > 0) return plan;
  const line = drawLine(rng);
  const transfers = transfersOf(plan);
  const transfer = transfers[rng.below(transfers.length)] as PlannedLine["transfer"];
  const at = rng.below(plan.steps.length);
  const step: GossipStep = { ...(plan.steps[at] as GossipStep), kind: "slow link" };
  return { ...plan, line: { ...line, transfer }, steps: plan.steps.toSpliced(at, 0, step) };
}

function transfersOf({ options, usesMaps, size, pastRuns }: GossipPlan): PlannedLine["transfer"][] {
  // Rumors repeat messages by design. Copying bulk data to many runs costs as much as many seeds.
  if (options.protocol !== "plumtree" || size + pastRuns > 20) return ["none"];
  // A log that is shorter than the data may lose messages, so the transfer would have no end.
  const { maxCount, maxBytes } = options.repair ?? {};
  const topic = (maxCount ?? maxBytes) === undefined ? (["topic"] as const) : [];
  if (usesMaps) return ["first copy", "writes", ...topic];
  return topic.length > 0 ? [...topic] : ["none"];
}
