/**
 * What the programs for stores and caches share.
 * @module
 */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";

/**
 * Waits until `read` gives a value. On a busy machine, a write can pass over a silent node; tests in virtual time show that it is
 * there at once otherwise.
 */
export async function shows(read, expected) {
  const end = performance.now() + 60_000;
  while (!isDeepStrictEqual(await read(), expected) && performance.now() < end) await sleep(20);
  assert.deepEqual(await read(), expected);
}

/** Runs a suite that a framework publishes. Only the set `common` has their test runners. */
export function runSuite(...line) {
  const { status, stdout, stderr } = spawnSync(process.execPath, line, { encoding: "utf8" });
  assert.equal(status, 0, stdout + stderr);
  process.stdout.write(stdout);
}
