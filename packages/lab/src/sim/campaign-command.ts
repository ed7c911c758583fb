/**
 * The `hearsay sim campaign` command, which runs random fault scenarios for many seeds on worker
 * threads, with all checkers enabled.
 * @module
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { HearsayError } from "hearsay/kernel";
import { planOf, planSeed } from "hearsay/internal";
import { withProgress } from "../workers/progress.ts";
import type { Progress } from "../workers/progress.ts";
import { CommandError, EXIT, expected } from "@hearsay/terminal";
import type { Terminal } from "@hearsay/terminal";
import { moduleBeside, runJobs } from "../workers/pool.ts";
import type { Work } from "../workers/pool.ts";
import { campaignReport, campaignText } from "./campaign-report.ts";
import { partsOf } from "./parts-option.ts";
import { jobsOf, printReport } from "./seed-batch.ts";
import runSeed from "./seed-work.ts";
import type { SeedJob, SeedResult } from "./seed-work.ts";
import { Stopwatch } from "./stopwatch.ts";
import { wireOf } from "./wire-option.ts";

export interface CampaignFlags {
  readonly seeds: number;
  readonly seed: number;
  /** The range of cluster sizes, such as `2..64`. */
  readonly nodes: string;
  readonly workers?: number;
  /** The URL of a queue. If it is set, remote workers run the seeds instead of local threads. */
  readonly queue?: string;
  readonly wire?: string;
  /** The protocols that the nodes run in addition to membership, such as `maps,state`. */
  readonly with?: string;
  readonly shrink: boolean;
  readonly out?: string;
  readonly json?: boolean;
  /** Whether to show progress even if the output is not a terminal. */
  readonly progress?: boolean;
}

const WORK: Work<SeedJob, SeedResult> = {
  module: moduleBeside(import.meta.url, "seed-work"),
  run: runSeed,
};
const LAST_SEED = 0xffff_ffff;

export async function runCampaignCommand(
  flags: CampaignFlags,
  terminal: Terminal,
): Promise<number> {
  const { workers, queue, json, out } = flags;
  const nodes = nodesOf(flags.nodes);
  const jobs = seedJobsOf(flags, nodes);
  // Create the folder first, so that an error is reported at once and not after an overnight
  // campaign.
  if (out !== undefined) inFolder(out, () => mkdirSync(out, { recursive: true }));
  const watch = new Stopwatch();
  const work = async ({ signal, step, expect }: Progress): Promise<(SeedResult | undefined)[]> => {
    expect(jobs.length);
    if (queue === undefined)
      return runJobs(WORK, jobs, { workers, signal, costOf, onResult: step });
    const { runOnQueue } = await import("./seed-queue.ts");
    const troubles = new Set<string>();
    const onTrouble = (message: string): void => {
      if (!troubles.has(message)) terminal.stderr.write(`hearsay: --queue: ${message}; retrying\n`);
      troubles.add(message);
    };
    return runOnQueue(queue, jobs, { signal, onResult: step, onTrouble });
  };
  const results = await withProgress(terminal, "seeds", work, flags.progress);
  const report = campaignReport(results, watch.read(queue === undefined));
  const status = printReport(report, () => campaignText(report, nodes, flags.with), json, terminal);
  if (out !== undefined) writeScenarios(out, report.failures);
  return status;
}

export interface WorkerFlags {
  readonly queue: string;
  readonly workers?: number;
}

/**
 * The `hearsay sim worker` command, which runs seeds for campaigns that other machines have queued.
 */
export async function runWorkerCommand(flags: WorkerFlags, terminal: Terminal): Promise<number> {
  const { queue, workers = availableParallelism() } = flags;
  const { queueHostOf, workOnQueue } = await import("./seed-queue.ts");
  const place = queueHostOf(queue);
  const controller = new AbortController();
  const stop = (): void => controller.abort();
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, stop);
  terminal.stderr.write(`hearsay: running seeds from ${place} on ${workers} threads\n`);
  await workOnQueue(queue, workers, controller.signal);
  return EXIT.ok;
}

function seedJobsOf(flags: CampaignFlags, nodes: readonly [number, number]): SeedJob[] {
  const { seeds, seed, shrink: shrinks } = flags;
  if (seed + seeds - 1 > LAST_SEED) throw expected("--seed", `at most ${LAST_SEED}`, seed);
  const [wire, parts] = [wireOf(flags.wire), partsOf(flags.with)];
  return jobsOf(flags, { nodes, wire, parts, shrinks });
}

/**
 * The estimated extra running time of a seed with each part, relative to membership alone. It is
 * used only to order the jobs.
 */
const LOADS: Readonly<Record<string, number>> = { state: 6, aggregates: 3, maps: 2, topics: 1 };

/**
 * Estimates the cost of a seed. The cost grows with the number of nodes and parts, and doubles if
 * packets are encoded as bytes.
 */
function costOf({ seed, nodes, wire, parts }: SeedJob): number {
  const plan = planSeed(seed, { nodes, ...(wire !== undefined && { wire }), ...parts });
  const load = plan.carried.reduce((sum, part) => sum + (LOADS[part] ?? 0), 1);
  return plan.nodes * load * (plan.wire === "objects" ? 1 : 2);
}

/** @throws UsageError */
export function nodesOf(text: string): readonly [least: number, most: number] {
  const [, min, max = min] = /^(\d+)(?:\.\.(\d+))?$/u.exec(text) ?? [];
  const nodes = [Number(min), Number(max)] as const;
  try {
    planOf(1, { nodes });
  } catch (error) {
    if (!(error instanceof HearsayError)) throw error;
    throw expected("--nodes", `${error.expected}, such as 2..64`, text);
  }
  return nodes;
}

/** Writes each failure as a file for `hearsay sim run`. */
export function writeScenarios(folder: string, failures: readonly SeedResult[]): void {
  inFolder(folder, () => {
    mkdirSync(folder, { recursive: true });
    for (const { seed, scenario, shrunk, violation } of failures) {
      const head = `# Seed ${seed}, ${violation?.checker}: ${violation?.node} ${violation?.message}\n`;
      writeFileSync(join(folder, `seed-${seed}.scenario`), head + (shrunk ?? scenario));
    }
  });
}

function inFolder(folder: string, act: () => void): void {
  try {
    act();
  } catch (error) {
    throw new CommandError(`--out: cannot write to ${folder}: ${(error as Error).message}`);
  }
}
