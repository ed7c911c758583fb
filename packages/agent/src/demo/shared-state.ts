/**
 * Tracks the state key that each agent of the demo sets and all other agents read. The key
 * disappears when its process exits.
 * @module
 */
import type { StateChangeJson } from "../answers/state.ts";

/** The state key under which each agent publishes its process id. */
export const DEMO_KEY = "pid";

/**
 * The maximum number of members that the demo lists by name on one line. Further members are only
 * counted.
 */
const MAX_NAMED = 5;

/**
 * The pids of the running processes by node name, and the names of nodes that have exited. Paused
 * nodes are in neither.
 */
export interface Processes {
  readonly running: ReadonlyMap<string, number | undefined>;
  readonly gone: readonly string[];
}

export class SharedState {
  /** For each observer, the pid that it reads from each member's state. */
  readonly #copies = new Map<string, Map<string, unknown>>();

  receive(observer: string, change: StateChangeJson): void {
    const copy = this.#copies.get(observer) ?? new Map<string, unknown>();
    this.#copies.set(observer, copy);
    switch (change.type) {
      case "open":
        copy.clear();
        for (const { member, keys } of change.members) {
          for (const { value } of keys) copy.set(member, value);
        }
        return;
      case "set":
        copy.set(change.member, change.value);
        return;
      case "delete":
        copy.delete(change.member);
        return;
      case "missed":
        return;
    }
  }

  /**
   * Returns the agents that lack the state of a running process, or still have the state of a dead
   * process.
   */
  behind({ running, gone }: Processes): string[] {
    return [...running.keys()].filter((observer) => {
      const copy = this.#copies.get(observer);
      return (
        [...running].some(([name, pid]) => copy?.get(name) !== pid) ||
        gone.some((name) => copy?.has(name) === true)
      );
    });
  }
}

/** Formats a line such as `state pid: n1=1234 n2=1240, the same at all 2`. */
export function stateText(state: SharedState, processes: Processes): string {
  const { running } = processes;
  const behind = state.behind(processes);
  const where =
    behind.length === 0 ? `the same at all ${running.size}` : `not yet at ${behind.join(", ")}`;
  const named = [...running].map(([name, pid]) => `${name}=${pid}`).join(" ");
  const what = running.size > MAX_NAMED ? `of ${running.size} members` : named;
  return `state ${DEMO_KEY}: ${what}, ${where}`;
}
