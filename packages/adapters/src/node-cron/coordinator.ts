/**
 * Decides which instance executes each scheduled run of a task: the instance for which `ring.once`
 * resolves with `true`. With `noOverlap`, that instance must also acquire the task's lock, and
 * with `maxExecutions`, it must count the run.
 * @see docs/adapters/node-cron.md
 * @module
 */
import { HearsayError } from "hearsay";
import type { HeldLock, Ring, RingOptions } from "hearsay";
import { DAY_MS, MINUTE_MS, optionTable } from "hearsay/internal";
import type { OptionTable } from "hearsay/internal";
import { passedOption, stringOption } from "../node/option-rows.ts";
import { endWithNode } from "../node/program-node.ts";
import type { ProgramNode } from "../node/program-node.ts";
import { reportTrouble } from "../node/troubles.ts";
import { ReloadedTasks } from "./reloaded-tasks.ts";
import { RunLimits } from "./run-limits.ts";
import { findTask, hasNoOverlap, tasksOf, watchRun } from "./scheduled-tasks.ts";
import type { Task } from "./scheduled-tasks.ts";

/** Options of `createCoordinator`. Use the same options on every instance. */
export interface CoordinatorOptions extends Pick<RingOptions, "tags" | "policy"> {
  /**
   * Instances with the same key share their tasks. If several applications share a cluster, give
   * each application its own key.
   * @default "node-cron"
   */
  readonly key?: string;
}

/** @internal */
export const COORDINATOR_OPTIONS: OptionTable<Partial<Record<keyof CoordinatorOptions, unknown>>> =
  optionTable<Partial<Record<keyof CoordinatorOptions, unknown>>>(
    {
      key: stringOption("node-cron"),
      tags: passedOption("the tags of a ring", undefined),
      policy: passedOption("the policy of a ring", undefined),
    },
    { needsObject: true },
  );

/**
 * The minimum time for which a run is remembered. It equals the default of `ring.once`, and is far
 * longer than the clock skew between instances.
 */
const MIN_TTL_MS = 5 * MINUTE_MS;

/** The format of node-cron's key: the task's name and the scheduled time in ISO format. */
const SLOT = /^(?<name>.*):(?<time>\d{4}-\d\d-\d\dT[\d:.]+Z)$/su;

/** The `RunCoordinator` of node-cron. */
export class Coordinator {
  readonly #program: ProgramNode;
  readonly #ring: Ring;
  readonly #close: () => Promise<void>;
  readonly #reloaded: ReloadedTasks | undefined;
  readonly #limits: RunLimits;
  /** A draining instance leaves further runs to the other instances. */
  #isDraining = false;
  #hasReportedUnknown = false;

  constructor(program: ProgramNode, { key = "node-cron", ...options }: CoordinatorOptions) {
    const ring = program.node.ring(`node-cron/${key}`, options);
    // A coordinator that shares the ring may already have taken locks.
    if (!ring.allowsLocks) ring.group.isOnlyForTicks = true;
    ring.allowsLocks = true;
    // Agree on the voters now, because an instance may be unreachable at the first tick.
    if (ring.options.rule !== "all") ring.group.wake();
    this.#program = program;
    this.#ring = ring;
    this.#reloaded = ReloadedTasks.of(program.node, ring, this);
    this.#limits = new RunLimits(program.node, key, options.policy);
    // By the time that the ring is ready, a program has usually scheduled its tasks. A failure is
    // ignored here, because each tick repeats the call and reports its error.
    ring
      .ready()
      .then(() => (ring.group.isClosed ? undefined : this.#limits.prepare(tasksOf(this))))
      .catch(() => {});
    const end = async (): Promise<void> => {
      await Promise.all([ring.close(), this.#limits.close()]);
    };
    this.#close = endWithNode(program, ring.name, end, {
      drain: () => void (this.#isDraining = true),
    });
  }

  /**
   * Resolves with whether this instance runs the task. `slot` is the task's name and time:
   * `report:2026-12-24T03:00:00.000Z`.
   */
  shouldRun(slot: string, ttlMs = 0): Promise<boolean> {
    if (this.#isDraining) return Promise.resolve(false);
    const { name, time = "" } = SLOT.exec(slot)?.groups ?? {};
    if (name !== undefined && this.#reloaded?.keepLatest(name, new Date(time)) === false) {
      return Promise.resolve(false);
    }
    const keepMs = ttlMs > MIN_TTL_MS ? Math.ceil(ttlMs) : MIN_TTL_MS;
    // `ring.once` accepts a day at most.
    const claim = (): Promise<boolean> =>
      this.#ring.once(slot, { ttlMs: Math.min(keepMs, DAY_MS) });
    // node-cron always passes a `ttlMs`, so a call without it does not belong to a task.
    if (name === undefined || ttlMs === 0) return claim();
    const timeMs = Date.parse(time);
    const task = findTask(name, timeMs, this);
    if (task === undefined) {
      this.#reportUnknown(name);
      return claim();
    }
    const choose = hasNoOverlap(task) ? () => this.#runAlone(task, name, timeMs, claim()) : claim;
    return this.#ring.group.isClosed ? choose() : this.#limits.shouldRun(task, timeMs, choose);
  }

  /**
   * Leaves all further runs to the other instances. Also closes the node if the adapter created it.
   */
  close(): Promise<void> {
    return this.#close();
  }

  /**
   * Implements `noOverlap`: the chosen instance holds a lock with the task's name until its run
   * ends. If the lock is already held, this run is skipped.
   */
  async #runAlone(
    task: Task,
    name: string,
    timeMs: number,
    isChosen: Promise<boolean>,
  ): Promise<boolean> {
    this.#ring.group.isOnlyForTicks = false;
    let lock: HeldLock | undefined;
    let isFinished = false;
    const end = (): void => {
      isFinished = true;
      unwatch();
      lock?.release().catch((error: HearsayError) => reportTrouble(this.#program, error));
    };
    const unwatch = watchRun(task, timeMs, () => lock !== undefined, end);
    try {
      if ((await isChosen) && !this.#ring.group.isClosed) lock = await this.#tryLock(name);
      return lock !== undefined && !isFinished;
    } finally {
      if (lock === undefined || isFinished) end();
    }
  }

  async #tryLock(name: string): Promise<HeldLock | undefined> {
    try {
      return await this.#program.node.acquireLock(name, { ring: this.#ring.name, timeoutMs: 0 });
    } catch (error) {
      if ((error as HearsayError).received === "held") return undefined;
      throw error;
    }
  }

  #reportUnknown(name: string): void {
    if (this.#hasReportedUnknown) return;
    this.#hasReportedUnknown = true;
    const message =
      `the node-cron adapter cannot find the task ${name}, so noOverlap and maxExecutions apply only within each instance. ` +
      "Install one copy of node-cron, and load it in the same way as the adapter: by import or by require";
    reportTrouble(this.#program, new HearsayError("ERR_OPTION", message, { received: name }));
  }
}
