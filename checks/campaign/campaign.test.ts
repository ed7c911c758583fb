/** What the seeds draw, and how plans are written, shrunk and judged. */
import { describe, expect, test } from "vitest";
import { drawPlan } from "./plan/draw.ts";
import { CHOICES, formatPlan, hasDefaultOptions, parsePlan } from "./plan/plan.ts";
import type { Plan } from "./plan/plan.ts";
import { shrinkPlan } from "./plan/shrink.ts";
import { FAULT_KINDS } from "./plan/step.ts";
import { runPlan } from "./run/run.ts";
import { exceededBounds } from "./verdict/costs.ts";
import { WORKLOADS } from "./workloads/index.ts";

const verbsOf = ({ steps }: Plan) => steps.map((step) => step.split(" ")[0]!);

describe("of 1,000 seeds,", () => {
  const plans = Array.from({ length: 1000 }, (_, i) => drawPlan(i + 1));

  test("at least half have default options and generated names", () => {
    expect(plans.filter(({ service }) => hasDefaultOptions(service)).length).toBeGreaterThan(500);
  });

  test("at least half have one, two or three instances", () => {
    expect(plans.filter(({ service }) => service.size <= 3).length).toBeGreaterThan(500);
  });

  test.each(Object.entries(CHOICES))("some have each choice of %s", (name, choices) => {
    const drawn = plans.map(({ service }) => service[name as keyof typeof CHOICES]);
    expect(new Set(drawn)).toEqual(new Set(choices));
  });

  test("some have each kind of step", () => {
    const ends = ["close", "leave", "stop", "kill", "vanish", "lose", "delete"];
    const others = ["start", "wipe", "move", "open", "remove", "call", "upgrade", "roll"];
    expect(plans.flatMap(verbsOf)).toEqual(
      expect.arrayContaining([...FAULT_KINDS, ...ends, ...others]),
    );
  });

  test("each is the same after it was written and read", () => {
    expect(plans.map((plan) => parsePlan(formatPlan(plan)))).toEqual(plans);
  });
});

test("every fault meets every workload", () => {
  const met = new Set<string>();
  for (let seed = 1; seed <= 20_000; seed++) {
    const plan = drawPlan(seed);
    for (const name of plan.service.workloads)
      for (const verb of verbsOf(plan)) met.add(`${name} ${verb}`);
  }
  const features = Object.keys(WORKLOADS).filter((name) => name !== "calls" && name !== "members");
  const pairs = features.flatMap((name) => FAULT_KINDS.map((kind) => `${name} ${kind}`));
  expect(pairs.filter((pair) => !met.has(pair))).toEqual([]);
});

test.each(["service size=two", "service colour=red", "run 1000"])("%s is refused", (text) => {
  expect(() => parsePlan(text)).toThrow(/service/u);
});

test.each(["explode m1", "run 5s", "kill a", "pause m1 for ever", "loss m1", "kill"])(
  "%s is no step",
  (step) => {
    expect(() => parsePlan(`service; ${step}`)).toThrow(`"${step}" is no step`);
  },
);

test("a plan always gives the same history", async () => {
  const plan = parsePlan("service size=2 workloads=job,maps,topics; run 6000; restart m1");
  const [first, second] = [await runPlan(plan), await runPlan(plan)];
  expect(first.history.log.length).toBeGreaterThan(20);
  expect(second.history.log).toEqual(first.history.log);
});

test("a plan shrinks to the steps, the workload and the settings that its failure needs", async () => {
  const plan = parsePlan(
    "service find=dns zones=3 workloads=job,maps; pause m2; run 8000; kill m1; loss 5; close m3",
  );
  const fails = async ({ service, steps }: Plan) =>
    service.find === "dns" && service.workloads.includes("job") && steps.includes("kill m1");
  expect(formatPlan(await shrinkPlan(plan, fails))).toBe(
    "service find=dns workloads=job\nkill m1\n",
  );
});

test.each([
  ["one expensive history passes", [1, 1, 1, 1, 2.4], []],
  ["an expensive median fails", [1, 1, 2, 2, 2], [expect.stringContaining("median")]],
  ["a very expensive history fails", [1, 1, 1, 1, 5], [expect.stringContaining("worst")]],
])("among the crossings of a line, %s", (_, crossings, failures) => {
  const histories = crossings.map((count) => [count]);
  expect([...exceededBounds("crossings of a slow line", histories)]).toEqual(failures);
});
