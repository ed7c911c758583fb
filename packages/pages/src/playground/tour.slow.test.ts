import { runCrowdScenario } from "@hearsay/lab/crowds";
import { runScenario } from "hearsay/sim";
import { describe, expect, it } from "vitest";
import { momentOf, viewsOf } from "./moment.ts";
import { runCluster } from "./run-cluster.ts";
import { runText } from "./run.ts";
import { STARTS } from "./starts.ts";
import { CHAPTERS } from "./tour.ts";

describe.each(CHAPTERS)("the chapter $name", ({ choices, frames, outcome }) => {
  it.each(choices)("has frames in order of time and complete captions: $name", ({ scenario }) => {
    const run = runText(scenario);
    const reported = frames(run);
    expect(reported.map(({ at }) => at)).toEqual(
      reported.map(({ at }) => at).toSorted((a, b) => a - b),
    );
    for (const { at, title, text } of reported) {
      expect(at).toBeGreaterThanOrEqual(0);
      expect(at).toBeLessThanOrEqual(run.endsAt);
      expect(`${title} ${text} ${outcome(run)}`).not.toMatch(/NaN|Infinity| -\d|undefined /u);
    }
    const runFile = run.type === "crowd" ? runCrowdScenario : runScenario;
    if (scenario === choices[0]?.scenario) expect(runFile(run.file)).toBe(run.file);
  });
});

it("shows the flapping member as dead, degraded and recovered", () => {
  const { choices, frames } = CHAPTERS.find(({ id }) => id === "flap")!;
  const [run] = runCluster(choices[0]!.scenario);
  const times = frames(run).map(({ at }) => at);
  expect(times.map((at) => [...momentOf(run, at).degraded].join())).toEqual([
    "",
    "",
    "n4",
    "n4",
    "",
  ]);
  const seeing = (state: string, at = 0) =>
    [...viewsOf(run, "n4", at).values()].filter((seen) => seen === state);
  expect(seeing("dead", times[1])).toHaveLength(4);
  expect(seeing("alive", times[3])).toHaveLength(5);
  expect(run.file).toMatch(/^n4 +alive .* degraded/mu);
});

it("shows a crash within a second, and a lost host only after its suspicion", () => {
  const { choices, frames } = CHAPTERS.find(({ id }) => id === "host")!;
  const [run, explain] = runCluster(choices[0]!.scenario);
  const [, , , crashKnown = 0, suspected = 0, lossKnown = 0] = frames(run).map(({ at }) => at);
  const seen = (about: string, at: number): unknown[] => {
    const views = viewsOf(run, about, at);
    return [...new Set(["n1", "n3", "n4", "n6"].map((observer) => views.get(observer)))];
  };
  expect(crashKnown).toBeLessThan(3000);
  expect([seen("n2", crashKnown), seen("n5", crashKnown)]).toEqual([["dead"], ["alive"]]);
  expect(seen("n5", suspected)).toContain("suspect");
  expect(lossKnown - suspected).toBeGreaterThan(2900);
  expect(seen("n5", lossKnown)).toEqual(["dead"]);
  expect(explain(lossKnown, "n1", "n2").join()).toContain("its process crashed");
  expect(explain(lossKnown, "n1", "n5").join()).not.toContain("crashed");
});

it.each(STARTS)("has a scenario to begin with that runs: %s", (_, scenario) => {
  expect(runText(scenario).endsAt).toBeGreaterThan(0);
});
