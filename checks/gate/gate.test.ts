import { spawnSync } from "node:child_process";
import * as fc from "fast-check";
import { expect, test, vi } from "vitest";
import { SEED } from "../../scripts/gate.mjs";

const GATE = new URL("../../scripts/gate.mjs", import.meta.url).href;

/** The value of an expression in a process with only these variables and the PATH. */
function evaluate(expression: string, variables: Record<string, string> = {}) {
  const source = `import * as gate from "${GATE}"; console.log(JSON.stringify(${expression}));`;
  const env = { PATH: process.env["PATH"], ...variables };
  const args = ["--input-type=module", "--eval", source];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { env, encoding: "utf8" });
  return { value: status === 0 ? (JSON.parse(stdout) as unknown) : undefined, stderr };
}

test("the gate has a few fixed seeds and patience; the nightly run has its own seeds and bounds", () => {
  const all = "[gate.seeds(2, 3), gate.promptly(500)]";
  expect(evaluate(all).value).toEqual([[1, 2], 30_000]);
  expect(evaluate(all, { HEARSAY_NIGHTLY: "70" }).value).toEqual([[70, 71, 72], 500]);
  expect(evaluate(all, { HEARSAY_NIGHTLY: "yes" }).stderr).toContain("must be a seed");
});

test("a seed that once failed runs in the gate and at night, but not in a run of chosen seeds", () => {
  const all = "gate.seeds(2, 3, [71, 900])";
  expect(evaluate(all).value).toEqual([1, 2, 71, 900]);
  expect(evaluate(all, { HEARSAY_NIGHTLY: "70" }).value).toEqual([70, 71, 72, 900]);
  expect(evaluate(all, { HEARSAY_NIGHTLY: "70", HEARSAY_SEEDS: "1" }).value).toEqual([70]);
});

test("the seed of a complete nightly run selects one group of the expensive tests", () => {
  const turns = "[0, 1, 2, 8].filter(gate.hasTurn)";
  expect(evaluate(turns).value).toEqual([]);
  expect(evaluate(turns, { HEARSAY_NIGHTLY: "71" }).value).toEqual([0, 1, 2, 8]);
  expect(evaluate(turns, { HEARSAY_NIGHTLY: "71", HEARSAY_TURNS: "one" }).value).toEqual([1, 8]);
});

test("a missing program skips its tests, and fails them in CI", () => {
  const both = '[gate.lacksProgram("node"), gate.lacksProgram("no-such-program")]';
  expect(evaluate(both)).toEqual({
    value: [false, true],
    stderr: expect.stringContaining("SKIPPED: no-such-program is not installed"),
  });
  expect(evaluate(both, { CI: "true" })).toEqual({
    value: undefined,
    stderr: expect.stringContaining("with CI=true nothing is skipped"),
  });
});

test("property tests have the seed of the run", async () => {
  await expect(fc.assert(fc.property(fc.nat(), () => false))).rejects.toThrow(`seed: ${SEED},`);
});

test("polls go on after vitest's one second", async () => {
  const end = performance.now() + 1200;
  const isOver = (): boolean => performance.now() > end;
  await Promise.all([
    (async () => await expect.poll(isOver).toBe(true))(),
    vi.waitFor(() => expect(isOver()).toBe(true)),
    vi.waitUntil(isOver),
  ]);
});
