/**
 * The conformance suite for values of the option `database`.
 *
 * The suite needs no test runner: each case is a name and a function that rejects if the database
 * breaks the rule. It includes the suites for arbiters and for discovery. It cannot crash your
 * database, so it does not show that commits are durable.
 *
 * @example
 * const subject = {
 *   make: async () => {
 *     const store = await emptyStore();
 *     return {
 *       connect: () => myDatabase(store),
 *       fail: () => store.stop(),
 *       close: () => store.drop(),
 *     };
 *   },
 * };
 * for (const { name, run } of databaseConformance(subject)) test(name, run);
 * @module
 */
import { arbiterConformance } from "../arbiter.ts";
import type { DatabaseStage } from "./database-probe.ts";
import { DATABASE_RULES } from "./database-rules.ts";
import { discoveryConformance } from "../discovery.ts";

/** Creates the databases under test. */
export interface DatabaseSubject {
  /** Creates a database without rows, ticks, records or registered nodes. */
  make(): DatabaseStage | Promise<DatabaseStage>;
}

/** One test of the suite. */
export interface DatabaseCase {
  readonly name: string;
  /** Runs the test, and rejects if it fails. */
  run(): Promise<void>;
}

/** Returns the conformance tests for a `Database`. */
export function databaseConformance(subject: DatabaseSubject): readonly DatabaseCase[] {
  const own = DATABASE_RULES.map(([name, check]) => ({
    name,
    run: async () => {
      const stage = await subject.make();
      try {
        await check(stage);
      } finally {
        await stage.close?.();
      }
    },
  }));
  const partOf = <Part extends "arbiter" | "discovery">(part: Part) => ({
    make: async () => {
      const stage = await subject.make();
      return {
        connect: () => stage.connect().connect(undefined)[part],
        fail: () => stage.fail(),
        close: () => stage.close?.(),
      };
    },
  });
  return [
    ...own,
    ...prefixed("arbiter", arbiterConformance(partOf("arbiter"))),
    ...prefixed("discovery", discoveryConformance(partOf("discovery"))),
  ];
}

function prefixed(part: string, cases: readonly DatabaseCase[]): DatabaseCase[] {
  return cases.map(({ name, run }) => ({ name: `${part}: ${name}`, run }));
}
