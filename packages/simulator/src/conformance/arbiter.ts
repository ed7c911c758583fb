/**
 * The conformance suite for arbiters.
 *
 * The suite needs no test runner: each case is a name and a function that rejects if the arbiter
 * breaks the rule. It cannot crash your store, so it does not show that writes are durable.
 *
 * @example
 * const subject = {
 *   make: async () => {
 *     const store = await emptyStore();
 *     return { connect: () => myArbiter(store), close: () => store.drop() };
 *   },
 * };
 * for (const { name, run } of arbiterConformance(subject)) test(name, run);
 * @module
 */
import type { Arbiter } from "../../../hearsay/src/core/kernel/index.ts";
import { ARBITER_RULES } from "./arbiter-rules.ts";

/** An empty store for one test case. */
export interface ArbiterStage {
  /** Creates another arbiter on this store, as a separate process would. */
  connect(): Arbiter;
  /** Called after the test case, even if the case failed. */
  close?(): Promise<void> | void;
}

/** Creates the arbiters under test. */
export interface ArbiterSubject {
  /** Creates an empty store. */
  make(): ArbiterStage | Promise<ArbiterStage>;
}

/** One test of the suite. */
export interface ArbiterCase {
  readonly name: string;
  /** Runs the test, and rejects if it fails. */
  run(): Promise<void>;
}

/** Returns the conformance tests for an `Arbiter`. */
export function arbiterConformance(subject: ArbiterSubject): readonly ArbiterCase[] {
  return ARBITER_RULES.map(([name, check]) => ({
    name,
    run: async () => {
      const stage = await subject.make();
      try {
        await check(() => stage.connect());
      } finally {
        await stage.close?.();
      }
    },
  }));
}
