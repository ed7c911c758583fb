/**
 * Histories that vary how the program uses its node: without a policy, with `node.join()`, or with
 * rings that are opened late.
 * @see docs/campaigns.md#usages
 * @module
 */
import { Sfc32 } from "../../../../hearsay/src/core/kernel/index.ts";
import { pickOne } from "../../campaign/planning.ts";
import { latePlanOf } from "./late-plan.ts";
import { planOf } from "./plan.ts";
import { setupOf, startSetupOf } from "./setup.ts";
import type { Setup } from "./setup.ts";
import { startPlanOf } from "./start-plan.ts";

/** Consecutive seeds take these in turn. The length shares no factor with the cycles of `planOf`. */
export const USAGES = [
  "defaultFaults",
  "defaultStarts",
  "join",
  "partition",
  "removal",
  "restart",
  "defaultFaults",
] as const;

const STREAM = 30;
/** Without a policy, updates of maps are not linearizable. */
const DEFAULT = { policy: "default", least: 1, hasMap: false } as const;

export function usageOf(seed: number): (typeof USAGES)[number] {
  return USAGES[seed % USAGES.length] as (typeof USAGES)[number];
}

export function usageSetupOf(seed: number, range: readonly [number, number]): Setup {
  const usage = usageOf(seed);
  if (usage === "defaultFaults") return { ...setupOf(seed, range), ...DEFAULT };
  if (usage === "defaultStarts") return { ...startSetupOf(seed, range), ...DEFAULT };

  const rng = new Sfc32(seed, STREAM);
  const { start: _, ...base } = startSetupOf(seed, range);
  const isDefault = rng.below(4) < (usage === "partition" ? 2 : 1);
  const setup: Setup = { ...base, policy: "majority", ...(isDefault && DEFAULT) };
  if (usage === "join") {
    const by = pickOne(["join", "joinSeed"] as const, rng);
    return { ...setup, start: { by, count: 1, retired: 0 } };
  }
  // With fewer seeds, a minority can have them all.
  const fewest = setup.policy === "default" && usage === "partition" ? 1 : 2;
  const start = { by: "seeds", count: fewest + rng.below(2), retired: 0 } as const;
  const hasList = rng.below(4) === 0;
  if (usage === "restart" && rng.below(3) === 0) {
    return { ...setup, late: "rollout", hasList: rng.below(2) === 0, hasMap: false };
  }
  return {
    ...setup,
    // A smaller cluster has hardly a partition in which both sides could count a quorum.
    nodes: Math.min(range[1], setup.nodes + 1),
    late: usage,
    ...(hasList ? { hasList } : { start }),
    ...(usage === "restart" && { policy: "majority", hasDisks: true, hasMap: true }),
  };
}

export function usagePlanOf(setup: Setup): string {
  if (setup.late !== undefined) return latePlanOf(setup);
  return setup.start === undefined ? planOf(setup) : startPlanOf(setup);
}
