/**
 * Runs many trials of a program, and shrinks a failure to the fewest faults that still cause it.
 *
 *     await runCampaign(() => ({ program, check }), { seeds: 200 });
 *
 * @see docs/testing.md
 * @module
 */
import {
  checkInteger,
  describeThrown,
  HearsayError,
} from "../../../hearsay/src/core/kernel/index.ts";
import { optionNames, pickOptions } from "../option-tables.ts";
import type { OptionNames } from "../option-tables.ts";
import type { ClusterTimeline } from "../timeline/cluster-timeline.ts";
import { runSeeds } from "./runner.ts";
import type { CampaignSubject } from "./runner.ts";
import { runAsync } from "./steps.ts";
import type { Tenant } from "../../../hearsay/src/core/kernel/index.ts";
import { planTrial, TRIAL_PLAN_OPTIONS } from "./trial-plan.ts";
import type { TrialPlanOptions } from "./trial-plan.ts";
import { runTrial } from "./trial.ts";
import type { Trial, TrialReport } from "./trial.ts";

/** Options of `runCampaign`. */
export interface ProgramCampaignOptions extends TrialPlanOptions {
  /** The number of trials. Each trial has its own seed and faults. @default 100 */
  readonly seeds?: number;
  /** The first seed. @default 1 */
  readonly firstSeed?: number;
  /**
   * The maximum number of trials that search for a shorter list of faults after a failure. 0
   * disables the search.
   * @default 100
   */
  readonly maxTries?: number;
  /**
   * Returns the list of faults for a seed. Replaces the options `nodes` and `faults`.
   * @default `planTrial`
   */
  readonly plan?: (seed: number) => string;
}

export const PROGRAM_CAMPAIGN_OPTIONS: OptionNames<ProgramCampaignOptions> =
  optionNames<ProgramCampaignOptions>({
    seeds: "a whole number in 1..4294967295",
    firstSeed: "a whole number",
    maxTries: "a whole number",
    plan: "a function",
    nodes: "[min, max]",
    faults: "names of faults",
  });

/** A summary of the trials that a campaign ran. */
export interface ProgramCampaignReport {
  readonly seeds: number;
  readonly virtualMs: number;
  /** How often each command was executed, such as `{ kill: 41, partition: 63 }`. */
  readonly faults: Readonly<Record<string, number>>;
}

/** Thrown when a trial fails. `cause` is the error that the program or the check threw. */
export class TrialError extends HearsayError {
  override readonly name = "TrialError";
  readonly seed: number;
  /**
   * The shortest list of faults found that still fails in the same phase. Pass it to `runTrial` to
   * reproduce the failure.
   */
  readonly faults: string;
  /** The node whose code threw the error. It is `undefined` if `check` or `always` threw it. */
  readonly node: string | undefined;
  /** The run with `faults`, including all messages and events. */
  readonly timeline: ClusterTimeline;
  readonly report: TrialReport;

  constructor(seed: number, faults: string, report: TrialReport) {
    const why = describeThrown(report.error).message;
    const where = report.node === undefined ? "" : `node ${report.node}, `;
    const lines = faults.trim().split("\n");
    const message = `seed ${seed}, ${where}${WHERE[report.phase]}: ${why}\nIts timeline shows why. Run it again with runTrial(trial, faults):\n  ${lines.join("\n  ")}`;
    super("ERR_TRIAL", message, { cause: report.error, isMultiline: true });
    this.seed = seed;
    this.faults = faults;
    this.node = report.node;
    this.timeline = report.timeline;
    this.report = report;
  }
}

const WHERE: Readonly<Record<TrialReport["phase"], string>> = {
  program: "while faults were being injected",
  always: "always() threw",
  reunion: "the nodes did not find each other after the faults",
  check: "after the faults",
};

/**
 * Runs one trial for each seed, with random faults drawn from that seed.
 * @param make returns a new trial, with fresh state, for each seed
 * @throws TrialError for the first trial that fails, with the shortest list of faults found
 */
export async function runCampaign<
  Metadata = unknown,
  const Tenants extends readonly Tenant[] = readonly Tenant[],
>(
  make: (seed: number) => Trial<Metadata, Tenants>,
  options: ProgramCampaignOptions = {},
): Promise<ProgramCampaignReport> {
  PROGRAM_CAMPAIGN_OPTIONS.resolve(options);
  // More seeds find rarer bugs, and more tries find a smaller scenario, but each seed and each try
  // costs a whole run.
  const { seeds = 100, firstSeed = 1, maxTries = 100 } = options;
  checkInteger("seeds", seeds, 1, 0xffff_ffff);
  checkInteger("firstSeed", firstSeed, 0, 0xffff_ffff - seeds);

  const faults: Record<string, number> = {};
  let virtualMs = 0;
  const subject: CampaignSubject<TrialReport> = {
    plan: (seed) =>
      options.plan?.(seed) ?? planTrial(seed, pickOptions(TRIAL_PLAN_OPTIONS, options)),
    run: (plan, seed) => runTrial(trialOf(make, seed), plan),
    failureOf: (report) => ("error" in report ? report.phase : undefined),
    onPassed: (report, plan) => {
      virtualMs += report.virtualMs;
      for (const [verb = ""] of plan.matchAll(/^\w+/gmu)) faults[verb] = (faults[verb] ?? 0) + 1;
    },
  };
  const { seed, smallest } = await runAsync(runSeeds(subject, { firstSeed, seeds, maxTries }));
  if (smallest === undefined) return { seeds, virtualMs, faults };
  // Only the shrunk run is traced. It can pass if the trial depends on more than its seed.
  const traced = await runTrial(trialOf(make, seed), smallest.plan, { trace: true });
  throw new TrialError(seed, smallest.plan, "error" in traced ? traced : smallest.report);
}

/** @throws HearsayError `ERR_HANDLER` */
function trialOf<T>(make: (seed: number) => T, seed: number): T {
  try {
    return make(seed);
  } catch (cause) {
    const message = `seed ${seed}: the function that makes the trial threw: ${describeThrown(cause).message}`;
    throw new HearsayError("ERR_HANDLER", message, { cause });
  }
}
