/**
 * Removes the tasks that a development server leaves behind. Each reload schedules a task again,
 * but node-cron keeps the old task, which would be chosen for every run.
 * @see docs/guides/development.md
 * @module
 */
import type { HearsayNode, Ring } from "hearsay";
import { taskLists } from "./scheduled-tasks.ts";
import type { TaskList } from "./scheduled-tasks.ts";

/** The library sets this property on a node that is used by reloaded modules. */
const RELOADS = Symbol.for("hearsay.reloads");
/**
 * The state is kept on the ring under this key, because Next.js also reloads this adapter and
 * node-cron.
 */
const TASKS = Symbol.for("@hearsay/adapters reloaded tasks 1");

export class ReloadedTasks {
  readonly #lists = new Set<TaskList>();
  readonly #coordinators = new WeakSet<object>();

  /** Returns the ring's `ReloadedTasks`, or `undefined` outside a development server. */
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

  /**
   * Destroys all but the latest task with this name. Returns `false` if only the destroyed tasks
   * were due at this time.
   */
  keepLatest(name: string, time: Date): boolean {
    const all = new Set([...this.#lists].flatMap((list) => Array.from(list().values())));
    const named = [...all].filter((task) => {
      const coordinator = (task.runner ?? task).runCoordinator as object;
      return task.name === name && this.#coordinators.has(coordinator);
    });
    const latest = named.pop();
    if (latest === undefined || named.length === 0) return true;
    for (const task of named) {
      // The caller may be an outdated task, which runs even though it is destroyed, so give it the
      // function of the latest task.
      if (task.runner && latest.runner) task.runner.onMatch = latest.runner.onMatch;
      void task.destroy();
    }
    return latest.match(time);
  }
}
