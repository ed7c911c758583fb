/**
 * Distributes jobs over worker threads.
 *
 *     jobs ──▶ thread 1  job ─▶ result ┐
 *              thread 2  job ─▶ result ├──▶ onResult, as they come; at the end all, in the order of the jobs
 *              …                       ┘
 *
 * A job and its result are plain data. Each job is a pure function, so the results do not depend on
 * the number of threads. Threads need compiled modules: from TypeScript sources, as in tests, jobs
 * run one after the other in this thread.
 * @module
 */
import { availableParallelism } from "node:os";
import { fileURLToPath } from "node:url";
import { Piscina } from "piscina";
import { hearParts } from "./parts.ts";
import type { PartListener, PartMessage } from "./parts.ts";

/** The function that runs a job. */
export interface Work<Job, Result> {
  /** The URL of a module whose default export is `run`. */
  readonly module: string;
  readonly run: (job: Job) => Result | Promise<Result>;
}

export interface PoolOptions<Job, Result> {
  /** Number of threads; with 1, jobs run in this one. @default as many as the machine has cores */
  readonly workers?: number | undefined;
  /** After an abort, no further job begins, and the running ones are given up. */
  readonly signal?: AbortSignal | undefined;
  /**
   * The cost of a job, in any unit. Of the last 256 jobs, expensive ones begin first, so that no
   * thread is left alone with a long one at the end. @default all the same
   */
  readonly costOf?: ((job: Job) => number) | undefined;
  readonly onResult?: ((result: Result, job: Job, index: number) => void) | undefined;
  /** The parts of running jobs that are done have changed by this. */
  readonly onPart?: PartListener | undefined;
}

/**
 * The URL of the module that threads load: `name`, in the folder of the module that asks. In the published package all
 * modules are files of one folder, and each that threads load is an entry of the bundle.
 * @param url the `import.meta.url` of the module that asks
 */
export function moduleBeside(url: string, name: string): string {
  return new URL(`./${name}${url.endsWith(".ts") ? ".ts" : ".js"}`, url).href;
}

/**
 * Number of last jobs that are sorted. Sorting all would take too long. Only the last jobs can
 * leave threads idle.
 */
const SORTED_JOBS = 256;

/**
 * Runs all jobs.
 * @returns the results in the order of the jobs; `undefined` for those that an abort has left out
 * @throws the error of the first job that fails
 */
export async function runJobs<Job, Result>(
  work: Work<Job, Result>,
  jobs: readonly Job[],
  options: PoolOptions<Job, Result> = {},
): Promise<(Result | undefined)[]> {
  const { workers = availableParallelism(), signal, costOf, onResult, onPart } = options;
  const results: (Result | undefined)[] = jobs.map(() => undefined);
  const done = (result: Result, index: number): void => {
    results[index] = result;
    onResult?.(result, jobs[index] as Job, index);
  };
  const threads = work.module.endsWith(".ts") ? 1 : Math.min(workers, jobs.length);
  if (threads > 1) {
    const order = orderOf(jobs, costOf);
    await runOnThreads(work, jobs, { order, threads, signal, done, onPart });
    return results;
  }
  hearParts(onPart);
  try {
    await runHere(work, jobs, signal, done);
  } finally {
    hearParts(undefined);
  }
  return results;
}

async function runHere<Job, Result>(
  work: Work<Job, Result>,
  jobs: readonly Job[],
  signal: AbortSignal | undefined,
  done: (result: Result, index: number) => void,
): Promise<void> {
  for (const [index, job] of jobs.entries()) {
    if (signal?.aborted === true) return;
    done(await work.run(job), index);
    // Lets signals and output be handled.
    await new Promise((resolve) => setImmediate(resolve));
  }
}

/** Indices of the jobs, in the order in which they begin. */
export function orderOf<Job>(
  jobs: readonly Job[],
  costOf: ((job: Job) => number) | undefined,
): number[] {
  const order = jobs.map((_, index) => index);
  if (costOf === undefined) return order;
  const first = Math.max(0, jobs.length - SORTED_JOBS);
  const last = order.slice(first).map((index) => ({ index, cost: costOf(jobs[index] as Job) }));
  last.sort((a, b) => b.cost - a.cost || a.index - b.index);
  return [...order.slice(0, first), ...last.map(({ index }) => index)];
}

interface ThreadOptions<Result> {
  readonly order: readonly number[];
  readonly threads: number;
  readonly signal: AbortSignal | undefined;
  readonly done: (result: Result, index: number) => void;
  readonly onPart: PartListener | undefined;
}

const NO_WORK = { filename: "node:os", name: "platform" } as const;

async function runOnThreads<Job, Result>(
  work: Work<Job, Result>,
  jobs: readonly Job[],
  { order, threads, signal, done, onPart }: ThreadOptions<Result>,
): Promise<void> {
  const pool = new Piscina<Job, Result>({
    filename: fileURLToPath(work.module),
    minThreads: threads,
    maxThreads: threads,
  });
  pool.on("message", ({ part, simulated }: PartMessage) => onPart?.(part, simulated));
  let next = 0;
  const isAborted = (): boolean => signal?.aborted === true;
  // One loop for each thread, so that no more jobs are sent than run. An abort then has little to
  // take back.
  const feedThread = async (): Promise<void> => {
    while (next < jobs.length && !isAborted()) {
      const index = order[next++] as number;
      try {
        done(await pool.run(jobs[index] as Job), index);
      } catch (error) {
        if (!isAborted()) throw error;
      }
    }
  };
  let destroyed: Promise<void> | undefined;
  const abort = (): void => void (destroyed = pool.destroy());
  try {
    // Node.js 20 aborts the process if a thread is ended while it starts. So each first answers a call that does nothing.
    const start = (): Promise<Result> => pool.run(undefined as Job, NO_WORK);
    await Promise.all(Array.from({ length: threads }, start));
    signal?.addEventListener("abort", abort);
    await Promise.all(Array.from({ length: threads }, feedThread));
  } finally {
    signal?.removeEventListener("abort", abort);
    await (destroyed ?? pool.destroy());
  }
}
