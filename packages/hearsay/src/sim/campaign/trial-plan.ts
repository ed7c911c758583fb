/**
 * Plans the faults of one trial: a list that a person can read, made from a seed.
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
import { optionError, Sfc32 } from "../../kernel/index.ts";
import type { Rng } from "../../kernel/index.ts";
import type { Fault } from "./fault.ts";
import { Stage } from "./stage.ts";
import { trialFaults } from "./trial-faults.ts";

export interface TrialPlanOptions {
  /** Least and most nodes. @default [2, 5] */
  readonly nodes?: readonly [least: number, most: number];
  /**
   * Names of the faults that may happen; `TRIAL_FAULTS` has all. Add `damagedFiles`, `powerFailure` and `corrupt` if your
   * program must survive them. @default all that do not destroy data
   */
  readonly faults?: readonly string[];
}

const MAX_NODES = 64;
const LEAST_ACTS = 3;
const MORE_ACTS = 12;
const PAUSES_MS = [10, 100, 500, 1000, 2000, 5000, 15_000] as const;

/** The faults of a seed, as the text that `runTrial` takes. @throws HearsayError `ERR_OPTION` */
export function planTrial(seed: number, options: TrialPlanOptions = {}): string {
  const [least, most] = options.nodes ?? [2, 5];
  if (!(Number.isInteger(least) && Number.isInteger(most) && 1 <= least && least <= most)) {
    throw optionError("nodes", "two whole numbers of 1 or more, the lesser first", [least, most]);
  }
  if (most > MAX_NODES) throw optionError("nodes", `at most ${MAX_NODES}`, most);
  const faults = trialFaults(options.faults);
  const rng = new Sfc32(seed);
  const stage = new Stage(least + rng.below(most - least + 1), rng);
  const lines = [`cluster ${stage.range} seed=${seed}`];
  const swarm = swarmOf(faults, rng);
  const acts = swarm.length === 0 ? 0 : LEAST_ACTS + rng.below(MORE_ACTS);
  for (let act = 0; act < acts; act++) {
    const fault = swarm[rng.below(swarm.length)] as Fault;
    const isPossible = stage.all.length > 1 || !NEEDS_TWO.has(fault.name);
    const commands = isPossible ? fault.commands(stage, rng) : [];
    lines.push(...commands, `run ${PAUSES_MS[rng.below(PAUSES_MS.length)]}ms`);
  }
  lines.push("calm");
  return `${lines.join("\n")}\n`;
}

/** Faults between two nodes. */
const NEEDS_TWO: ReadonlySet<string> = new Set(["partition", "cut", "clog", "delay", "narrow"]);

/**
 * Chooses half of the faults, so that unusual mixtures happen. If there are only a few, all can
 * happen.
 */
function swarmOf(faults: readonly Fault[], rng: Rng): readonly Fault[] {
  const drawn = faults.filter(() => rng.below(2) === 0);
  return drawn.length === 0 ? faults : drawn;
}
