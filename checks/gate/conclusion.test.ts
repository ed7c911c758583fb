import { expect, test } from "vitest";
import { conclusion, cpuSecondsOf, sum, tally } from "./conclusion.mjs";
import type { Step } from "./conclusion.mjs";

const counting = { name: "docs", command: [], counts: true };
const tests = { ...counting, name: "tests", needsPassed: true };
const single = { name: "lint", command: [], counts: false };

test("a step that counts is believed", () => {
  expect(tally({ step: counting, code: 0, output: "docs: 12 passed, 0 failed\n" })).toEqual({
    passed: 12,
    failed: 0,
  });
  expect(tally({ step: tests, code: 1, output: "3 passed, 2 failed, 1 skipped\n" })).toEqual({
    passed: 3,
    failed: 2,
  });
});

test("the last count is the one that counts, in colour too", () => {
  const output =
    "1 passed, 0 failed\nnoise: 9 passed, 9 failed later\n\u001B[32m2 passed, 1 failed\u001B[39m\n";
  expect(tally({ step: tests, code: 1, output })).toEqual({ passed: 2, failed: 1 });
});

test("a step that does not count adds no test, and can fail", () => {
  expect(tally({ step: single, code: 0, output: "" })).toEqual({ passed: 0, failed: 0 });
  expect(tally({ step: single, code: 2, output: "5 passed, 0 failed" })).toEqual({
    passed: 0,
    failed: 1,
  });
  expect(tally({ step: single, code: null, output: "" })).toEqual({ passed: 0, failed: 1 });
});

test("a step that loses its count has failed", () => {
  expect(tally({ step: counting, code: 0, output: "Segmentation fault" }).failed).toBe(1);
});

test("a bad end without a failure to show is a failure", () => {
  expect(tally({ step: counting, code: 1, output: "7 passed, 0 failed" })).toEqual({
    passed: 7,
    failed: 1,
  });
  expect(tally({ step: counting, code: null, output: "7 passed, 0 failed" }).failed).toBe(1);
});

test("a test run without a test is a failure; a check with nothing to check is not", () => {
  expect(tally({ step: tests, code: 0, output: "0 passed, 0 failed, 4 skipped" }).failed).toBe(1);
  expect(tally({ step: counting, code: 0, output: "docs: 0 passed, 0 failed" }).failed).toBe(0);
});

test("the sum is over all steps", () => {
  expect(
    sum([
      { passed: 1, failed: 2 },
      { passed: 3, failed: 4 },
    ]),
  ).toEqual({ passed: 4, failed: 6 });
  expect(sum([])).toEqual({ passed: 0, failed: 0 });
});

test("a step's CPU time is that of the shell and its children, for users and the system", () => {
  expect(cpuSecondsOf("0m0.250000s 0m0.000000s\n2m3.500s 0m1,250s\n")).toBe(125);
});

const result = (step: Step, output: string, code = 1) => ({
  step,
  code,
  output,
  seconds: 61.4,
  cpuSeconds: 8.7,
});
const failing = (count: number) => {
  const names = Array.from({ length: count }, (_, index) => `FAILED  claim ${index + 1}\n`);
  return `${names.join("")}9 passed, ${count} failed\n`;
};

test("the log ends with the names of what failed, and the sum", () => {
  const output = "FAILED  a.test.ts > sends\n        FAILED  not a claim\n8 passed, 1 failed\n";
  const types = { ...single, name: "types" };
  expect(
    conclusion([
      result(tests, output),
      result(counting, "docs: 3 passed, 0 failed\n", 0),
      result(types, "a.ts(1,2): error\n\n"),
    ]),
  ).toEqual([
    "FAILED  61 s, CPU   9 s  tests: 8 passed, 1 failed",
    "ok      61 s, CPU   9 s  docs: 3 passed, 0 failed",
    "FAILED  61 s, CPU   9 s  types",
    "",
    "tests: a.test.ts > sends",
    "types: a.ts(1,2): error",
    "11 passed, 2 failed",
  ]);
});

test("a log without a failure names none", () => {
  expect(conclusion([result(single, "FAILED  to be clever\n", 0)])).toEqual([
    "ok      61 s, CPU   9 s  lint",
    "0 passed, 0 failed",
  ]);
});

test("scanned files are not tests, findings are failures, and figures are repeated", () => {
  const scan = { ...counting, name: "names" };
  expect(
    conclusion([
      result(tests, "FIGURE  the pack: 9 kB\n8 passed, 0 failed\n", 0),
      result(counting, "docs: 900 files scanned, 0 failed\n", 0),
      result(scan, "FAILED  a.ts:1\nnames: 700 files scanned, 1 failed\n"),
    ]),
  ).toEqual([
    "ok      61 s, CPU   9 s  tests: 8 passed, 0 failed",
    "ok      61 s, CPU   9 s  docs: 900 files scanned, 0 failed",
    "FAILED  61 s, CPU   9 s  names: 700 files scanned, 1 failed",
    "the pack: 9 kB",
    "",
    "names: a.ts:1",
    "8 passed, 1 failed",
  ]);
});

test("a scan that exits with an error has failed, also without a finding", () => {
  expect(tally({ step: counting, code: 1, output: "7 files scanned, 0 failed" }).failed).toBe(1);
});

test("at most 20 failures are named, of each step some, and the others are counted", () => {
  const lines = conclusion([result(tests, failing(500)), result(counting, failing(2))]);
  const named = lines.slice(lines.indexOf("") + 1);
  expect(named).toHaveLength(22);
  expect(named.slice(16)).toEqual([
    "tests: claim 17",
    "tests: claim 18",
    "docs: claim 1",
    "docs: claim 2",
    "and 482 more",
    "18 passed, 502 failed",
  ]);
});
