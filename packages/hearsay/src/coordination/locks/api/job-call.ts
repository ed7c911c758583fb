/**
 * One call of a job's function. The call ends when the function returns or throws, when it is
 * overdue after its signal has aborted, or when a node that is shutting down abandons it.
 * @module
 */
import type { ClaimEnd } from "../../agreement/protocol/index.ts";
import { HearsayError, later, waitFor } from "../../../core/kernel/index.ts";
import { noop } from "../../../runtime/noop.ts";
import type { Rings } from "../../rings/api/rings.ts";
import type { JobFailures } from "./job-failures.ts";
import type { SingleFunction, SingleRun } from "./single-options.ts";

export class JobCall {
  readonly #name: string;
  readonly #stopWithinMs: number;
  readonly #rings: Rings;
  readonly #failures: JobFailures;
  #end: (hasThrown: boolean) => void = noop;

  /** @param name the name for messages, such as `job report` */
  constructor(name: string, stopWithinMs: number, rings: Rings, failures: JobFailures) {
    this.#name = name;
    this.#stopWithinMs = stopWithinMs;
    this.#rings = rings;
    this.#failures = failures;
  }

  /** Calls the function. Resolves with true if the function threw. */
  run(fn: SingleFunction, run: SingleRun): Promise<boolean> {
    const { signal } = run;
    const { clock } = this.#rings;
    return waitFor<boolean>((wait) => {
      const onAbort = (): void => {
        const at = later(clock.now(), this.#stopWithinMs);
        wait.setDeadline({ clock, at, onTimeout: () => this.#onOverdue() });
      };
      this.#end = wait.resolve;
      // Add the listener before the call, because the function may close the node synchronously.
      signal.addEventListener("abort", onAbort);
      void this.#rings.host.calls.detached(() => this.#call(fn, run));
      return () => signal.removeEventListener("abort", onAbort);
    });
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

  #onOverdue(): false {
    this.#rings.host.trouble(overdueError(this.#name, this.#stopWithinMs));
    return false;
  }
}

export function overdueError(name: string, stopWithinMs: number): HearsayError {
  const message = `${name} has not returned ${stopWithinMs} ms after its signal was aborted, so another member can start it now. Make the function return when its signal aborts`;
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
