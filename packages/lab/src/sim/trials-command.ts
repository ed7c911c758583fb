/**
 * `hearsay sim trials`: runs a program under random faults, seed after seed, over threads.
 * @module
 */
import { HearsayError } from "hearsay/kernel";
import { planTrial } from "hearsay/sim";
import { EXIT, expected } from "@hearsay/terminal";
import type { Terminal } from "@hearsay/terminal";
import { columns } from "@hearsay/terminal/tables";
import { moduleBeside, runJobs } from "../workers/pool.ts";
import type { Work } from "../workers/pool.ts";
import { withProgress } from "../workers/progress.ts";
import { nodesOf } from "./campaign-command.ts";
import runTrialJob from "./trial-work.ts";
import type { TrialJob, TrialResult } from "./trial-work.ts";

export interface TrialsFlags {
  readonly seeds: number;
  readonly seed: number;
  /** `2..5` */
  readonly nodes: string;
  /** Names, separated by commas. */
  readonly faults?: string;
  readonly workers?: number;
  readonly json?: boolean;
}

const WORK: Work<TrialJob, TrialResult> = {
  module: moduleBeside(import.meta.url, "trial-work"),
  run: runTrialJob,
};
const MS_PER_HOUR = 3_600_000;

export async function runTrialsCommand(
  file: string | undefined,
  flags: TrialsFlags,
  terminal: Terminal,
): Promise<number> {
  const nodes = nodesOf(flags.nodes);
  const faults = flags.faults?.split(",");
  checkFaults(faults);
  const jobs = Array.from({ length: flags.seeds }, (_, i): TrialJob => {
    return { seed: flags.seed + i, nodes, file, faults };
  });
  const { workers } = flags;
  const results = await withProgress(terminal, "trials", ({ signal, step, expect }) => {
    expect(jobs.length);
    return runJobs(WORK, jobs, { workers, signal, onResult: step });
  });
  const done = results.filter((result) => result !== undefined);
  const report = reportOf(done, results.length - done.length);
  const text = flags.json === true ? JSON.stringify(report, undefined, 2) : textOf(report);
  terminal.stdout.write(`${text}\n`);
  if (report.missing > 0) return EXIT.interrupted;
  return report.failures.length > 0 ? EXIT.failed : EXIT.ok;
}

interface TrialsReport {
  readonly trials: number;
  /** Trials that were not run because of Ctrl-C. */
  readonly missing: number;
  readonly virtualHours: number;
  readonly faults: Readonly<Record<string, number>>;
  readonly failures: readonly TrialResult[];
}

function reportOf(results: readonly TrialResult[], missing: number): TrialsReport {
  const faults: Record<string, number> = {};
  for (const result of results) {
    for (const [name, count] of Object.entries(result.faults)) {
      faults[name] = (faults[name] ?? 0) + count;
    }
  }
  const virtualMs = results.reduce((sum, result) => sum + result.virtualMs, 0);
  const failures = results.filter(({ failure }) => failure !== undefined);
  return {
    trials: results.length,
    missing,
    virtualHours: virtualMs / MS_PER_HOUR,
    faults,
    failures,
  };
}

function textOf({ trials, missing, virtualHours, faults, failures }: TrialsReport): string {
  const struck = Object.entries(faults).map(([name, count]) => `${name} ${count}`);
  const figures = [
    ["trials", missing === 0 ? `${trials}` : `${trials} of ${trials + missing}, stopped`],
    ["virtual time", `${virtualHours.toFixed(1)} h`],
    ["commands", struck.join("  ")],
    ["failures", `${failures.length}`],
  ];
  const words = failures.map(({ failure }) => `\n${failure?.message}`);
  return [columns(["TRIALS", ""], figures), ...words].join("\n");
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
