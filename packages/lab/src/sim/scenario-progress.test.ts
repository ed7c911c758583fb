import { expect, it } from "vitest";
import { runScenario } from "hearsay/sim";
import { runScenarioWith, ScenarioRunner } from "hearsay/internal";
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import { ScenarioProgress } from "./scenario-progress.ts";

const SCENARIO = `cluster a b c d seed=7
run 10s
kill b
run 90s
members a
----
`;

it("runs a scenario in parts with the same results", () => {
  const progress = new ScenarioProgress(SCENARIO, false, new MemoryTerminal());
  const reported = progress.first(() =>
    runScenarioWith(SCENARIO, progress.runner(new ScenarioRunner())),
  );
  expect(progress.second(() => runScenario(SCENARIO))).toBe(reported);
  expect(reported).toMatch(/b.*dead/u);
});
