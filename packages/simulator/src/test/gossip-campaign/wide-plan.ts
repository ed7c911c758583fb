/**
 * Adds to a basic plan what a real deployment has: other ways to find peers, addresses that stop
 * answering, large clusters, and scenes such as a rollout. It draws from a random stream of its
 * own, so the basic plan of a seed that once failed stays the same.
 * @module
 */
import { Sfc32 } from "../../../../hearsay/src/core/kernel/index.ts";
import { CLOCK_SCENES, planGossip, protocolOf, SCENES } from "./plan.ts";
import type { GossipPlan, GossipStep, Protocol } from "./plan.ts";

/** In this random stream, the seeds that once failed without wrong clocks draw none. */
const CLOCK_STREAM = 666;

export function planWideGossip(seed: number, protocol: Protocol = protocolOf(seed)): GossipPlan {
  const plan = planDeployment(seed, protocol);
  const rng = new Sfc32(seed, CLOCK_STREAM);
  if (rng.below(3) > 0) return plan;
  const steps = [...plan.steps];
  for (let scenes = 1 + rng.below(3); scenes > 0; scenes--) {
    const kind = CLOCK_SCENES[rng.below(CLOCK_SCENES.length)] as GossipStep["kind"];
    const at = rng.below(steps.length);
    steps.splice(at, 0, { ...(steps[at] as GossipStep), kind, afterMs: 3000 });
  }
  // In a smaller cluster, a node's neighbours are all other nodes.
  const size = rng.below(2) === 0 ? Math.max(8, plan.size) : plan.size;
  return { ...plan, size, steps, usesMaps: true, hasWrongClocks: true };
}

function planDeployment(seed: number, protocol: Protocol): GossipPlan {
  const basic = planGossip(seed, "createGossip", protocol);
  const rng = new Sfc32(seed, 99);
  const pick = <const T>(items: readonly T[]): T => items[rng.below(items.length)] as T;
  const oneIn = (n: number): boolean => rng.below(n) === 0;
  // Large clusters are expensive, so their share does not grow with the share of Plumtree.
  const isLarge = oneIn(5) && protocolOf(seed) === "plumtree";
  const size = isLarge ? 20 + rng.below(21) : basic.size;
  const source = pick(["one seed", "two seeds", "many seeds", "discovery", "discovery"]);
  const hasList = source === "many seeds" || source === "discovery";
  const steps = basic.steps.slice(0, isLarge ? 8 : 16);
  for (let scenes = pick([0, 1, 1, 2]); scenes > 0; scenes--) {
    const scene: GossipStep = { ...pick(steps), kind: pick(SCENES), afterMs: pick([300, 20_000]) };
    steps.splice(rng.below(steps.length + 1), 0, scene);
  }
  return {
    ...basic,
    size,
    steps,
    usesMaps: basic.usesMaps || oneIn(3),
    // Aggregates and past runs would make a large cluster cost as much as twenty other seeds.
    ...(isLarge && { zones: basic.zones ?? ["a", "b", "c"], usesAggregates: false, pastRuns: 0 }),
    isNamed: oneIn(2),
    usesCopies: oneIn(2),
    seedCount: { "one seed": 1, "two seeds": 2, "many seeds": size, discovery: Infinity }[source],
    discovery:
      source === "discovery"
        ? { pageSize: pick([2, 16, 50]), lagMs: pick([0, 3000, 30_000]) }
        : undefined,
    staleEntries: hasList ? pick([0, 0, 0, 3, 24]) : 0,
    formerAddresses: pick(["refusing", "refusing", "silent", "unreachable"]),
    hasOneWayPartitions: oneIn(3),
    splitStartMs: oneIn(isLarge ? 2 : 12) ? pick([20_000, isLarge ? 180_000 : 60_000]) : 0,
  };
}
