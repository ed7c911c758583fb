/**
 * Measures push-sum round by round: how fast all nodes converge to the mean, and whether the totals
 * of the sums and the weights are conserved.
 * @see Kempe, Dobra, Gehrke 2003, section 2
 * @module
 */
import { Sfc32 } from "hearsay/kernel";
import { PushSum } from "hearsay/aggregation";
import { resolvePushSumConfig } from "hearsay/internal";
import { Crowd } from "hearsay/sim";
import { NETWORK_OPTIONS, networkOf } from "../crowd/crowd-options.ts";
import { experiment } from "../experiment.ts";
import type { Sample } from "../experiment.ts";
import { whole, word } from "../option-table.ts";
import type { OptionSpec, ParametersOf } from "../option-table.ts";
import { reportProgress } from "../../workers/parts.ts";

const OPTIONS = {
  n: whole(1000, "nodes", { least: 2, most: 16_000_000 }),
  cycles: whole(60, "number of rounds", { least: 1, most: 999 }),
  hosting: word(
    "rounds",
    ["rounds", "events"],
    "synchronous rounds, or an independent timer on each node",
  ),
  of: word("mean", ["mean", "sum"], "weight 1 at all nodes, or at only one node"),
  cycleMs: whole(1000, "length of a round, ms", { least: 1, most: 600_000 }),
  ...NETWORK_OPTIONS,
} satisfies Record<string, OptionSpec>;

type Parameters = ParametersOf<typeof OPTIONS>;

/**
 * The number of rounds over which the convergence factor is measured. In later rounds,
 * floating-point precision limits the convergence.
 */
const MEASURED = 40;

function machinesOf(parameters: Parameters, seed: number): Crowd {
  const rng = new Sfc32(seed, 4);
  const config = resolvePushSumConfig({ intervalMs: parameters.cycleMs, cycles: 1000 });
  return new Crowd({
    seed,
    size: parameters.n,
    ...networkOf(parameters),
    tenants: ({ self, oracle }) => {
      const weight = parameters.of === "mean" || self === 0 ? 1 : 0;
      const options = { aggregate: "x", value: rng.unit(), weight, sampler: oracle, config };
      return [new PushSum(options)];
    },
  });
}

function run(parameters: Parameters, seed: number): Sample {
  const { cycles, hosting, cycleMs, n } = parameters;
  const crowd = machinesOf(parameters, seed);
  const machines = crowd.live.map((node) => crowd.tenant(node, 0) as PushSum);
  if (hosting === "rounds") crowd.round(0);
  const massOf = (): readonly [sum: number, weight: number] => {
    let [sum, weight] = [0, 0];
    for (const { mass } of machines) {
      sum += mass.sum;
      weight += mass.weight;
    }
    return [sum, weight];
  };
  const [sum, weight] = massOf();
  const truth = sum / weight;
  const variances: number[] = [];
  const worsts: number[] = [];
  const look = (): void => {
    let [squares, worst] = [0, 0];
    for (const machine of machines) {
      const off = (machine.estimate(crowd.now).value ?? Infinity) / truth - 1;
      squares += off * off;
      worst = Math.max(worst, Math.abs(off));
    }
    variances.push(squares / n);
    worsts.push(worst);
  };
  look();
  for (let cycle = 0; cycle < cycles; cycle++) {
    if (hosting === "rounds") crowd.round(cycleMs);
    else crowd.run(cycleMs);
    look();
    reportProgress((cycle + 1) / cycles);
  }
  const measured = Math.min(cycles, MEASURED);
  const [sumNow, weightNow] = massOf();
  const until = (limit: number): number => worsts.findIndex((worst) => worst <= limit);
  return {
    factor: [((variances[measured] as number) / (variances[0] as number)) ** (1 / measured)],
    tenth: [until(0.1)],
    thousandth: [until(1e-3)],
    millionth: [until(1e-6)],
    sumDrift: [Math.abs(sumNow / sum - 1)],
    weightDrift: [Math.abs(weightNow / weight - 1)],
    cycle: variances.map((_, index) => index),
    variance: variances,
  };
}

export const PUSH_SUM = experiment(OPTIONS, {
  name: "push-sum",
  description: "in each round, every node sends half of its sum to a peer",
  lesson:
    "No node waits for an answer. Each node sends half of its sum and half of its weight to a peer, so the totals over all nodes stay the same. Every estimate converges to the mean, and each round halves the variance, which gives a straight line on this axis.",
  measures: {
    factor:
      "variance of the estimates after a round, relative to the previous round, over up to 40 rounds",
    tenth: "rounds until all estimates are within a tenth; -1 for never",
    thousandth: "rounds until all estimates are within a thousandth",
    millionth: "rounds until all estimates are within a millionth",
    sumDrift: "relative change of the sum over all nodes",
    weightDrift: "relative change of the sum of weights",
    cycle: "round",
    variance: "mean square of the relative errors",
  },
  plots: [
    {
      kind: "curve",
      title: "Convergence",
      x: "cycle",
      y: "variance",
      scale: "log",
    },
  ],
  check: (parameters) => machinesOf({ ...parameters, n: 2 }, 1),
  run,
});
