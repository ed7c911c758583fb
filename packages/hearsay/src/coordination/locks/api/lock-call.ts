/**
 * One call of `node.lock`, from its claim to its release.
 * @module
 */
import { HearsayError, later } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { Group } from "../../agreement/api/group.ts";
import type { Work } from "../../../runtime/calls/work.ts";
import { noop } from "../../../runtime/noop.ts";
import type { Rings } from "../../rings/api/rings.ts";
import { overdueError } from "./job-call.ts";
import { STOP_WITHIN_MS } from "./single-options.ts";
import type { SingleRun } from "./single-options.ts";
import { callOwn } from "../../../runtime/calls/caller-frames.ts";

const SIGNAL_OF: unique symbol = Symbol("signalOf");
/**
 * All calls share one getter, because V8 allocates each new getter in the old generation, where it
 * would keep the whole call alive.
 */
const SIGNAL: PropertyDescriptor = {
  configurable: true,
  enumerable: true,
  get(this: { [SIGNAL_OF]: () => AbortSignal }): AbortSignal {
    return this[SIGNAL_OF]();
  },
};

export class LockCall {
  /** The reason why the call was aborted, or `undefined` if it was not. */
  reason: Error | undefined;
  /** Rejects the current wait: first the wait for the lock, then the wait for the function. */
  reject: (error: unknown) => void = noop;
  /** The time at which the call began to wait for the lock or, once it is granted, to hold it. */
  since: Instant;
  readonly name: string;
  readonly group: Group;
  readonly #rings: Rings;
  #phase: "waiting" | "holding" | "ended" = "waiting";
  /**
   * The controller is created on demand, because an `AbortSignal` costs as much as the rest of the
   * call.
   */
  #controller: AbortController | undefined;
  #cancelOverdue: () => void = noop;
  #work: Work | undefined;
  #endWork: () => void = noop;

  constructor(name: string, group: Group, rings: Rings) {
    this.name = name;
    this.group = group;
    this.#rings = rings;
    this.since = rings.clock.now();
  }

  get isHolding(): boolean {
    return this.#phase === "holding";
  }

  /** The work that a closing node waits for, or `undefined` unless the function is running. */
  get work(): Work | undefined {
    if (this.#phase !== "holding") return undefined;
    return (this.#work ??= {
      name: `lock ${JSON.stringify(this.name)}`,
      ended: new Promise((end) => (this.#endWork = end)),
      giveUp: () => this.#abandon(),
    });
  }

  abort(reason: Error): void {
    if (this.reason !== undefined) return;
    this.reason = reason;
    if (this.#phase === "waiting") this.reject(reason);
    else if (this.#phase === "holding") this.#limitFunction();
    this.#controller?.abort(reason);
  }

  /**
   * Calls the function, and settles with its result, unless the function ignores its aborted signal
   * for too long.
   */
  hold<Result>(fn: (run: SingleRun) => Result | Promise<Result>, token: number): Promise<Result> {
    const run = { token } as SingleRun;
    Object.defineProperty(run, SIGNAL_OF, { configurable: true, value: () => this.#signal });
    Object.defineProperty(run, "signal", SIGNAL);
    this.#phase = "holding";
    this.since = this.#rings.clock.now();
    return new Promise((resolve, reject) => {
      this.reject = reject;
      // Passing the promise to `resolve` would make later calls of `reject` ineffective.
      Promise.resolve(callOwn(fn, run)).then(resolve, reject);
    });
  }

  end(): void {
    this.#phase = "ended";
    this.#cancelOverdue();
    this.#endWork();
  }

  get #signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.reason !== undefined) this.#controller.abort(this.reason);
    return this.#controller.signal;
  }

  #limitFunction(): void {
    const { clock, host } = this.#rings;
    this.#cancelOverdue = clock.wake(later(clock.now(), STOP_WITHIN_MS), () => {
      host.trouble(overdueError(`lock ${this.name}`, STOP_WITHIN_MS));
      this.#abandon();
    });
  }

  /** Rejects the call, which releases the lock while the function is still running. */
  #abandon(): void {
    const cause = this.reason;
    if (cause instanceof HearsayError && cause.code === "ERR_LEASE_LOST") return this.reject(cause);
    const message = `lock ${this.name} was released before its function returned (${cause?.message}). Return when the signal aborts`;
    this.reject(new HearsayError("ERR_LEASE_LOST", message, { cause }));
  }
}
