/**
 * Tracks one execution of `close`, `leave` or `stop`: its outcome, the work that it waits for, and
 * what has timed out.
 * @module
 */
import { HearsayError } from "../../core/kernel/index.ts";
import type { Deadline, Limit } from "./deadline.ts";
import type { Work } from "../../runtime/calls/work.ts";

// The limit keeps the log line readable.
/**
 * The number of items that the message of a `trouble` event names during a shutdown. The error's
 * `received` field lists all items.
 */
const MAX_NAMED = 20;

export type ShutdownMethod = "close" | "leave" | "stop";

export class ShutdownRun {
  /** Resolves with `true` if another member has received this node's leave message. */
  readonly outcome: Promise<boolean>;
  readonly method: ShutdownMethod;
  readonly #deadline: Deadline;
  readonly #timedOut = new Set<string>();
  #settle!: (steps: Promise<boolean>) => void;

  constructor(method: ShutdownMethod, deadline: Deadline) {
    this.method = method;
    this.#deadline = deadline;
    this.outcome = new Promise((resolve) => (this.#settle = resolve));
  }

  /**
   * Ties `outcome` to the steps. `outcome` must exist before the steps start, because they call
   * into the program, which may call `close` again.
   */
  start(steps: Promise<boolean>): void {
    this.#settle(steps);
  }

  /** Waits for the work, and returns the items that are still running when the limit is reached. */
  async work(all: readonly Work[], limit: Limit): Promise<Work[]> {
    if (all.length === 0) return [];
    const running = new Set(all);
    const ends = all.map((work) => work.ended.then(() => running.delete(work)));
    await this.#deadline.wait(Promise.all(ends), limit);
    return [...running];
  }

  /** Waits for the promise, and records its name if it times out. */
  async wait(promise: Promise<unknown>, limit: Limit, name: string): Promise<void> {
    if (!(await this.#deadline.wait(promise, limit))) this.timedOut([name]);
  }

  /** Records what timed out. */
  timedOut(names: readonly string[]): void {
    for (const name of names) this.#timedOut.add(name);
  }

  /** An error that names everything that timed out, or `undefined` if nothing did. */
  get trouble(): HearsayError | undefined {
    const all = [...this.#timedOut];
    if (all.length === 0) return undefined;
    const more = all.length > MAX_NAMED ? `, and ${all.length - MAX_NAMED} more` : "";
    const what = `${all.slice(0, MAX_NAMED).join(", ")}${more}`;
    const { timeoutMs, hasLimited } = this.#deadline;
    const limit = hasLimited ? ` (closeTimeoutMs is ${timeoutMs})` : "";
    const remedy = hasLimited
      ? "Finish long work sooner, or raise closeTimeoutMs"
      : timeoutMs === undefined
        ? "Call close(), which waits longer"
        : "Check that the other members are reachable";
    const advice = `${remedy}; inside a handler, job or hook, call ${this.method}() without await`;
    const message = `${this.method}() timed out${limit} while waiting for ${what}. ${advice}`;
    return new HearsayError("ERR_TIMEOUT", message, { received: all });
  }
}
