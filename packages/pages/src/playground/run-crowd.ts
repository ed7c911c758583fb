/**
 * Runs the scenario of a crowd and keeps what its pictures need: the state of each node after each
 * round.
 * @module
 */
import { CrowdScenario } from "@hearsay/lab/crowds";
import type { CrowdMoment } from "@hearsay/lab/crowds";
import { runScenarioWith } from "hearsay/internal";
import { tooMuch } from "./scenario-lines.ts";
import type { RunSpan } from "./scenario-lines.ts";

/** A command of the scenario, and the round in which it ran. */
export interface CrowdMark {
  readonly round: number;
  readonly text: string;
}

export interface CrowdRun {
  readonly type: "crowd";
  /** The state after each round, from round 0. */
  readonly moments: readonly CrowdMoment[];
  readonly marks: readonly CrowdMark[];
  /** When each `run` command ran. */
  readonly spans: readonly RunSpan[];
  /** The last round. */
  readonly endsAt: number;
  /** The scenario with the results below each block, as a file for `hearsay sim run`. */
  readonly file: string;
}

/**
 * The maximum number of nodes in a crowd of the playground, which keeps every node's state for
 * every round in memory. Larger scenarios are rejected and must be run on the command line.
 */
const MAX_NODES = 1000;
const MAX_ROUNDS = 500;

/**
 * @throws HearsayError if a line cannot be parsed or executed, or exceeds the playground's limits
 */
export function runCrowd(text: string): CrowdRun {
  const moments: CrowdMoment[] = [];
  const marks: CrowdMark[] = [];
  const spans: RunSpan[] = [];
  const scenario = new CrowdScenario((moment) => {
    if (moment.states.length > MAX_NODES) throw tooMuch(`${MAX_NODES} nodes in a crowd`);
    if (moment.round > MAX_ROUNDS) throw tooMuch(`${MAX_ROUNDS} rounds`);
    moments[moment.round] = moment;
  });
  const file = runScenarioWith(text, {
    run: (line) => {
      const from = moments.length - 1;
      const output = scenario.run(line);
      const to = moments.length - 1;
      const commandText = line.text.trim();
      if (commandText.startsWith("run")) spans.push({ line: line.number, from, to });
      else marks.push({ round: to, text: commandText });
      return output;
    },
  });
  return { type: "crowd", moments, marks, spans, endsAt: moments.length - 1, file };
}
