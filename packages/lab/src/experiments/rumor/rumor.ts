/**
 * Experiments with rumor mongering.
 * @module
 */
import { Repaired, RumorMongering } from "hearsay/broadcast";
import { resolveRumorConfig, RUMOR_DEFAULTS } from "hearsay/internal";
import type { RumorConfig, RumorExpiry } from "hearsay/broadcast";
import type { Tenant } from "hearsay/kernel";
import { experiment } from "../experiment.ts";
import type { Experiment, PlotSpec } from "../experiment.ts";
import { flag, valuesIn, whole, word } from "../option-table.ts";
import type { OptionSpec, ParametersOf } from "../option-table.ts";
import { Epidemic, EPIDEMIC_MEASURES, EPIDEMIC_OPTIONS, EPIDEMIC_STATES } from "./epidemic.ts";
import type { EpidemicProtocol } from "./epidemic.ts";

const D = RUMOR_DEFAULTS;

/**
 * There is no option for `intervalMs`, because the protocol's interval is the cycle length of the
 * experiment.
 */
const RUMOR_CONFIG = {
  direction: word(
    D.direction,
    ["push", "pull", "pushpull"],
    "which side sends rumors in a contact",
  ),
  fanout: whole(D.fanout, "peers contacted in a cycle", { least: 1, most: 64 }),
  response: word(
    D.response,
    ["blind", "feedback"],
    "which contacts make a node lose interest: all, or those with a peer that knew the rumor",
  ),
  interest: word(
    D.interest,
    ["coin", "counter"],
    "how a node loses interest: at random, or by a counter",
  ),
  k: whole(
    D.k,
    "contacts until a node stops, or a chance of 1 in k to stop at each contact; 0 to stop only at the expiry",
  ),
  resetOnNeed: flag(D.resetOnNeed, "a peer that did not know the rumor resets the counter"),
  minimization: flag(D.minimization, "if both nodes know a rumor, only the smaller counter grows"),
  judged: word(
    D.judged,
    ["cycleStart", "atOnce"],
    "feedback is about the start of the cycle, or about the moment of the contact",
  ),
  connectionLimit: whole(0, "contacts that a node accepts in a cycle; 0 for no limit"),
  huntLimit: whole(D.huntLimit, "further peers tried after a refusal", { most: 1_000_000 }),
  expiry: word(
    "none",
    ["none", "afterMs", "afterPushes", "afterRounds"],
    "an additional limit that ends a rumor",
  ),
  packetBytes: whole(D.packetBytes, "size of a packet, bytes"),
  maxHot: whole(D.maxHot, "maximum number of rumors that a node spreads at the same time"),
  maxOrigins: whole(D.maxOrigins, "origins that are remembered"),
} satisfies Record<keyof Omit<RumorConfig, "intervalMs">, OptionSpec>;

export const RUMOR_OPTIONS = {
  ...RUMOR_CONFIG,
  expiryLimit: whole(10, "ms, pushes or rounds until the expiry", { least: 1 }),
};

const OPTIONS = { ...EPIDEMIC_OPTIONS, ...RUMOR_OPTIONS };

type Parameters = ParametersOf<typeof OPTIONS>;

const STATES: PlotSpec<Parameters> = {
  kind: "curve",
  title: "Susceptible, infective and removed nodes",
  x: "cycle",
  y: "susceptible",
  with: ["infective", "removed"],
  colours: [0, 1, 5],
  stays: true,
};

const INFECTION: PlotSpec<Parameters> = {
  kind: "curve",
  title: "Infection",
  x: "cycle",
  y: "within",
  stays: true,
  theory: { name: "mean field, no node stops", at: meanField },
};

export function rumorConfig(
  parameters: ParametersOf<typeof RUMOR_OPTIONS> & { readonly cycleMs: number },
): RumorConfig {
  const { k, connectionLimit, expiry, expiryLimit, cycleMs } = parameters;
  return resolveRumorConfig({
    ...valuesIn(RUMOR_CONFIG, parameters),
    intervalMs: cycleMs,
    k: k === 0 ? Infinity : k,
    connectionLimit: connectionLimit === 0 ? Infinity : connectionLimit,
    expiry: expiry === "none" ? expiry : ({ [expiry]: expiryLimit } as never as RumorExpiry),
  });
}

function protocolOf(parameters: Parameters): EpidemicProtocol {
  const { repairMs } = parameters;
  const config = rumorConfig(parameters);
  const machines = new Map<Tenant, RumorMongering>();
  return {
    make: ({ name }, sampler) => {
      const rumor = new RumorMongering({ name, epoch: 1, sampler, config });
      const tenant =
        repairMs === 0 ? rumor : new Repaired(rumor, { sampler, intervalMs: repairMs });
      if (repairMs > 0) machines.set(tenant as never, rumor);
      return tenant as never;
    },
    staying: (lacking) => staying(parameters, lacking),
    hasStates: true,
    copiesIn: (message) => ("rumors" in message ? (message.rumors as unknown[]).length : 0),
    isQuiet: (tenant) =>
      (machines.get(tenant) ?? (tenant as never as RumorMongering)).hotCount === 0,
  };
}

const SPREAD = experiment(OPTIONS, {
  name: "spread",
  description: "one rumor spreads until no node sends it any more",
  lesson:
    "A rumor spreads quickly, but dies out before all nodes have it, because most nodes soon contact peers that already know it, and stop. With a larger k they stop later, so fewer nodes are missed and more messages are sent.",
  measures: { ...EPIDEMIC_MEASURES, ...EPIDEMIC_STATES },
  plots: [STATES, INFECTION],
  check: (parameters) => new Epidemic(protocolOf(parameters), parameters, 1),
  run: (parameters, seed) => new Epidemic(protocolOf(parameters), parameters, seed).run(),
});

/**
 * Returns the probability that a node without the rumor still lacks it after one cycle: no push
 * reaches the node, or its own pulls fail, or both, depending on the direction.
 */
function staying({ direction, fanout }: Parameters, lacking: number): number {
  const missed = Math.exp(-fanout * (1 - lacking));
  const asked = lacking ** fanout;
  return direction === "push" ? missed : direction === "pull" ? asked : missed * asked;
}

function meanField(parameters: Parameters, x: readonly number[]): readonly number[] {
  const curve = [1 / parameters.n];
  for (let cycle = 1; cycle <= (x.at(-1) ?? 0); cycle++) {
    const lacking = 1 - (curve[cycle - 1] as number);
    curve.push(1 - lacking * staying(parameters, lacking));
  }
  return x.map((cycle) => curve[cycle] ?? NaN);
}

export const RUMOR_EXPERIMENTS: readonly Experiment[] = [SPREAD] as never;
