/** The saved plans: those of fixed bugs pass, and each expected bug still shows in its plan. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { firstMachines, parsePlan } from "./plan/plan.ts";
import { parseStep } from "./plan/step.ts";
import { runPlan } from "./run/run.ts";
import { EXPECTED } from "./verdict/expected.ts";
import { describeFinding, judge, unexpected } from "./verdict/verdict.ts";

const cwd = join(import.meta.dirname, "plans");
const read = (file: string): string => readFileSync(join(cwd, file), "utf8");
const verdictOf = async (file: string) => judge(await runPlan(parsePlan(read(file))));

/**
 * The checkers allow some reports without demanding them. If a fix has added or removed such a
 * report, its plan says so in a comment: `# Reported: CODE` or `# Not reported: CODE`.
 */
test.each(globSync("fixed/**/*.plan", { cwd }).toSorted())("%s passes", async (file) => {
  const text = read(file);
  const run = await runPlan(parsePlan(text));
  expect(unexpected(judge(run)).map(describeFinding)).toEqual([]);
  expect(run.history.log.filter((line) => line.includes("no workload with the action"))).toEqual(
    [],
  );
  const isReported = (code = "") => run.history.instances.some((it) => it.hasReported(code));
  for (const [line, kind, code] of text.matchAll(/^# (Reported|Not reported): (\w+)$/gmu)) {
    expect(isReported(code), line).toBe(kind === "Reported");
  }
});

test("no saved plan names a machine that it never starts", () => {
  const unknown = globSync("**/*.plan", { cwd }).flatMap((file) => {
    const plan = parsePlan(read(file));
    const steps = plan.steps.map(parseStep);
    const starts = steps.filter(({ verb }) => ["start", "restart", "move"].includes(verb));
    const started = starts.flatMap((it) => it.machines);
    const known = new Set(["leader", ...firstMachines(plan.service), ...started]);
    return steps.some((it) => it.machines.some((name) => !known.has(name))) ? [file] : [];
  });
  expect(unknown).toEqual([]);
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
