/** Runs the service catalogue of `examples/`, with its real processes. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { root } from "../rules/sources.mjs";

test("a killed instance gets no requests once its death is known", async () => {
  const program = join(root, "examples/catalogue/start.mjs");
  const { stdout } = await promisify(execFile)(process.execPath, [program]);
  const lines = stdout.trimEnd().split("\n");
  const counts = lines
    .filter((line) => line.includes("requests went to"))
    .map((line) => Array.from(line.matchAll(/web-\w+ (\d+)/gu), ([, count]) => Number(count)));
  expect(counts.map((each) => each.reduce((a, b) => a + b))).toEqual([60, 60, 60]);
  const [before, afterOne, afterBoth] = counts.map((each) => each.slice(0, 2));
  expect(before!.reduce((a, b) => a + b)).toBeGreaterThan(30);
  expect([afterOne![0], ...afterBoth!]).toEqual([0, 0, 0]);
  expect(lines.filter((line) => /^killed web-a\d; .* after \d+ ms$/u.test(line))).toHaveLength(2);
});
