/**
 * Turns a program's method calls into commands, and the outcomes of these commands into results.
 *
 *     store.set(…) ──▶ host.command ──▶ recording ──▶ handle ──▶ settle ──▶ the call returns
 *
 * Invariant: a call changes state only inside `handle`, and its command carries the wall clock. A
 * replay therefore needs no host.
 * @module
 */
import { HearsayError } from "../../core/kernel/index.ts";
import type { TenantHost } from "../../core/kernel/index.ts";
import type { AntiEntropyCommand } from "./store.ts";

/** The delta of a mutation, or the error that has refused a command. */
export type Outcome = Uint8Array | HearsayError | undefined;

export class DirectCalls {
  #host: TenantHost | undefined;
  #current: { readonly command: object; settled?: { readonly outcome: Outcome } } | undefined;

  attach(host: TenantHost): void {
    this.#host = host;
  }

  /** @throws HearsayError `ERR_STATE` before the node has started */
  get host(): TenantHost {
    if (this.#host !== undefined) return this.#host;
    throw new HearsayError(
      "ERR_STATE",
      "this AntiEntropy is not running. Pass it to the option tenants, and wait for start()",
    );
  }

  /** Runs a command, and returns its delta. @throws HearsayError that has refused the command */
  run(command: AntiEntropyCommand): Uint8Array | undefined {
    // The command's events can cause further calls before this call returns.
    const call: { command: object; settled?: { outcome: Outcome } } = { command };
    this.#current = call;
    this.host.command(command);
    if (call.settled === undefined) {
      throw new HearsayError(
        "ERR_STATE",
        "the node of this AntiEntropy has stopped. Open the store on a running node",
      );
    }
    const { outcome } = call.settled;
    if (outcome instanceof HearsayError) throw outcome;
    return outcome;
  }

  settle(command: AntiEntropyCommand, outcome: Outcome): void {
    if (this.#current?.command !== command) return;
    this.#current.settled = { outcome };
    this.#current = undefined;
  }
}

/** The error of a call in which the program's own `make` or store has thrown. */
export function storeThrew(
  { type, store }: { readonly type: string; readonly store: string },
  cause: unknown,
): HearsayError {
  const what = cause instanceof Error ? cause.message : String(cause);
  const message = `the store "${store}" threw in ${type}: ${what}. Check the arguments and the store's code`;
  return new HearsayError("ERR_HANDLER", message, { cause });
}
