import { expect, test } from "vitest";
import { affectedBy } from "./affected.mjs";
import { GATE, quick } from "./steps.mjs";

const LIBRARY = "packages/hearsay/src";

const FILES = new Map([
  [`${LIBRARY}/entry/crdt.ts`, 'export { Counter } from "../counter.ts";'],
  [`${LIBRARY}/counter.ts`, 'import "node:fs";\nimport type { Clock } from "./clock.ts";'],
  [`${LIBRARY}/clock.ts`, ""],
  [`${LIBRARY}/counter.test.ts`, 'import {\n  Counter,\n} from "./counter.ts";'],
  [`${LIBRARY}/clock.test.ts`, '// See docs/clock.md.\nawait import("./clock.ts");'],
  ["a/by-name.test.ts", 'import { Counter } from "hearsay/crdt";'],
  ["a/process.test.ts", 'import { start } from "./test/start.ts";'],
  ["a/test/start.ts", 'import { spawn } from "node:child_process";'],
  ["a/page.test.ts", 'import { readFileSync } from "node:fs";\nreadFileSync("docs/clock.md");'],
  ["a/scan.test.ts", 'import { readdirSync } from "node:fs";\nreaddirSync(root);'],
]);
const TESTS = [...FILES.keys()]
  .filter((file) => file.endsWith(".test.ts"))
  .map((file) => ({ file, project: "library" }));

const selection = (changed: string[], files = FILES) =>
  affectedBy(changed, TESTS, (file) => files.get(file));

/** The short names of the selected tests. */
function testsFor(changed: string, files = FILES): string[] {
  const [step] = selection([changed], files)(quick);
  return step?.command.flatMap((word) => /([a-z-]+)\.test\.ts$/u.exec(word)?.[1] ?? []) ?? [];
}

const stepsFor = (...changed: string[]): string[] =>
  GATE.flatMap(selection(changed)).map(({ name }) => name);

test("a source selects the tests that import it, and the tests that may load it in another way", () => {
  const others = ["process", "page", "scan"];
  expect(testsFor(`${LIBRARY}/counter.ts`)).toEqual(["counter", "by-name", ...others]);
  // The counter imports only a type of the clock.
  expect(testsFor(`${LIBRARY}/clock.ts`)).toEqual(["clock", ...others]);
  expect(testsFor("unknown/data.bin")).toEqual(others);
});

test("a deleted source selects the tests that still import it", () => {
  const rest = new Map([...FILES].filter(([file]) => file !== `${LIBRARY}/clock.ts`));
  expect(testsFor(`${LIBRARY}/clock.ts`, rest)).toContain("clock");
});

test("a page selects the tests that name a page or list a folder", () => {
  expect(testsFor("docs/clock.md")).toEqual(["page", "scan"]);
});

test("a test file selects itself and the tests that list a folder", () => {
  expect(testsFor(`${LIBRARY}/clock.test.ts`)).toEqual(["clock", "scan"]);
});

test.each(["package-lock.json", "a/tsconfig.src.json", "scripts/gate.mjs", "vitest.config.ts"])(
  "%s selects the whole gate",
  (file) => expect(GATE.flatMap(selection([file]))).toEqual(GATE),
);

test("a check runs unless it ignores every changed file", () => {
  expect(stepsFor("docs/clock.md")).toEqual(expect.arrayContaining(["links", "guides"]));
  expect(stepsFor("docs/clock.md")).not.toContain("lint");
  expect(stepsFor("a/page.test.ts")).not.toContain("guides");
  expect(stepsFor("docs/clock.md", "a/page.test.ts")).toEqual(
    expect.arrayContaining(["lint", "guides"]),
  );
  const checks = GATE.filter(({ projects }) => projects === undefined).map(({ name }) => name);
  expect(stepsFor(`${LIBRARY}/clock.ts`)).toEqual(expect.arrayContaining(checks));
});

test("the project checks runs for every change", () => {
  const select = affectedBy(
    ["docs/clock.md"],
    [{ file: "a.test.ts", project: "checks" }],
    () => "",
  );
  expect(select(quick)).toEqual([quick]);
});

test("a step without a selected test does not run", () => {
  expect(stepsFor(`${LIBRARY}/clock.ts`)).toContain("tests");
  expect(stepsFor(`${LIBRARY}/clock.ts`)).not.toContain("slow tests");
});
