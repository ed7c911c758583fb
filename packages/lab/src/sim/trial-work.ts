/**
 * Runs one trial of a program in a thread. Input and result are plain data.
 * @module
 */
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { CommandError } from "@hearsay/terminal";
import { runCampaign, TrialError } from "hearsay/sim";
import type { Trial } from "hearsay/sim";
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
}

export interface TrialResult {
  readonly seed: number;
  readonly virtualMs: number;
  /** How often each fault command was executed. */
  readonly faults: Readonly<Record<string, number>>;
  /** The error, and the smallest set of faults that was found to cause it. */
  readonly failure?: { readonly message: string; readonly faults: string };
}

export default async function runTrialJob(job: TrialJob): Promise<TrialResult> {
  const { seed, nodes, file, faults } = job;
  const make = file === undefined ? sharedState : await trialOf(file);
  try {
    const options = { seeds: 1, firstSeed: seed, nodes, ...(faults && { faults }) };
    const report = await runCampaign(make, options);
    return { seed, virtualMs: report.virtualMs, faults: report.faults };
  } catch (error) {
    if (!(error instanceof TrialError)) throw error;
    const { message, faults: fewest, report } = error;
    return { seed, virtualMs: report.virtualMs, faults: {}, failure: { message, faults: fewest } };
  }
}

/** @throws CommandError */
async function trialOf(file: string): Promise<(seed: number) => Trial> {
  const url = pathToFileURL(resolve(file)).href;
  const module = (await import(url).catch((error: Error) => {
    throw new CommandError(`${file} cannot be loaded: ${error.message}`);
  })) as { readonly default?: unknown };
  if (typeof module.default === "function") return module.default as (seed: number) => Trial;
  throw new CommandError(`${file}: expected a default export, a function that returns a trial`);
}
