/**
 * Distributes seeds to workers on any number of machines, through BullMQ on Redis.
 *
 *     campaign ── jobs ──▶ Redis ◀── worker · worker · worker …
 *              ◀─ results ─┘         if one dies, another repeats its seed
 *
 * A job and its result are plain data, and the result follows from the job. So a seed can run twice
 * without harm. BullMQ is not installed with the agent, and is loaded only for a queue.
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
 * Ms after which a worker that has not renewed its lock counts as dead. Shorter than BullMQ's 30 s,
 * because a seed may run twice.
 */
const LOCK_MS = 5000;
const STALLED_CHECK_MS = 1000;
/** How many workers may die with one seed. A death is rarely the fault of the seed. */
const MAX_DEATHS = 100;
/** Longest time to connect to Redis, ms. A person waits. */
const CONNECT_MS = 5000;
/** Longest time to disconnect, ms. A person waits. */
const DISCONNECT_MS = 2000;
/** The default port of Redis. */
const DEFAULT_PORT = 6379;
/**
 * How long results wait in Redis for a campaign that does not return. Enough to reconnect, and
 * Redis does not fill up.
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
  /** The warning while Redis is not reachable. */
  readonly onTrouble: (message: string) => void;
}

/**
 * Lets the workers of the queue run all jobs.
 * @returns the results in the order of the jobs; `undefined` for those that an abort has left out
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
 * Disconnects, but not for long: Redis may be gone, and after Ctrl-C the user does not want to
 * wait.
 */
async function atMost(ms: number, work: Promise<unknown>): Promise<void> {
  const late = new AbortController();
  const timer = delay(ms, undefined, { signal: late.signal }).catch(() => {});
  await Promise.race([work.catch(() => {}), timer]);
  late.abort();
}

/** Removes jobs that no worker has begun. */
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

/** Runs the seeds of all campaigns on the queue, until it is stopped. */
export async function workOnQueue(
  url: string,
  threads: number,
  signal: AbortSignal,
): Promise<void> {
  const { Worker } = await bullmq();
  const connection = connectionOf(url);
  await checkReachable(url);
  const filename = fileURLToPath(moduleBeside(import.meta.url, "seed-work"));
  // A seed blocks its thread, and this one must renew locks.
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

/** A Redis client tries for ever. This reports a wrong address instead. */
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
 * The address of a queue without its password, for messages.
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
