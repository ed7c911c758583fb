/**
 * Isolates the nodes of a test from all other nodes, wherever the test runs. A database or a
 * configured discovery provider takes precedence.
 * @see docs/guides/development.md
 * @module
 */
import { basename } from "node:path";
import type { Launch } from "./application.ts";
import type { Platform } from "./platforms.ts";

/**
 * Returns a name for the test runner's worker or for the test file, or an empty string outside of
 * tests. Child processes inherit the name of a worker.
 */
export function testRunName(launch: Launch): string {
  return runnerOf(launch) ?? (launch.env["NODE_ENV"] === "test" ? "test" : "");
}

/**
 * Overrides the detected platform under a test runner. A CI job has the variables of the platform
 * that hosts it, such as `KUBERNETES_SERVICE_HOST`, but is not a deployment. `NODE_ENV=test` is not
 * enough, because a staging deployment may set it too.
 */
export function testPlatformOf(launch: Launch): Platform | undefined {
  // Production servers use the package jest-worker as a process pool, which sets `JEST_WORKER_ID`.
  if (launch.env["NODE_ENV"] === "production" || runnerOf(launch) === undefined) return undefined;
  return { reason: "a test runner has started this process", discovery: "local" };
}

function runnerOf({ env, script = "" }: Launch): string | undefined {
  const worker = env["VITEST_POOL_ID"] ?? env["JEST_WORKER_ID"];
  // The name includes this per-file id, because Vitest reuses the pool id for the next file, and
  // the nodes of a worker thread stay registered under the id of its process.
  const file = env["VITEST_WORKER_ID"];
  if (worker !== undefined) return `test worker ${worker}${file === undefined ? "" : `.${file}`}`;
  const isNodeTest = Boolean(env["NODE_TEST_CONTEXT"]);
  const testFile = isNodeTest ? /[.-](?:test|spec)\./u : /\.(?:test|spec)\./u;
  if (testFile.test(basename(script))) return `test file ${script}`;
  return isNodeTest || /\bmocha\b/u.test(script) ? "test" : undefined;
}
