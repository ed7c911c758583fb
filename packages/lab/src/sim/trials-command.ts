/**
 * `hearsay sim trials`: runs a program under random faults, once per seed, on several threads.
 * @module
 */
import { HearsayError } from "hearsay/kernel";
import { planTrial } from "hearsay/sim";
import { expected } from "@hearsay/terminal";
import type { Terminal } from "@hearsay/terminal";
import { columns } from "@hearsay/terminal/tables";
import { sum } from "../figures/statistics.ts";
import { moduleBeside, runJobs } from "../workers/pool.ts";
import type { Work } from "../workers/pool.ts";
import { withProgress } from "../workers/progress.ts";
import { nodesOf } from "./campaign-command.ts";
import { countersText, doneText, jobsOf, MS_PER_HOUR, printReport, total } from "./seed-batch.ts";
import { timelineFilterOf } from "./timeline-flag.ts";
import runTrialJob from "./trial-work.ts";
import type { TrialJob, TrialResult } from "./trial-work.ts";

export interface TrialsFlags {
  readonly seeds: number;
  readonly seed: number;
  /** The range of cluster sizes, such as `2..5`. */
  readonly nodes: string;
  /** The names of the faults to inject, separated by commas. */
  readonly faults?: string;
  /** Filters of the timeline of each failure. */
  readonly timeline?: readonly string[];
  readonly workers?: number;
  readonly json?: boolean;
}

const WORK: Work<TrialJob, TrialResult> = {
  module: moduleBeside(import.meta.url, "trial-work"),
  run: runTrialJob,
};

export async function runTrialsCommand(
  file: string | undefined,
  flags: TrialsFlags,
  terminal: Terminal,
): Promise<number> {
  const nodes = nodesOf(flags.nodes);
  const faults = flags.faults?.split(",");
  checkFaults(faults);
  const timeline = flags.timeline?.map(timelineFilterOf);
  const jobs: TrialJob[] = jobsOf(flags, { nodes, file, faults, timeline });
  const { workers } = flags;
  const results = await withProgress(terminal, "trials", ({ signal, step, expect }) => {
    expect(jobs.length);
    return runJobs(WORK, jobs, { workers, signal, onResult: step });
  });
  const done = results.filter((result) => result !== undefined);
  const report = reportOf(done, results.length - done.length);
  return printReport(report, () => textOf(report), flags.json, terminal);
}

interface TrialsReport {
  readonly trials: number;
  /** The number of trials that were not run because of Ctrl-C. */
  readonly missing: number;
  readonly virtualHours: number;
  readonly faults: Readonly<Record<string, number>>;
  readonly failures: readonly TrialResult[];
}

function reportOf(results: readonly TrialResult[], missing: number): TrialsReport {
  return {
    trials: results.length,
    missing,
    virtualHours: sum(results.map(({ virtualMs }) => virtualMs)) / MS_PER_HOUR,
    faults: total(results.map(({ faults }) => faults)),
    failures: results.filter(({ failure }) => failure !== undefined),
  };
}

function textOf({ trials, missing, virtualHours, faults, failures }: TrialsReport): string {
  const figures = [
    ["trials", doneText(trials, missing)],
    ["virtual time", `${virtualHours.toFixed(1)} h`],
    ["commands", countersText(faults)],
    ["failures", `${failures.length}`],
  ];
  const failureLines = failures.map(({ seed, failure }) => {
    const hint = `To see why, add --seed ${seed} --seeds 1 --timeline all`;
    return `\n${failure?.message}\n${failure?.timeline?.trimEnd() ?? hint}`;
  });
  return [columns(["TRIALS", ""], figures), ...failureLines].join("\n");
}

/** @throws UsageError */
function checkFaults(faults: readonly string[] | undefined): void {
  try {
    planTrial(1, faults === undefined ? {} : { faults });
  } catch (error) {
    if (!(error instanceof HearsayError)) throw error;
    throw expected("--faults", `${error.expected}`, error.received);
  }
}
