/**
 * One run of `close`, `leave` or `stop`: the callers that wait for it, the work that it waits for, and what it has cut short.
 *
 * It detects work that awaits the run itself, and does not wait for that.
 * @module
 */
import { HearsayError, later, Waiters } from "../../core/kernel/index.ts";
import type { Clock } from "../host/clock.ts";
import type { Deadline, Limit } from "./deadline.ts";
import { Work } from "./work.ts";

// Each poll takes a stack trace.
/** Ms between two checks for a deadlock: work that the run waits for, and that waits for the run. */
const POLL_MS = 100;
// A line of log that can still be read.
/** Things that the `trouble` of an ending node names in its message. `received` has all. */
const MAX_NAMED = 20;

export class ShutdownRun {
  readonly #method: "close" | "leave" | "stop";
  readonly #clock: Clock;
  readonly #deadline: Deadline;
  readonly #cut = new Set<string>();
  /** The work that it waits for, and what ends each wait. */
  readonly #awaited = new Map<Work, () => void>();
  readonly #callers = new Waiters();
  #cancelPoll: (() => void) | undefined;
  #outcome: Promise<boolean> | undefined;

  constructor(method: "close" | "leave" | "stop", clock: Clock, deadline: Deadline) {
    this.#method = method;
    this.#clock = clock;
    this.#deadline = deadline;
  }

  /** Its callers get the outcome of the steps. */
  start(steps: Promise<boolean>): void {
    const end = (): void => {
      this.#outcome = steps;
      this.#cancelPoll?.();
      this.#callers.resolve();
    };
    steps.then(end, end);
  }

  /** A promise for one caller. A stack trace from inside this function lists the functions that await it. */
  async follow(): Promise<boolean> {
    while (this.#outcome === undefined) {
      await this.#callers.wait();
      if (this.#awaited.size === 0) continue;
      for (const work of Work.awaitingCaller([...this.#awaited.keys()]))
        this.#awaited.get(work)?.();
    }
    return this.#outcome;
  }

  /**
   * Waits until all have ended, or wait for this run themselves.
   * @param excused is called for each that waits for this run
   * @returns those that have not ended at the limit
   */
  async work(all: readonly Work[], limit: Limit, excused?: (work: Work) => void): Promise<Work[]> {
    if (all.length === 0) return [];
    const ends = all.map((work) => {
      return new Promise<void>((resolve) => {
        const end = (): void => {
          if (this.#awaited.get(work) === excuse) this.#awaited.delete(work);
          resolve();
        };
        const excuse = (): void => {
          end();
          excused?.(work);
        };
        this.#awaited.set(work, excuse);
        void work.ended.then(end);
      });
    });
    this.#pollIn(0);
    try {
      await this.#deadline.wait(Promise.all(ends), limit);
      return all.filter((work) => this.#awaited.has(work));
    } finally {
      for (const work of all) this.#awaited.delete(work);
    }
  }

  /** Notes what a limit has cut short. */
  cut(names: readonly string[]): void {
    for (const name of names) this.#cut.add(name);
  }

  /** Names all that was cut short; `undefined` if nothing was. */
  get trouble(): HearsayError | undefined {
    const all = [...this.#cut];
    if (all.length === 0) return undefined;
    const more = all.length > MAX_NAMED ? `, and ${all.length - MAX_NAMED} more` : "";
    const what = `${all.slice(0, MAX_NAMED).join(", ")}${more}`;
    const { timeoutMs } = this.#deadline;
    const [limit, cure] =
      timeoutMs === undefined
        ? ["its limits", "Call close(), which waits longer"]
        : [`its ${timeoutMs} ms`, "End long work sooner, or raise closeTimeoutMs"];
    const message = `${this.#method}() has cut short, to keep ${limit}: ${what}. ${cure}`;
    return new HearsayError("ERR_TIMEOUT", message, { received: all });
  }

  #pollIn(ms: number): void {
    this.#cancelPoll?.();
    this.#cancelPoll = this.#clock.wake(later(this.#clock.now(), ms), () => {
      if (this.#awaited.size === 0) return;
      this.#callers.resolve();
      this.#pollIn(POLL_MS);
    });
  }
}
