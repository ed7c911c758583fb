/**
 * Finds out two things that node-cron does not tell a coordinator: whether a task has `noOverlap`,
 * and when a run has finished. node-cron does not call `onComplete` for a run that is cancelled or
 * whose child process exits. Both checks rely on fields that node-cron's types omit.
 * @module
 */
import type { EventEmitter } from "node:events";
import * as cron from "node-cron";
import type { ScheduledTask, TaskContext } from "node-cron";
import { requiredCopy } from "../node/installed-version.ts";

/**
 * A task that is defined by a function has a `runner`. A task that is defined by a file has
 * `options`, and runs in a child process.
 */
export interface Task extends ScheduledTask {
  readonly runner?: {
    readonly noOverlap?: boolean;
    readonly runCoordinator?: unknown;
    readonly runCount?: number;
    onMatch?: unknown;
  };
  readonly options?: { readonly noOverlap?: boolean };
  readonly runCoordinator?: unknown;
  readonly forkProcess?: EventEmitter;
}

export const RUN_ENDS = ["execution:finished", "execution:failed", "execution:skipped"] as const;

/** Returns tasks in the order of their creation. */
export type TaskList = () => ReadonlyMap<string, Task>;

/**
 * Returns a task list for each loaded copy of node-cron. `import` and `require` load separate
 * copies, each with its own tasks.
 */
export function taskLists(): TaskList[] {
  const copies = [cron, requiredCopy("node-cron") as typeof cron | undefined];
  return copies.flatMap((copy) => copy?.getTasks ?? []);
}

function allTasks(): Task[] {
  return taskLists().flatMap((list) => Array.from(list().values()));
}

/** Returns the tasks that use this coordinator. */
export function tasksOf(coordinator: object): Task[] {
  return allTasks().filter((task) => (task.runner ?? task).runCoordinator === coordinator);
}

/**
 * Returns the task with this name. If several tasks have the name, the task that uses this
 * coordinator and is due at this time is preferred.
 */
export function findTask(name: string, timeMs: number, coordinator: object): Task | undefined {
  const isNamed = (task: Task): boolean => task.name === name;
  const own = tasksOf(coordinator).filter(isNamed);
  const due = own.find((task) => task.getStatus() !== "stopped" && task.match(new Date(timeMs)));
  return due ?? own[0] ?? allTasks().find(isNamed);
}

export function hasNoOverlap({ runner, options }: Task): boolean {
  return Boolean((runner ?? options)?.noOverlap);
}

/**
 * Calls back when the run for this time has ended or will never start. Returns a function that
 * stops watching.
 * @param isAllowed whether the coordinator has answered yet
 */
export function watchRun(
  task: Task,
  timeMs: number,
  isAllowed: () => boolean,
  ended: () => void,
): () => void {
  const { runner, forkProcess } = task;
  const runCount = runner?.runCount;
  const onEnd = ({ date }: TaskContext): void => {
    if (new Date(date).getTime() === timeMs) ended();
  };
  // Stopping a task cancels a run that still waits for its `maxRandomDelay`.
  const onStop = (): void => {
    if (runner !== undefined && isAllowed() && runner.runCount === runCount) ended();
  };
  for (const event of RUN_ENDS) task.on(event, onEnd);
  task.on("task:stopped", onStop);
  forkProcess?.once("exit", ended);
  return () => {
    for (const event of RUN_ENDS) task.off(event, onEnd);
    task.off("task:stopped", onStop);
    forkProcess?.off("exit", ended);
  };
}
