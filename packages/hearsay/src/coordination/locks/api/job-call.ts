/**
 * One call of a job's function. The call ends when the function returns or throws. A function that
 * ignores its signal is abandoned only after `stopWithinMs`, or by a node that is shutting down.
 * @module
 */
import type { ClaimEnd } from "../../agreement/protocol/index.ts";
import { HearsayError, later, waitFor } from "../../../core/kernel/index.ts";
import { noop } from "../../../runtime/noop.ts";
import type { Rings } from "../../rings/api/rings.ts";
import type { JobFailures } from "./job-failures.ts";
import { STOP_WITHIN_MS } from "./single-options.ts";
import type { SingleFunction, SingleRun } from "./single-options.ts";

export class JobCall {
  readonly #name: string;
  readonly #stopWithinMs: number;
  readonly #rings: Rings;
  readonly #failures: JobFailures;
  #end: (hasThrown: boolean) => void = noop;
  /** Whether the call ends when it is overdue, although its function is still running. */
  #isLimited: boolean;
  #isOverdue = false;

  /** @param name the name for messages, such as `job report` */
  constructor(name: string, stopWithinMs: number | undefined, rings: Rings, failures: JobFailures) {
    this.#name = name;
    this.#stopWithinMs = stopWithinMs ?? STOP_WITHIN_MS;
    this.#isLimited = stopWithinMs !== undefined;
    this.#rings = rings;
    this.#failures = failures;
  }

  /** Whether the function has ignored its aborted signal for too long, and is still running. */
  get isOverdue(): boolean {
    return this.#isOverdue;
  }

  /**
   * Calls the function. Resolves with true if the function threw.
   * @param onOverdue called if the call continues although it is overdue
   */
  run(fn: SingleFunction, run: SingleRun, onOverdue: () => void): Promise<boolean> {
    const { signal } = run;
    const { clock } = this.#rings;
    return waitFor<boolean>((wait) => {
      let cancel: () => void = noop;
      const onAbort = (): void => {
        cancel = clock.wake(later(clock.now(), this.#stopWithinMs), () => {
          this.#isOverdue = true;
          this.#report();
          if (this.#isLimited) this.giveUp();
          else onOverdue();
        });
      };
      this.#end = wait.resolve;
      // Add the listener before the call, because the function may close the node synchronously.
      signal.addEventListener("abort", onAbort);
      void this.#rings.host.calls.detached(() => this.#call(fn, run));
      return () => {
        this.#isOverdue = false;
        cancel();
        signal.removeEventListener("abort", onAbort);
      };
    });
  }

  /** Ends the call once it is overdue, so that a stuck function cannot block a shutdown. */
  limit(): void {
    this.#isLimited = true;
    if (this.#isOverdue) this.giveUp();
  }

  giveUp(): void {
    this.#end(false);
  }

  async #call(fn: SingleFunction, run: SingleRun): Promise<void> {
    this.#failures.started();
    try {
      await fn(run);
      this.#end(false);
    } catch (error) {
      this.#end(true);
      if (run.signal.aborted) return;
      this.#failures.threw(error);
      this.#rings.host.threw(`the ${this.#name}`, error);
    }
  }

  #report(): void {
    const error = this.#isLimited ? overdueError : stuckError;
    this.#rings.host.trouble(error(this.#name, this.#stopWithinMs));
  }
}

function stuckError(name: string, ms: number): HearsayError {
  const message = `${name} has not returned ${ms} ms after its signal was aborted. No other member starts it until the function returns, or this node shuts down or loses its lease. Make the function return when its signal aborts, or set stopWithinMs if two runs may overlap`;
  return new HearsayError("ERR_TIMEOUT", message);
}

export function overdueError(name: string, stopWithinMs: number): HearsayError {
  const message = `${name} has not returned ${stopWithinMs} ms after its signal was aborted, so another member can have it now. When the signal aborts, make the function return, or release a lock from acquireLock`;
  return new HearsayError("ERR_TIMEOUT", message);
}

/** Returns the abort reason for the signal of a job or lock whose grant has ended. */
export function reasonOf(name: string, why: ClaimEnd): HearsayError {
  if (why === "ineligible") {
    return new HearsayError(
      "ERR_NO_OWNER",
      `${name}: this node does not have the tags of its ring, or has closed the ring`,
    );
  }
  const detail =
    why === "leaseEnded" ? "the lease of this node has expired" : "it moves to another member";
  return new HearsayError("ERR_LEASE_LOST", `${name}: ${detail}`, { received: why });
}
