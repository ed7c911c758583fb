/**
 * Applies a task's `maxExecutions` to the whole cluster. node-cron counts only the runs of its own
 * process, so the chosen instance also counts each run with an atomic update of a shared map.
 * @see docs/internals/adapters.md#node-cron
 * @module
 */
import { createHash } from "node:crypto";
import type { HearsayNode, MapOptions, ReplicatedMap, RingPolicy } from "hearsay";
import { DAY_MS, MINUTE_MS } from "hearsay/internal";
import { RUN_ENDS } from "./scheduled-tasks.ts";
import type { Task } from "./scheduled-tasks.ts";

/** The shared count of a task. A process that schedules the task again begins the next series. */
interface Count {
  readonly series: number;
  readonly runs: number;
}

interface LimitedTask {
  readonly key: string;
  readonly limit: number;
  /** The series that the task belongs to, once the shared count has been read. */
  series: number | undefined;
  /** The task's times that wait for the coordinator, or are running. */
  readonly pending: Set<number>;
}

/** A count waits for a majority or the database as long as a tick does by default. */
const WAIT = { timeoutMs: 5 * MINUTE_MS };
/** The lifetime of a complete count, which is the maximum time to live in a map. */
const COMPLETE_TTL_MS: number = 365 * DAY_MS;
/** The number of keys whose latest series a process remembers. */
const MAX_SERIES = 100_000;

/** The error that is thrown to abort an update of the map. */
const NO_RUN_LEFT = new Error("the task has reached its maxExecutions");

export class RunLimits {
  readonly #node: HearsayNode;
  readonly #name: string;
  readonly #options: MapOptions<Count>;
  readonly #tasks = new WeakMap<Task, LimitedTask>();
  /** The latest series that a task of this process has joined, by key. */
  readonly #series = new Map<string, number>();
  /** Opened on first use, because most programs have no limited task. */
  #counts: ReplicatedMap<Count> | undefined;

  constructor(node: HearsayNode, key: string, policy: RingPolicy | undefined) {
    this.#node = node;
    // The hash makes every key fit into the name of a map.
    this.#name = `hearsay.cron ${createHash("sha256").update(key).digest("hex").slice(0, 16)}`;
    this.#options = {
      durable: policy === undefined && node.hasDatabase,
      policy: policy ?? "listed-majority",
    };
  }

  /**
   * Lets the map agree on its voters now if a task has a limit, because an instance may be
   * unreachable at the first tick.
   */
  async prepare(tasks: readonly Task[]): Promise<void> {
    if (tasks.some((task) => task.runsLeft())) await this.#open().latest("", WAIT);
  }

  /**
   * Resolves with whether this instance runs the task at this time, and destroys a task that has no
   * run left.
   * @param choose resolves with whether this instance would run the task if it had no limit
   */
  async shouldRun(task: Task, timeMs: number, choose: () => Promise<boolean>): Promise<boolean> {
    const limited = this.#limited(task);
    if (limited === undefined) return choose();
    const counts = this.#open();
    if (!hasRunLeft(limited, counts.get(limited.key))) {
      // Destroying a task would cancel a counted run that has not started yet.
      if (limited.pending.size === 0) await task.destroy();
      return false;
    }
    limited.pending.add(timeMs);
    const [isChosen, series] = await Promise.all([choose(), this.#join(limited, counts)]);
    return isChosen && countRun(limited, series, counts);
  }

  async close(): Promise<void> {
    await this.#counts?.close();
  }

  #open(): ReplicatedMap<Count> {
    return (this.#counts ??= this.#node.map(this.#name, this.#options));
  }

  #limited(task: Task): LimitedTask | undefined {
    const known = this.#tasks.get(task);
    if (known !== undefined) return known;
    // Before the first run, this is `maxExecutions`. node-cron treats 0 as no limit.
    const limit = task.runsLeft();
    if (!limit) return undefined;
    const key = JSON.stringify([task.name, task.getPattern(), limit]);
    const pending = new Set<number>();
    for (const event of RUN_ENDS)
      task.on(event, ({ date }) => void pending.delete(+new Date(date)));
    task.on("task:stopped", () => pending.clear());
    const limited = { key, limit, series: undefined, pending };
    this.#tasks.set(task, limited);
    return limited;
  }

  /** Returns the task's series: the current series, unless this process has already joined it. */
  async #join(limited: LimitedTask, counts: ReplicatedMap<Count>): Promise<number> {
    if (limited.series !== undefined) return limited.series;
    const { key } = limited;
    const current = (await counts.latest(key, WAIT))?.series ?? 0;
    limited.series ??= Math.max(current, (this.#series.get(key) ?? -1) + 1);
    this.#series.set(key, limited.series);
    const [oldest = ""] = this.#series.keys();
    if (this.#series.size > MAX_SERIES) this.#series.delete(oldest);
    return limited.series;
  }
}

function runsOf(series: number, count: Count | undefined): number {
  if (count === undefined || count.series < series) return 0;
  return count.series === series ? count.runs : Infinity;
}

function hasRunLeft({ series, limit }: LimitedTask, count: Count | undefined): boolean {
  return series === undefined || runsOf(series, count) < limit;
}

/** Adds a run to the shared count, or resolves with `false` if the limit is reached. */
async function countRun(
  { key, limit }: LimitedTask,
  series: number,
  counts: ReplicatedMap<Count>,
): Promise<boolean> {
  const add = (count: Count | undefined): Count => {
    const runs = runsOf(series, count) + 1;
    if (runs > limit) throw NO_RUN_LEFT;
    return { series, runs };
  };
  const isLast = runsOf(series, counts.get(key)) + 1 >= limit;
  try {
    await counts.update(key, add, isLast ? { ...WAIT, ttlMs: COMPLETE_TTL_MS } : WAIT);
    return true;
  } catch (error) {
    if (error === NO_RUN_LEFT) return false;
    throw error;
  }
}
