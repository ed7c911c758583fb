/**
 * Measures push-pull averaging cycle by cycle: how fast the variance between nodes falls, and how
 * accurately the nodes estimate their number.
 *
 *     cycle     0      1      2    …
 *     variance  1/12   0.30×  0.30×
 *
 * A cycle consists of rounds in which the pairs that the selector has chosen exchange their values.
 * Each of the paper's selectors is implemented as a sampler that returns a node's partner, or no
 * partner if it is not the node's turn. The state machine is the one that real nodes run.
 * @see Jelasity, Montresor, Babaoglu 2005, sections 3 and 7
 * @module
 */
import { NO_PEER, Sfc32 } from "hearsay/kernel";
import { resolveAveragingConfig, shuffle } from "hearsay/internal";
import type { PeerId, PeerSampler, Rng } from "hearsay/kernel";
import { Averaging } from "hearsay/aggregation";
import type { AggregateResult } from "hearsay";
import type { AveragingConfig, AveragingOptions } from "hearsay/aggregation";
import { Crowd } from "hearsay/sim";
import { NETWORK_OPTIONS, networkOf } from "../crowd/crowd-options.ts";
import { experiment } from "../experiment.ts";
import type { Sample } from "../experiment.ts";
import { flag, share, whole, word } from "../option-table.ts";
import type { OptionSpec, ParametersOf } from "../option-table.ts";
import { reportProgress } from "../../workers/parts.ts";

const OPTIONS = {
  n: whole(1000, "nodes", { least: 2, most: 16_000_000 }),
  cycles: whole(20, "number of cycles", { least: 1, most: 900 }),
  hosting: word(
    "rounds",
    ["rounds", "events"],
    "synchronous rounds in random order, or an independent timer on each node",
  ),
  selector: word(
    "each",
    ["each", "pm", "pmrand", "rand"],
    "pairs in a round: each node with a random one; two perfect matchings; one matching and as many random pairs; random pairs",
  ),
  start: word(
    "uniform",
    ["uniform", "peak"],
    "initial values: random from 0 to 1, or n at one node and 0 at all others",
  ),
  linkFailure: share(0, "probability that an exchange does not happen"),
  counters: whole(1, "concurrent instances of COUNT; 0 disables counting, which is faster", {
    most: 32,
  }),
  quantiles: flag(false, "also compute quantiles"),
  cycleMs: whole(1000, "length of a cycle, ms", { least: 1, most: 600_000 }),
  replyMs: whole(50, "timeout for an answer, ms", { least: 1, most: 600_000 }),
  ...NETWORK_OPTIONS,
} satisfies Record<string, OptionSpec>;

type Parameters = ParametersOf<typeof OPTIONS>;

const AGGREGATE = "x";
/** The factor by which each selector reduces the variance, without failures. */
const THEORY = {
  each: 0.5 / Math.sqrt(Math.E),
  pm: 0.25,
  pmrand: 0.5 / Math.sqrt(Math.E),
  rand: 1 / Math.E,
};

/**
 * The number of rounds over which the random pairs of a cycle are spread. It must be less than the
 * number of bits in an integer. A node is rarely in more pairs than this.
 */
const PAIR_ROUNDS = 16;

class AveragingLab {
  readonly #crowd: Crowd;
  readonly #parameters: Parameters;
  readonly #rng: Sfc32;
  /** The partner of each node in the current round. A node without a partner starts no exchange. */
  readonly #partners: Int32Array | undefined;
  readonly #means: Float64Array;

  constructor(parameters: Parameters, seed: number) {
    const { n, selector, quantiles, cycleMs, replyMs } = parameters;
    this.#parameters = parameters;
    this.#rng = new Sfc32(seed, 3);
    this.#means = new Float64Array(n);
    this.#partners = selector === "each" ? undefined : new Int32Array(n).fill(NO_PEER);
    // Use a single epoch that outlasts the experiment.
    const config = resolveAveragingConfig({
      intervalMs: cycleMs,
      replyMs,
      cycles: 1000,
      quantiles,
    });
    this.#crowd = new Crowd({
      seed,
      size: n,
      ...networkOf(parameters),
      machines: ({ oracle }) => [this.#machine(oracle, config)],
    });
  }

  /**
   * One state machine acts for all nodes, because a million separate objects would take twice as
   * long.
   */
  #machine(oracle: PeerSampler, config: AveragingConfig): Averaging {
    const { n, linkFailure } = this.#parameters;
    const chosen = this.#partners === undefined ? oracle : new Partners(this.#partners);
    const sampler = linkFailure > 0 ? new Failing(chosen, linkFailure) : chosen;
    const options = { sampler, config, nodes: n };
    return chosen instanceof Partners ? new Paired(options, chosen) : new Averaging(options);
  }

  run(): Sample {
    const { n, cycles, hosting, start, counters } = this.#parameters;
    const crowd = this.#crowd;
    if (hosting === "rounds") crowd.round(0);
    for (let node = 0; node < n; node++) {
      const value = start === "uniform" ? this.#rng.unit() : node === 0 ? n : 0;
      const command = { type: "contribute", aggregate: AGGREGATE, value, leads: node < counters };
      crowd.command(node as PeerId, "averaging", command);
    }
    const [mean, first] = this.#moments();
    let [meanNow, last] = [mean, first];
    const variances = [first];
    for (let cycle = 0; cycle < cycles; cycle++) {
      this.#cycle();
      [meanNow, last] = this.#moments();
      variances.push(last);
      reportProgress((cycle + 1) / cycles);
    }
    return {
      factor: [(last / first) ** (1 / cycles)],
      drift: [Math.abs(meanNow / mean - 1)],
      ...(counters > 0 && this.#counted()),
      sent: [crowd.counts.sent / n / cycles],
      cycle: variances.map((_, index) => index),
      variance: variances.map((variance) => variance / first),
    };
  }

  #counted(): Sample {
    const { n } = this.#parameters;
    const counts = this.#crowd.live.map((node) => this.#result(node).count ?? Infinity);
    const off = counts.map((count) => Math.abs(count / n - 1));
    return {
      count: [counts.reduce((sum, count) => sum + count, 0) / n],
      countOff: [off.reduce((max, one) => Math.max(max, one), 0)],
    };
  }

  #cycle(): void {
    const { hosting, cycleMs, selector } = this.#parameters;
    const crowd = this.#crowd;
    if (hosting === "events") return crowd.run(cycleMs);
    if (selector === "each") return crowd.round(cycleMs);
    if (selector === "rand") return this.#randomPairs(this.#parameters.n);
    this.#matching();
    if (selector === "pm") this.#matching();
    else this.#randomPairs(this.#parameters.n / 2);
  }

  #matching(): void {
    const partners = this.#partners as Int32Array;
    const order = Array.from(partners, (_, node) => node);
    shuffle(order, this.#rng);
    partners.fill(NO_PEER);
    for (let i = 0; i + 1 < order.length; i += 2)
      partners[order[i] as number] = order[i + 1] as number;
    this.#crowd.round(this.#parameters.cycleMs);
  }

  /**
   * Runs exchanges between random pairs, drawn with replacement. A node can start only one exchange
   * per round, so each pair is assigned to a round in which its first node is free. The exchanges
   * of a node therefore happen in random order.
   */
  #randomPairs(count: number): void {
    const { n, cycleMs } = this.#parameters;
    const partners = this.#partners as Int32Array;
    const taken = new Uint32Array(n);
    const rounds = Array.from(
      { length: PAIR_ROUNDS },
      () => [] as [first: number, second: number][],
    );
    for (let i = 0; i < count; i++) {
      const first = this.#rng.below(n);
      const second = this.#rng.below(n - 1);
      let round = this.#rng.below(PAIR_ROUNDS);
      for (let tries = 0; (taken[first] as number) & (1 << round) && tries < PAIR_ROUNDS; tries++) {
        round = (round + 1) % PAIR_ROUNDS;
      }
      taken[first] = (taken[first] as number) | (1 << round);
      rounds[round]?.push([first, second < first ? second : second + 1]);
    }
    for (const pairs of rounds) {
      partners.fill(NO_PEER);
      for (const [first, second] of pairs) partners[first] = second;
      this.#crowd.round(cycleMs);
    }
  }

  #result(node: PeerId): AggregateResult {
    const machine = this.#crowd.tenant(node, 0) as Averaging;
    return machine.result(AGGREGATE, this.#crowd.now, true) as AggregateResult;
  }

  /** Returns the mean and the variance of the nodes' values. */
  #moments(): readonly [mean: number, variance: number] {
    const crowd = this.#crowd;
    const means = this.#means;
    let [sum, squares] = [0, 0];
    for (let i = 0; i < means.length; i++) {
      const node = crowd.live[i] as PeerId;
      const own = (crowd.tenant(node, 0) as Averaging).mean(AGGREGATE) ?? NaN;
      means[i] = own;
      sum += own;
    }
    const mean = sum / means.length;
    for (let i = 0; i < means.length; i++) {
      const off = (means[i] as number) - mean;
      squares += off * off;
    }
    return [mean, squares / means.length];
  }
}

/** A sampler that returns a node's partner in the current round, if the node has one. */
class Partners implements PeerSampler {
  readonly #partners: Int32Array;
  /** The node for which `sample` is called. */
  self = 0;

  constructor(partners: Int32Array) {
    this.#partners = partners;
  }

  get size(): number {
    return this.#partners.length - 1;
  }

  sample(): PeerId[] {
    const partner = this.#partners[this.self] as PeerId;
    return partner === NO_PEER ? [] : [partner];
  }
}

/**
 * The shared state machine for selectors that assign partners. It tells the sampler which node is
 * acting.
 */
class Paired extends Averaging {
  readonly #partners: Partners;

  constructor(options: AveragingOptions, partners: Partners) {
    super(options);
    this.#partners = partners;
  }

  override at(node: number): void {
    this.#partners.self = node;
    super.at(node);
  }
}

/**
 * A sampler that returns no peer with a given probability. It models the link failures in the
 * paper.
 */
class Failing implements PeerSampler {
  readonly #inner: PeerSampler;
  readonly #probability: number;

  constructor(inner: PeerSampler, probability: number) {
    this.#inner = inner;
    this.#probability = probability;
  }

  get size(): number {
    return this.#inner.size;
  }

  sample(count: number, except: PeerId, rng: Rng): PeerId[] {
    return rng.unit() < this.#probability ? [] : this.#inner.sample(count, except, rng);
  }
}

export const AVERAGING = experiment(OPTIONS, {
  name: "averaging",
  description: "pairs of nodes average their values, cycle by cycle",
  lesson:
    "Each exchange makes two values equal and preserves their sum. The variance therefore falls by the same factor in every cycle, regardless of the number of nodes, which gives a straight line on this axis.",
  measures: {
    factor: "variance between nodes after a cycle, relative to the previous cycle, geometric mean",
    drift: "relative change of the mean of all nodes",
    count: "mean estimate of the number of nodes",
    countOff: "relative error of the worst estimate",
    sent: "messages per node and cycle",
    cycle: "cycle",
    variance: "variance between nodes, relative to the initial variance",
  },
  plots: [
    {
      kind: "curve",
      title: "Convergence",
      x: "cycle",
      y: "variance",
      scale: "log",
      theory: {
        name: "theory",
        at: ({ selector }, x) => x.map((cycle) => THEORY[selector as keyof typeof THEORY] ** cycle),
      },
    },
  ],
  check: (parameters) => new AveragingLab({ ...parameters, n: 2 }, 1),
  run: (parameters, seed) => new AveragingLab(parameters, seed).run(),
});
