import { runCrowdScenario } from "@hearsay/lab/crowds";
import { runScenario } from "hearsay/sim";
import { describe, expect, it } from "vitest";
import { runText } from "./run.ts";
import { STARTS } from "./starts.ts";
import { CHAPTERS } from "./tour.ts";

describe.each(CHAPTERS)("the chapter $name", ({ choices, frames, outcome }) => {
  it.each(choices)("has frames in order of time and whole words: $name", ({ story }) => {
    const run = runText(story);
    const told = frames(run);
    expect(told.map(({ at }) => at)).toEqual(told.map(({ at }) => at).toSorted((a, b) => a - b));
    for (const { at, title, text } of told) {
      expect(at).toBeGreaterThanOrEqual(0);
      expect(at).toBeLessThanOrEqual(run.endsAt);
      expect(`${title} ${text} ${outcome(run)}`).not.toMatch(/NaN|Infinity| -\d|undefined /u);
    }
    const runFile = run.type === "crowd" ? runCrowdScenario : runScenario;
    if (story === choices[0]?.story) expect(runFile(run.file)).toBe(run.file);
  });
});

it.each(STARTS)("has a story to begin with that runs: %s", (_, story) => {
  expect(runText(story).endsAt).toBeGreaterThan(0);
});
