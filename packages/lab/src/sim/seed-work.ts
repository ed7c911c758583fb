/**
 * Runs one seed of a campaign in a thread. Input and result are plain data.
 * @module
 */
import type { Instant } from "hearsay/kernel";
import { planSeed, runCampaignSeed } from "hearsay/internal";
import type { CampaignOptions, SeedReport, StoryWire } from "hearsay/internal";
import type { Parts } from "./parts-option.ts";

export interface SeedJob {
  readonly seed: number;
  readonly nodes: readonly [least: number, most: number];
  readonly wire?: StoryWire | undefined;
  /**
   * The components that nodes run in addition to membership. The seed determines the components
   * that are not specified.
   */
  readonly parts?: Partial<Parts>;
  /** Whether a failing scenario is shrunk. */
  readonly shrinks: boolean;
}

export type SeedResult = SeedReport;

/** One attempt with 64 nodes takes about a second, so shrinking takes minutes at most. */
const MAX_TRIES = 150;

/** Reported in place of a checker's name if the run itself threw an error. */
const BROKEN = "run";

export default function runSeed(job: SeedJob): SeedResult {
  return attempt(job, runCampaignSeed);
}

/** Runs the seed of a job. An error counts as a failure of this seed. */
export function attempt(
  { seed, nodes, wire, parts, shrinks }: SeedJob,
  run: typeof runCampaignSeed,
): SeedResult {
  const options = { nodes, ...(wire !== undefined && { wire }), ...parts };
  try {
    return run(seed, { ...options, maxTries: shrinks ? MAX_TRIES : 0 });
  } catch (error) {
    return brokenSeed(seed, options, error as Error);
  }
}

/** A failed assertion, or a plan that cannot be executed, fails only this seed. */
function brokenSeed(seed: number, options: CampaignOptions, error: Error): SeedResult {
  const { text, nodes, faults, wire } = planSeed(seed, options);
  const violation = { checker: BROKEN, at: 0 as Instant, node: "somebody", message: error.message };
  const nothing = { steps: 0, virtualMs: 0, fired: {}, looks: {} };
  return { ...nothing, seed, nodes, faults, wire, scenario: text, violation };
}
