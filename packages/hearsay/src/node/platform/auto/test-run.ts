/**
 * Keeps the nodes of a test among themselves, wherever the test runs. A database or a configured provider takes precedence.
 * @see docs/guides/development.md
 * @module
 */
import { basename } from "node:path";
import type { Launch } from "./application.ts";
import type { Platform } from "./platforms.ts";

/** Names the test runner's worker or test file; empty outside of tests. Child processes inherit the name of a worker. */
export function testRunName(launch: Launch): string {
  return runnerOf(launch) ?? (launch.env["NODE_ENV"] === "test" ? "test" : "");
}

/**
 * A CI job has the variables of the platform that hosts it, such as `KUBERNETES_SERVICE_HOST`, but is no deployment.
 * Only a test runner proves that: a staging deployment may have `NODE_ENV=test`.
 */
export function testPlatformOf(launch: Launch): Platform | undefined {
  // Servers use the package jest-worker as a process pool, and it sets `JEST_WORKER_ID`.
  if (launch.env["NODE_ENV"] === "production" || runnerOf(launch) === undefined) return undefined;
  return { reason: "a test runner has started this process", discovery: "local" };
}

function runnerOf({ env, script = "" }: Launch): string | undefined {
  const worker = env["VITEST_POOL_ID"] ?? env["JEST_WORKER_ID"];
  // Vitest reuses the pool id for the next file, and a thread's nodes stay registered under the id of its process.
  const file = env["VITEST_WORKER_ID"];
  if (worker !== undefined) return `test worker ${worker}${file === undefined ? "" : `.${file}`}`;
  const isNodeTest = Boolean(env["NODE_TEST_CONTEXT"]);
  const testFile = isNodeTest ? /[.-](?:test|spec)\./u : /\.(?:test|spec)\./u;
  if (testFile.test(basename(script))) return `test file ${script}`;
  return isNodeTest || /\bmocha\b/u.test(script) ? "test" : undefined;
}
