/**
 * Plans the faults of one trial, as a human-readable list that is derived from a seed.
 *
 *     cluster n1..n3 seed=7
 *     partition n1 | n2 n3
 *     run 2000ms
 *     disk n2 full
 *     run 500ms
 *     calm
 *
 * @module
 */
import { Sfc32 } from "../../../hearsay/src/core/kernel/index.ts";
import { optionNames } from "../option-tables.ts";
import type { OptionNames } from "../option-tables.ts";
import { hasPartialFaults, insertPartialFaults } from "./partial-faults.ts";
import { appendFaults, checkNodeRange, pickOne, swarmOf } from "./planning.ts";
import type { Pace } from "./planning.ts";
import { PlannedNodes } from "./planned-nodes.ts";
import { trialFaults } from "./trial-faults.ts";

export interface TrialPlanOptions {
  /** The minimum and maximum number of nodes. @default [2, 5] */
  readonly nodes?: readonly [least: number, most: number];
  /**
   * The names of the faults that may occur, from `TRIAL_FAULTS`. Add `damagedFiles`, `powerFailure`
   * and `corrupt`, which destroy data, if your program must survive them. `vanish`, `reject`, `proxy`
   * and `fullAcceptQueue` also occur only if you name them.
   * @default all other faults
   */
  readonly faults?: readonly string[];
}

export const TRIAL_PLAN_OPTIONS: OptionNames<TrialPlanOptions> = optionNames<TrialPlanOptions>({
  nodes: "[min, max]",
  faults: "names of faults",
});

/**
 * The limit is low because complete nodes are slow to simulate, and a campaign has hundreds of
 * trials.
 */
const MAX_NODES = 64;
/** The waits range from less than a probe interval to more than a suspicion timeout. */
const PACE: Pace = {
  minFaults: 3,
  maxFaults: 14,
  waitsMs: [10, 100, 500, 1000, 2000, 5000, 15_000],
};

/**
 * Returns the list of faults for a seed, in the format that `runTrial` accepts.
 * @throws HearsayError `ERR_OPTION`
 */
export function planTrial(seed: number, options: TrialPlanOptions = {}): string {
  TRIAL_PLAN_OPTIONS.resolve(options);
  const [min, max] = options.nodes ?? [2, 5];
  checkNodeRange([min, max], 1, MAX_NODES);
  const faults = trialFaults(options.faults);
  const rng = new Sfc32(seed);
  const nodes = min + rng.below(max - min + 1);
  const planned = new PlannedNodes(nodes, rng);
  const lines = [`cluster ${planned.range} seed=${seed}`];
  const drawn = swarmOf(faults, rng);
  const swarm = drawn.length === 0 ? faults : drawn;
  if (swarm.length > 0) {
    appendFaults(lines, PACE, rng, () => {
      const fault = pickOne(swarm, rng);
      const isPossible = planned.all.length > 1 || !NEEDS_TWO.has(fault.name);
      return isPossible ? fault.commands(planned, rng) : [];
    });
  }
  lines.push("calm");
  if (options.faults === undefined && hasPartialFaults(seed))
    insertPartialFaults(lines, seed, nodes);
  return `${lines.join("\n")}\n`;
}

/** The faults that need at least two nodes. */
const NEEDS_TWO: ReadonlySet<string> = new Set(["partition", "cut", "clog", "delay", "narrow"]);
