/**
 * Distributes seeds to workers on any number of machines, through BullMQ on Redis.
 *
 *     campaign ── jobs ──▶ Redis ◀── worker · worker · worker …
 *              ◀─ results ─┘         if a worker dies, another worker repeats its seed
 *
 * A job and its result are plain data, and the result depends only on the job, so a seed can safely
 * run twice. BullMQ is not installed with the agent, and is loaded only when a queue is used.
 * @module
 */
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { connect } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import type { ConnectionOptions } from "bullmq";
import { Piscina } from "piscina";
import { CommandError, UsageError } from "@hearsay/terminal";
import { moduleBeside } from "../workers/pool.ts";
import type { SeedJob, SeedResult } from "./seed-work.ts";

const QUEUE = "hearsay-seeds";
/**
 * A worker that has not renewed its lock for this many milliseconds is considered dead. The time is
 * shorter than BullMQ's default of 30 s, because running a seed twice is harmless.
 */
const LOCK_MS = 5000;
const STALLED_CHECK_MS = 1000;
/**
 * How many workers may die while running the same seed. The limit is high because the seed is
 * rarely the cause.
 */
const MAX_DEATHS = 100;
/** The timeout for connecting to Redis. It is short because a user is waiting. */
const CONNECT_MS = 5000;
/** The timeout for disconnecting from Redis. It is short because a user is waiting. */
const DISCONNECT_MS = 2000;
/** The default port of Redis. */
const DEFAULT_PORT = 6379;
/**
 * How long Redis keeps results. The time is long enough for a campaign to reconnect, and the
 * results of an abandoned campaign do not fill up Redis.
 */
const KEEP_SECONDS = 3600;

interface QueuedSeed {
  readonly campaign: string;
  readonly index: number;
  readonly job: SeedJob;
}

export interface QueueOptions {
  readonly signal: AbortSignal;
  readonly onResult: () => void;
  /** Called with a warning while Redis is unreachable. */
  readonly onTrouble: (message: string) => void;
}

/**
 * Runs all jobs on the workers of the queue.
 * @returns the results in the order of the jobs; `undefined` for jobs that were skipped by an abort
 */
export async function runOnQueue(
  url: string,
  jobs: readonly SeedJob[],
  { signal, onResult, onTrouble }: QueueOptions,
): Promise<(SeedResult | undefined)[]> {
  const { Queue, QueueEvents } = await bullmq();
  const connection = connectionOf(url);
  await checkReachable(url);
  const campaign = randomUUID();
  const queue = new Queue<QueuedSeed, SeedResult>(QUEUE, { connection });
  const events = new QueueEvents(QUEUE, { connection });
  queue.on("error", ({ message }) => onTrouble(message));
  events.on("error", ({ message }) => onTrouble(message));
  const results: (SeedResult | undefined)[] = jobs.map(() => undefined);
  let open = jobs.length;
  try {
    await events.waitUntilReady();
    const finished = new Promise<void>((resolve, reject) => {
      signal.addEventListener("abort", () => resolve());
      events.on("completed", ({ jobId, returnvalue }) => {
        const [owner, index] = jobId.split(".");
        if (owner !== campaign || results[Number(index)] !== undefined) return;
        const value: unknown = returnvalue;
        results[Number(index)] = (
          typeof value === "string" ? JSON.parse(value) : value
        ) as SeedResult;
        onResult();
        if (--open === 0) resolve();
      });
      events.on("failed", ({ jobId, failedReason }) => {
        if (jobId.startsWith(campaign)) reject(new CommandError(`--queue: ${failedReason}`));
      });
    });
    const keep = { age: KEEP_SECONDS };
    await queue.addBulk(
      jobs.map((job, index) => ({
        name: `seed ${job.seed}`,
        data: { campaign, index, job },
        opts: { jobId: `${campaign}.${index}`, removeOnComplete: keep, removeOnFail: keep },
      })),
    );
    await finished;
    if (signal.aborted) await atMost(DISCONNECT_MS, removeWaiting(queue, jobs.length, campaign));
  } finally {
    await atMost(DISCONNECT_MS, Promise.all([events.close(), queue.close()]));
  }
  return results;
}

/**
 * Waits at most `ms` for a cleanup step, because Redis may be unreachable and the user does not
 * want to wait after Ctrl-C.
 */
async function atMost(ms: number, work: Promise<unknown>): Promise<void> {
  const late = new AbortController();
  const timer = delay(ms, undefined, { signal: late.signal }).catch(() => {});
  await Promise.race([work.catch(() => {}), timer]);
  late.abort();
}

/** Removes the jobs that no worker has started. */
async function removeWaiting(
  queue: { remove(id: string): Promise<number> },
  count: number,
  campaign: string,
): Promise<void> {
  for (let index = 0; index < count; index++) {
    // A running job is locked and stays. Its result is ignored.
    await queue.remove(`${campaign}.${index}`).catch(() => 0);
  }
}

/** Runs the seeds of all campaigns on the queue until `signal` is aborted. */
export async function workOnQueue(
  url: string,
  threads: number,
  signal: AbortSignal,
): Promise<void> {
  const { Worker } = await bullmq();
  const connection = connectionOf(url);
  await checkReachable(url);
  const filename = fileURLToPath(moduleBeside(import.meta.url, "seed-work"));
  // Seeds run on other threads, because a seed blocks its thread and this thread must renew locks.
  const pool = new Piscina<SeedJob, SeedResult>({ filename, maxThreads: threads });
  const worker = new Worker<QueuedSeed, SeedResult>(QUEUE, ({ data }) => pool.run(data.job), {
    connection,
    concurrency: threads,
    lockDuration: LOCK_MS,
    stalledInterval: STALLED_CHECK_MS,
    maxStalledCount: MAX_DEATHS,
  });
  const failed = new Promise<never>((_, reject) => {
    worker.on("error", ({ message }) => reject(new CommandError(`--queue: ${message}`)));
  });
  const stopped = new Promise<void>((resolve) => signal.addEventListener("abort", () => resolve()));
  try {
    await Promise.race([stopped, failed]);
  } finally {
    await atMost(DISCONNECT_MS, worker.close());
    await pool.destroy();
  }
}

/** Reports a wrong address early, because a Redis client would retry forever. */
async function checkReachable(url: string): Promise<void> {
  const { hostname, port } = urlOf(url);
  const host = hostname.replaceAll(/[[\]]/gu, "");
  const socket = connect({ host, port: Number(port || DEFAULT_PORT) });
  try {
    await once(socket, "connect", { signal: AbortSignal.timeout(CONNECT_MS) });
  } catch (error) {
    const isLate = (error as Error).name === "AbortError";
    const why = isLate ? `no answer within ${CONNECT_MS / 1000} s` : (error as Error).message;
    throw new CommandError(`--queue: no Redis at ${queueHostOf(url)}: ${why}`);
  } finally {
    socket.destroy();
  }
}

async function bullmq(): Promise<typeof import("bullmq")> {
  try {
    return await import("bullmq");
  } catch {
    throw new CommandError("--queue needs BullMQ: npm install bullmq ioredis");
  }
}

function connectionOf(text: string): ConnectionOptions {
  urlOf(text);
  return { url: text, maxRetriesPerRequest: null };
}

/**
 * Returns the address of a queue without its password, for use in messages.
 * @throws UsageError
 */
export function queueHostOf(text: string): string {
  return urlOf(text).host;
}

function urlOf(text: string): URL {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url !== undefined && /^rediss?:$/u.test(url.protocol) && url.host !== "") return url;
  throw new UsageError(`--queue: expected redis://HOST:PORT, got ${JSON.stringify(text)}`);
}
