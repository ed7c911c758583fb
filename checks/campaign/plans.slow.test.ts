/** The saved plans: those of fixed bugs pass, and each expected bug still shows in its plan. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parsePlan } from "./plan/plan.ts";
import { runPlan } from "./run/operator.ts";
import { EXPECTED } from "./verdict/expected.ts";
import { describeFinding, judge, unexpected } from "./verdict/verdict.ts";

const cwd = join(import.meta.dirname, "plans");
const read = (file: string): string => readFileSync(join(cwd, file), "utf8");
const verdictOf = async (file: string) => judge(await runPlan(parsePlan(read(file))));

test.each(globSync("fixed/**/*.plan", { cwd }).toSorted())("%s passes", async (file) => {
  expect(unexpected(await verdictOf(file)).map(describeFinding)).toEqual([]);
});

/** The first line of a plan is a comment with the name of its kind. */
const expected = globSync("expected/*.plan", { cwd }).map(
  (file) => [/^# (.*)/u.exec(read(file))?.[1], file] as const,
);

test("each expected bug has one plan", () => {
  expect(expected.map(([kind]) => kind).toSorted()).toEqual(Object.keys(EXPECTED).toSorted());
});

test.each(expected)("it is still true that %s", async (kind, file) => {
  const verdict = await verdictOf(file);
  expect(verdict.findings.map((finding) => finding.kind)).toContain(kind);
  expect(unexpected(verdict).map(describeFinding)).toEqual([]);
});
