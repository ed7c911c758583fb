/**
 * Helpers for the programs that test stores and caches.
 * @module
 */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";

/**
 * Waits until `read` returns the expected value. On a busy machine, a write can complete without
 * waiting for an unresponsive node. Tests in virtual time show that the value is otherwise visible
 * immediately.
 */
export async function shows(read, expected) {
  const end = performance.now() + 60_000;
  while (!isDeepStrictEqual(await read(), expected) && performance.now() < end) await sleep(20);
  assert.deepEqual(await read(), expected);
}

/** Runs a framework's published test suite. Only the set `common` includes the test runners. */
export function runSuite(...line) {
  const { status, stdout, stderr } = spawnSync(process.execPath, line, { encoding: "utf8" });
  assert.equal(status, 0, stdout + stderr);
  process.stdout.write(stdout);
}
