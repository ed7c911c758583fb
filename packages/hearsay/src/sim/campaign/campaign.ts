/**
 * One seed of a campaign: planned, run under all checkers, and summed up in a report.
 * @module
 */
import { planOf } from "./plan.ts";
import type { Plan, PlanOptions } from "./plan.ts";
import type { StoryWire } from "../scenario/scenario-runner.ts";
import { checkStory } from "./story.ts";
import type { StoryReport } from "./story.ts";

export interface CampaignOptions extends Pick<
  PlanOptions,
  "nodes" | "topics" | "maps" | "state" | "detector" | "aggregates"
> {
  /** How packets travel. @default "objects"; "bytes" for one seed in eight, "sealed" for another */
  readonly wire?: StoryWire;
}

/** What one seed of a campaign has found. */
export interface SeedReport extends StoryReport {
  readonly seed: number;
  readonly nodes: number;
  /** Classes of faults that happened. */
  readonly faults: readonly string[];
  readonly wire: StoryWire;
  /** The scenario. Running it again gives the same result. */
  readonly scenario: string;
}

/** One seed in so many encodes its packets as bytes. */
const BYTES_EVERY = 8;

/** A plan, and how its packets travel. */
export interface SeedPlan extends Plan {
  readonly wire: StoryWire;
}

/** @throws HearsayError `ERR_OPTION` */
export function planSeed(seed: number, { nodes, wire, ...parts }: CampaignOptions = {}): SeedPlan {
  const sealed = wire === undefined ? undefined : wire === "sealed";
  const plan = planOf(seed, { ...(nodes !== undefined && { nodes }), sealed, ...parts });
  const otherwise = seed % BYTES_EVERY === 0 ? "bytes" : "objects";
  return { ...plan, wire: plan.isSealed ? "sealed" : (wire ?? otherwise) };
}

/**
 * Plans and runs one seed. The same seed and options give the same report, in every engine.
 * @throws HearsayError `ERR_OPTION`
 */
export function runCampaignSeed(seed: number, options: CampaignOptions = {}): SeedReport {
  const { text, nodes, faults, wire } = planSeed(seed, options);
  return { ...checkStory(text, { wire }), seed, nodes, faults, wire, scenario: text };
}
