/**
 * Plans one seed of a campaign, runs it with all checkers, and summarizes the result in a report.
 * @module
 */
import { optionNames, pickOptions } from "../option-tables.ts";
import { PLAN_OPTIONS, planOf } from "./plan.ts";
import type { Plan, PlanOptions } from "./plan.ts";
import type { StoryWire } from "../scenario/scenario-runner.ts";
import { runSeeds } from "./runner.ts";
import type { CampaignSubject } from "./runner.ts";
import { runSync } from "./steps.ts";
import { checkStory } from "./story.ts";
import type { StoryReport } from "./story.ts";

export interface CampaignOptions extends Pick<
  PlanOptions,
  "nodes" | "topics" | "maps" | "state" | "detector" | "aggregates"
> {
  /**
   * How packets are transported.
   * @default "objects", except that one seed in eight uses "bytes" and another uses "sealed"
   */
  readonly wire?: StoryWire;
  /** The maximum number of runs that search for a smaller scenario after a violation. @default 0 */
  readonly maxTries?: number;
}

const CAMPAIGN_OPTIONS = optionNames<CampaignOptions>({
  nodes: "[min, max]",
  wire: "objects, bytes or sealed",
  maxTries: "a whole number",
  topics: "true or false",
  maps: "true or false",
  state: "true or false",
  detector: "true or false",
  aggregates: "true or false",
});

/** The result of one seed of a campaign. */
export interface SeedReport extends StoryReport {
  readonly seed: number;
  readonly nodes: number;
  /** The classes of faults that occurred. */
  readonly faults: readonly string[];
  readonly wire: StoryWire;
  /** The scenario. Running it again gives the same result. */
  readonly scenario: string;
  /**
   * The smallest scenario found in which the same checker reports a violation. Set only with
   * `maxTries`.
   */
  readonly shrunk?: string;
}

/** One in this many seeds encodes its packets as bytes, which is about twice as slow. */
const BYTES_EVERY = 8;

/** A plan, together with the way its packets are transported. */
export interface SeedPlan extends Plan {
  readonly wire: StoryWire;
}

/** @throws HearsayError `ERR_OPTION` */
export function planSeed(seed: number, options: CampaignOptions = {}): SeedPlan {
  CAMPAIGN_OPTIONS.resolve(options);
  const { wire } = options;
  const sealed = wire === undefined ? undefined : wire === "sealed";
  const plan = planOf(seed, { ...pickOptions(PLAN_OPTIONS, options), sealed });
  const otherwise = seed % BYTES_EVERY === 0 ? "bytes" : "objects";
  return { ...plan, wire: plan.isSealed ? "sealed" : (wire ?? otherwise) };
}

/**
 * Plans and runs one seed. The same seed and options give the same report in every JavaScript
 * engine.
 * @throws HearsayError `ERR_OPTION`
 */
export function runCampaignSeed(seed: number, options: CampaignOptions = {}): SeedReport {
  const { text, nodes, faults, wire } = planSeed(seed, options);
  const { maxTries = 0 } = options;
  const subject: CampaignSubject<StoryReport> = {
    plan: () => text,
    run: (plan) => checkStory(plan, { wire }),
    failureOf: ({ violation }) => violation?.checker,
  };
  const { report, smallest } = runSync(runSeeds(subject, { firstSeed: seed, seeds: 1, maxTries }));
  const shrunk = maxTries > 0 && smallest !== undefined && { shrunk: smallest.plan };
  return { ...report, seed, nodes, faults, wire, scenario: text, ...shrunk };
}
