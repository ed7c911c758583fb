/**
 * Tracks one execution of `close`, `leave` or `stop`. Every timeout that a step records appears in
 * one `trouble` error, together with the account of unconfirmed data (account.ts).
 * @module
 */
import { HearsayError } from "../../core/kernel/index.ts";
import type { Deadline, Limit } from "./deadline.ts";
import type { Work } from "../../runtime/calls/work.ts";
import { listOfItems } from "../../runtime/subsystem/extension.ts";
import type { Unconfirmed } from "../../runtime/subsystem/subsystem.ts";

export type ShutdownMethod = "close" | "leave" | "stop";

/** What a wait depends on: the program's own work, other members, or this machine. */
export type Awaited = "program" | "machine" | Unconfirmed["cause"];

export class ShutdownRun {
  /** Resolves with `true` if another member has received this node's leave message. */
  readonly outcome: Promise<boolean>;
  readonly method: ShutdownMethod;
  readonly #deadline: Deadline;
  readonly #timedOut = new Map<string, Awaited>();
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
  async wait(
    promise: Promise<unknown>,
    limit: Limit,
    name: string,
    awaited: Awaited = "members",
  ): Promise<void> {
    if (!(await this.#deadline.wait(promise, limit))) this.timedOut([name], awaited);
  }

  timedOut(names: readonly string[], awaited: Awaited = "members"): void {
    for (const name of names) if (!this.#timedOut.has(name)) this.#timedOut.set(name, awaited);
  }

  /** An error that names everything that timed out, or `undefined` if nothing did. */
  get trouble(): HearsayError | undefined {
    const all = [...this.#timedOut.keys()];
    if (all.length === 0) return undefined;
    const { timeoutMs, hasLimited } = this.#deadline;
    const limit = hasLimited ? ` (closeTimeoutMs is ${timeoutMs})` : "";
    const causes = [...new Set(this.#timedOut.values())];
    const advice = causes.map((awaited) => this.#advice(awaited)).join(". ");
    const hasWaited = causes.some((cause) => cause !== "absent" && cause !== "room");
    const outcome = hasWaited ? `timed out${limit} while waiting for` : "got no confirmation of";
    const message = `${this.method}() ${outcome} ${listOfItems(all)}. ${advice}`;
    return new HearsayError("ERR_TIMEOUT", message, { received: all });
  }

  #advice(awaited: Awaited): string {
    const { timeoutMs, hasLimited } = this.#deadline;
    const longer =
      timeoutMs === undefined
        ? "call close(), which waits longer"
        : hasLimited
          ? "raise closeTimeoutMs"
          : undefined;
    const or = longer === undefined ? "" : `, or ${longer}`;
    switch (awaited) {
      case "program":
        return `Finish long work sooner${or}; inside a handler, job or hook, call ${this.method}() without await`;
      case "members":
        return `Check that the other members are reachable, and the database if there is one${longer === undefined ? "" : `; if they are only slow, ${longer}`}`;
      case "absent":
        return "Another instance may be running, but is unreachable. Check the network, and that the seeds or discovery list only running instances";
      case "room":
        return "The other members have no room for the data. Raise their limits on maps, or destroy the maps that you no longer need";
      case "machine":
        return `Check the disk and the load of this machine${or}`;
    }
  }
}
