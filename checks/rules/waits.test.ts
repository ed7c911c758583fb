import { expect, test } from "vitest";
import { checkWaits } from "./waits.mjs";

function rules(text: string, file = "packages/hearsay/src/node/a.test.ts"): string[] {
  return checkWaits(new Map([[file, text]])).map(({ rule }) => rule);
}

const SLEEP = "await new Promise((resolve) => setTimeout(resolve, 50));";

test.each([
  SLEEP,
  "const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));",
  'import { setTimeout as nap } from "node:timers/promises"; await nap(50);',
  `for (let i = 0; i < 5; i++) ${SLEEP}`,
  `while (!isSo()) for (const node of nodes) ${SLEEP}`,
  `// Real time:\n${SLEEP}`,
  `// Real time: this is about another line.\nstart();\n${SLEEP}`,
])("a fixed sleep is refused: %s", (text) => {
  expect(rules(text)).toEqual(["fixed-sleep"]);
});

test.each([
  "await vi.waitFor(look, 1000);",
  "await vi.waitFor(look, { timeout: 8000 });",
  "await expect.poll(look, { interval: 5, timeout: 8000 }).toBe(1);",
  "const SOON_MS = 500; const seen = { timeout: SOON_MS }; await vi.waitUntil(look, seen);",
  "await until(look, 1000);",
])("a short poll is refused: %s", (text) => {
  expect(rules(text)).toEqual(["short-poll"]);
});

test.each([
  `while (!isSo()) ${SLEEP}`,
  `// Virtual timers: they run on simulated machines.\nstart();\n${SLEEP}`,
  `for (;;) { if (isSo()) break; ${SLEEP} }`,
  `// Real time: the pause is the fault,\n// and may be longer.\n${SLEEP}`,
  'await cluster.sleep("5s"); platform.setTimeout(look, 5); await cluster.until(look, 5);',
  "await vi.waitFor(look); await expect.poll(look, { timeout: 60_000 }).toBe(1);",
  "await until(look, promptly(1000));",
])("this is no bet: %s", (text) => {
  expect(rules(text)).toEqual([]);
});

test("helpers of tests, checks and examples are examined; the product and nightly tests are not", () => {
  for (const file of ["interop/test/a.ts", "checks/a.mjs", "examples/a.mjs"]) {
    expect(rules(SLEEP, file), file).toEqual(["fixed-sleep"]);
  }
  for (const file of ["packages/agent/src/a.ts", "interop/a.nightly.test.ts"]) {
    expect(rules(SLEEP, file), file).toEqual([]);
  }
});
