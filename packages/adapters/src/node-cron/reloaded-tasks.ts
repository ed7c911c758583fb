/**
 * Under a development server, each reload schedules a task again, and node-cron keeps the old task, which would win every run.
 * @see docs/guides/development.md
 * @module
 */
import type { HearsayNode, Ring } from "hearsay";
import { taskLists } from "./scheduled-tasks.ts";
import type { TaskList } from "./scheduled-tasks.ts";

/** The library marks a node that reloaded modules use. */
const RELOADS = Symbol.for("hearsay.reloads");
/** Kept on the ring, because Next.js reloads this adapter and node-cron too. */
const TASKS = Symbol.for("@hearsay/adapters reloaded tasks 1");

export class ReloadedTasks {
  readonly #lists = new Set<TaskList>();
  readonly #coordinators = new WeakSet<object>();

  /** `undefined` outside of a development server. */
  static of(node: HearsayNode, ring: Ring, coordinator: object): ReloadedTasks | undefined {
    if (!(RELOADS in node)) return undefined;
    const tasks = ((ring as { [TASKS]?: ReloadedTasks })[TASKS] ??= new ReloadedTasks());
    tasks.add(coordinator, taskLists());
    return tasks;
  }

  add(coordinator: object, lists: readonly TaskList[]): void {
    this.#coordinators.add(coordinator);
    for (const list of lists) this.#lists.add(list);
  }

  /** Destroys the earlier tasks of a name. Returns false if only those were due at this time. */
  keepLatest(name: string, time: Date): boolean {
    const all = new Set([...this.#lists].flatMap((list) => Array.from(list().values())));
    const named = [...all].filter((task) => {
      const coordinator = (task.runner ?? task).runCoordinator as object;
      return task.name === name && this.#coordinators.has(coordinator);
    });
    const latest = named.pop();
    if (latest === undefined || named.length === 0) return true;
    for (const task of named) {
      // An earlier task may be the one that asks, and it runs although it is destroyed.
      if (task.runner && latest.runner) task.runner.onMatch = latest.runner.onMatch;
      void task.destroy();
    }
    return latest.match(time);
  }
}
