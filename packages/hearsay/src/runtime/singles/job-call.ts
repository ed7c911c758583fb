/**
 * One call of the function of a job or a lock: it ends by itself, is overdue after its signal has aborted, or is given up by a node that ends.
 * @module
 */
import type { ClaimEnd } from "../../agreement/index.ts";
import { HearsayError } from "../../kernel/index.ts";
import { noop } from "../noop.ts";
import type { SingleFunction, SingleRun } from "./single-options.ts";

export interface JobCallPorts {
  after(ms: number, callback: () => void): () => void;
  /** The function has thrown. */
  threw(error: unknown): void;
  trouble(error: Error): void;
}

export class JobCall {
  /** Awaits the function, and has no other waiter: see `Work`. */
  promise: Promise<void> | undefined;
  readonly #name: string;
  readonly #stopWithinMs: number;
  readonly #ports: JobCallPorts;
  #end: (hasThrown: boolean) => void = noop;

  /** @param name such as `job report` */
  constructor(name: string, stopWithinMs: number, ports: JobCallPorts) {
    this.#name = name;
    this.#stopWithinMs = stopWithinMs;
    this.#ports = ports;
  }

  /** Resolves with whether the function has thrown. */
  run(fn: SingleFunction, run: SingleRun): Promise<boolean> {
    const { signal } = run;
    return new Promise((resolve) => {
      let cancel = noop;
      const onAbort = (): void => {
        cancel = this.#ports.after(this.#stopWithinMs, () => this.#onOverdue());
      };
      this.#end = (hasThrown) => {
        signal.removeEventListener("abort", onAbort);
        cancel();
        resolve(hasThrown);
      };
      // Before the call: the function may end the node at once.
      signal.addEventListener("abort", onAbort);
      this.promise = this.#call(fn, run);
    });
  }

  giveUp(): void {
    this.#end(false);
  }

  async #call(fn: SingleFunction, run: SingleRun): Promise<void> {
    try {
      await fn(run);
      this.#end(false);
    } catch (error) {
      this.#end(true);
      if (!run.signal.aborted) this.#ports.threw(error);
    }
  }

  #onOverdue(): void {
    this.#end(false);
    const message = `${this.#name} has not ended ${this.#stopWithinMs} ms after its signal was aborted: another member can start it now`;
    this.#ports.trouble(new HearsayError("ERR_TIMEOUT", message));
  }
}

/** The reason of the signal of a job or lock whose grant has ended. */
export function reasonOf(name: string, why: ClaimEnd): HearsayError {
  if (why === "ineligible") {
    return new HearsayError(
      "ERR_NO_OWNER",
      `${name}: this node does not have the tags of its ring, or has closed the ring`,
    );
  }
  const detail =
    why === "leaseEnded" ? "the lease of this node has ended" : "it moves to another member";
  return new HearsayError("ERR_LEASE_LOST", `${name}: ${detail}`, { received: why });
}
