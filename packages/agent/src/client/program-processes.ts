/**
 * Finds and signals all processes of a program that was started in its own session.
 *
 * A process can enter a session only by creating it or by inheriting it at fork. Every member of
 * the program's session therefore descends from the program, whatever its process group, and even
 * after its parent has exited. If a member's child is in another session, a descendant of the
 * program created that session, so its members belong to the program too.
 * @module
 */
import { processTable } from "./process-table.ts";
import type { ProcessEntry } from "./process-table.ts";

/**
 * The number of rounds is limited because a descendant that cannot be stopped, such as a process of
 * another user, could create process groups forever.
 */
const FREEZE_ROUNDS = 8;
/** The placeholder for the start time of a session leader that exists, but was not looked up. */
const UNKNOWN = "";
/**
 * The placeholder for the start time of a session leader that has exited. Any process with its id
 * is unrelated.
 */
const EXITED = "exited";

export class ProgramProcesses {
  /** The start time of each session's leader, by session id.  */
  readonly #sessions: Map<number, string>;
  readonly #table: () => readonly ProcessEntry[] | undefined;

  /**
   * @param pid a session leader that is a child of this process, and that this process has not
   * reaped yet
   */
  static of(pid: number, table: typeof processTable = processTable): ProgramProcesses {
    const started = table()?.find((entry) => entry.pid === pid)?.started ?? UNKNOWN;
    return new ProgramProcesses([`${pid}:${started}`], table);
  }

  /** @param sessions the value of `sessions` from another `ProgramProcesses` object */
  constructor(sessions: readonly string[], table: typeof processTable = processTable) {
    this.#sessions = new Map(
      sessions.map((word) => [Number.parseInt(word, 10), word.slice(word.indexOf(":") + 1)]),
    );
    this.#table = table;
  }

  /** The sessions that the last search found, each as `id:start time`. */
  get sessions(): string[] {
    return Array.from(this.#sessions, ([id, started]) => `${id}:${started}`);
  }

  /** Searches for the program's live processes. */
  liveProcesses(): ProcessEntry[] {
    const table = this.#table() ?? [...this.#sessions].flatMap(leadersGroup);
    const startOf = new Map(table.map(({ pid, started }) => [pid, started]));
    for (const [id, started] of this.#sessions) {
      // The system reuses an id once its session is empty.
      const isReused = started !== UNKNOWN && (startOf.get(id) ?? started) !== started;
      if (isReused || !table.some(({ session }) => session === id)) this.#sessions.delete(id);
    }
    for (;;) {
      const members = table.filter(({ session }) => this.#sessions.has(session));
      const pids = new Set(members.map(({ pid }) => pid));
      const detached = table.filter(({ pid, parent, session }) => {
        return pids.has(parent) && !pids.has(pid) && session > 1;
      });
      if (detached.length === 0) return members.filter(({ isAlive }) => isAlive);
      for (const { session } of detached)
        this.#sessions.set(session, startOf.get(session) ?? EXITED);
    }
  }

  /** Sends the signal once to each process. */
  signal(signal: NodeJS.Signals): void {
    for (const group of this.#groups()) signalGroup(group, signal);
  }

  /**
   * Stops all processes before it kills any, because a child in a new session cannot be found once
   * its parent is dead.
   */
  kill(): void {
    const stopped = new Set<number>();
    for (let i = 0; i < FREEZE_ROUNDS; i++) {
      const fresh = this.#groups().filter((group) => !stopped.has(group));
      if (fresh.length === 0) break;
      for (const group of fresh) {
        signalGroup(group, "SIGSTOP");
        stopped.add(group);
      }
    }
    for (const group of stopped) signalGroup(group, "SIGKILL");
  }

  /**
   * Returns the program's process groups. Signalling groups is safe because a group never spans
   * sessions, and it also reaches children that were forked after the search.
   */
  #groups(): number[] {
    return [...new Set(this.liveProcesses().map(({ group }) => group))];
  }
}

/** Without a process table, only the process group of a session's leader is known. */
function leadersGroup([id, started]: readonly [number, string]): ProcessEntry[] {
  const entry = { pid: id, parent: 0, group: id, session: id, started, isAlive: true };
  return signalGroup(id, 0) ? [entry] : [];
}

/** @returns whether the group exists */
function signalGroup(group: number, signal: NodeJS.Signals | 0): boolean {
  try {
    // To kill(2), 0 means the caller's own group, and -1 means all processes.
    return group > 1 && process.kill(-group, signal);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== "ESRCH";
  }
}
