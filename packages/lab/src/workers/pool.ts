/**
 * Distributes jobs over worker threads.
 *
 *     jobs ──▶ thread 1  job ─▶ result ┐
 *              thread 2  job ─▶ result ├──▶ onResult, as each result arrives;
 *              …                       ┘    finally all results, in the order of the jobs
 *
 * A job and its result are plain data. Each job is a pure function, so the results do not depend on
 * the number of threads. Threads need compiled modules, so when the code runs from TypeScript
 * sources, as in tests, the jobs run sequentially in the calling thread.
 * @module
 */
import { availableParallelism } from "node:os";
import { fileURLToPath } from "node:url";
import { Piscina } from "piscina";
import { receiveParts } from "./parts.ts";
import type { PartListener, PartMessage } from "./parts.ts";

/** The function that runs a job. */
export interface Work<Job, Result> {
  /** The URL of a module whose default export is `run`. */
  readonly module: string;
  readonly run: (job: Job) => Result | Promise<Result>;
}

export interface PoolOptions<Job, Result> {
  /** The number of threads. With 1, jobs run in the calling thread. @default the number of cores */
  readonly workers?: number | undefined;
  /** After an abort, no further job starts, and running jobs are abandoned. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Returns the cost of a job, in any unit. Among the last 256 jobs, expensive jobs start first, so
   * that the other threads are not idle while one thread finishes a long job.
   * @default equal costs
   */
  readonly costOf?: ((job: Job) => number) | undefined;
  readonly onResult?: ((result: Result, job: Job, index: number) => void) | undefined;
  /** Called with each change in the completed fractions of the running jobs. */
  readonly onPart?: PartListener | undefined;
}

/**
 * Returns the URL of a module for threads to load: `name`, in the folder of the calling module. In
 * the published package, all modules are in one folder, and each module that threads load is an
 * entry point of the bundle.
 * @param url the `import.meta.url` of the calling module
 */
export function moduleBeside(url: string, name: string): string {
  return new URL(`./${name}${url.endsWith(".ts") ? ".ts" : ".js"}`, url).href;
}

/**
 * The number of jobs at the end of the list that are sorted by cost. Sorting all jobs would take
 * too long, and only the last jobs can leave threads idle.
 */
const SORTED_JOBS = 256;

/**
 * Runs all jobs.
 * @returns the results in the order of the jobs; `undefined` for jobs that were skipped by an abort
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
  receiveParts(onPart);
  try {
    await runHere(work, jobs, signal, done);
  } finally {
    receiveParts(undefined);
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
    // Yield to the event loop, so that signals and output are handled.
    await new Promise((resolve) => setImmediate(resolve));
  }
}

/** Returns the indices of the jobs, in the order in which the jobs start. */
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
  // Each thread is fed by its own loop, so that no jobs queue up in the pool and an abort has
  // little to cancel.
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
    signal?.addEventListener("abort", abort);
    await Promise.all(Array.from({ length: threads }, feedThread));
  } finally {
    signal?.removeEventListener("abort", abort);
    await (destroyed ?? pool.destroy());
  }
}
