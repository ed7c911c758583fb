/**
 * Runs one trial of a program in a thread. Input and result are plain data.
 * @module
 */
import { HearsayError } from "hearsay/kernel";
import { runCampaign, TrialError } from "hearsay/sim";
import type { ClusterTimeline, TimelineFilter, Trial } from "hearsay/sim";
import { defaultFunctionOf } from "../files/default-export.ts";
import { sharedState } from "./shared-state.ts";

export interface TrialJob {
  readonly seed: number;
  readonly nodes: readonly [least: number, most: number];
  /**
   * A module whose default export creates the trial for a seed.
   * @default the trial of hearsay's own shared state
   */
  readonly file?: string | undefined;
  readonly faults?: readonly string[] | undefined;
  /** Selects the entries of a failure's timeline. @default no timeline */
  readonly timeline?: readonly TimelineFilter[] | undefined;
}

export interface TrialResult {
  readonly seed: number;
  readonly virtualMs: number;
  /** How often each fault command was executed. */
  readonly faults: Readonly<Record<string, number>>;
  /** The error, and the smallest set of faults that was found to cause it. */
  readonly failure?: {
    readonly message: string;
    readonly faults: string;
    readonly node?: string | undefined;
    readonly timeline?: string | undefined;
  };
}

export default async function runTrialJob(job: TrialJob): Promise<TrialResult> {
  const { seed, nodes, file, faults } = job;
  const make =
    file === undefined
      ? sharedState
      : await defaultFunctionOf<(seed: number) => Trial>(file, "a trial");
  try {
    const options = { seeds: 1, firstSeed: seed, nodes, ...(faults && { faults }) };
    const report = await runCampaign(make, options);
    return { seed, virtualMs: report.virtualMs, faults: report.faults };
  } catch (error) {
    if (!(error instanceof TrialError)) throw error;
    const { message, faults: fewest, node, report } = error;
    const [filter, ...others] = job.timeline ?? [];
    const timeline = filter && textOf(error.timeline, filter, others);
    const failure = { message, faults: fewest, node, timeline };
    return { seed, virtualMs: report.virtualMs, faults: {}, failure };
  }
}

/** A filter may name a node that only other trials have, which must not hide the failure. */
function textOf(
  timeline: ClusterTimeline,
  filter: TimelineFilter,
  others: TimelineFilter[],
): string {
  try {
    return String(timeline.filter(filter, ...others));
  } catch (error) {
    if (!(error instanceof HearsayError)) throw error;
    return `--timeline: ${error.message}\n`;
  }
}
