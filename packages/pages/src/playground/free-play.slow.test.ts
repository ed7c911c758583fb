import { runCrowdScenario } from "@hearsay/lab/crowds";
import { Sfc32 } from "hearsay/kernel";
import { runScenario } from "hearsay/sim";
import { expect, it } from "vitest";
import { networkActions, nodeActions } from "./commands.ts";
import { runText } from "./run.ts";
import { STARTS } from "./starts.ts";
import { editTime, withCommand } from "./scenario-edit.ts";

const ACTIONS = 8;
/** The pages are checked without Node's types, so they cannot import `scripts/gate.mjs`. */
declare const process: { readonly env: Readonly<Record<string, string | undefined>> };
const CROWD = process.env["HEARSAY_NIGHTLY"] ? 400 : 60;

it.each(STARTS)(
  "saves a scenario with actions at any time, which hearsay sim runs to the same trace: %s",
  (_, start) => {
    const rng = new Sfc32(7);
    const pick = (below: number): number => rng.below(below);
    let scenario = start.replace("crowd 400", `crowd ${CROWD}`);
    for (let i = 0; i < ACTIONS; i++) {
      const run = runText(scenario);
      const at = editTime(run, rng.unit() * run.endsAt);
      const actions = [...nodeActions(run, at, `n${1 + pick(5)}`), ...networkActions(run, at)];
      const action = actions[pick(actions.length)];
      if (action === undefined || action.obstacle !== undefined) continue;
      const changed = withCommand(scenario, run, at, action.command).scenario;
      try {
        runText(changed);
      } catch {
        // The page shows why this is not possible, and keeps the scenario.
        continue;
      }
      scenario = changed;
    }
    expect(scenario.split("\n").length).toBeGreaterThan(start.split("\n").length + 3);
    const run = runText(scenario);
    const runFile = run.type === "crowd" ? runCrowdScenario : runScenario;
    expect(runFile(run.file)).toBe(run.file);
    expect(runText(run.file)).toEqual({ ...run, spans: expect.anything() });
  },
);
