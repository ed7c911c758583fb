/**
 * Follows one publication through a crowd, until all nodes have it or no node sends it any more.
 * Direct mail, rumor mongering and the baselines are all measured this way.
 *
 *     cycle     0    1    2    3  …
 *     reached   1    2    4    8  …  n − missing
 *
 * With `hosting: "rounds"`, cycles are synchronous as in the paper: all nodes act on the state at
 * the start of the cycle. With `hosting: "events"`, each node runs on its own timer with its own
 * phase, and messages take time.
 * @module
 */
import { Sfc32 } from "hearsay/kernel";
import type { Message, PeerId, PeerSampler, Tenant } from "hearsay/kernel";
import type { Broadcaster } from "hearsay/broadcast";
import { Crowd } from "hearsay/sim";
import type { CrowdContext } from "hearsay/sim";
import { anyOf, killSome, NETWORK_OPTIONS, networkOf } from "../crowd/crowd-options.ts";
import { PLACE_MEASURES, PLACE_OPTIONS, placesOf } from "../crowd/places.ts";
import type { Places } from "../crowd/places.ts";
import type { Sample } from "../experiment.ts";
import { flag, share, whole, word } from "../option-table.ts";
import type { OptionSpec, ParametersOf } from "../option-table.ts";

export const EPIDEMIC_OPTIONS = {
  n: whole(1000, "nodes", { least: 2, most: 16_000_000 }),
  hosting: word(
    "rounds",
    ["rounds", "events"],
    "synchronous rounds, or an independent timer on each node",
  ),
  cycleMs: whole(100, "length of a cycle, ms", { least: 1, most: 600_000 }),
  maxCycles: whole(2000, "maximum number of cycles in a run", { least: 1 }),
  untilAll: flag(false, "end when all nodes have the rumor"),
  ...PLACE_OPTIONS,
  payloadBytes: whole(8, "size of the payload, bytes"),
  killShare: share(0, "share of all nodes that crash during the run"),
  killAt: whole(5, "cycle in which they crash"),
  repairMs: whole(0, "time between two comparisons of logs by each node, ms; 0 for none"),
  ...NETWORK_OPTIONS,
} satisfies Record<string, OptionSpec>;

export type EpidemicParameters = ParametersOf<typeof EPIDEMIC_OPTIONS>;

export const EPIDEMIC_MEASURES = {
  residue: "share of the live nodes that never get the rumor",
  missing: "number of these nodes",
  complete: "1 if all nodes get the rumor, else 0",
  traffic: "copies sent, per node",
  control: "other messages, per node",
  averageCycles: "mean cycles until a node gets the rumor",
  lastCycles: "cycles until the last node gets the rumor",
  cycles: "cycles until no node sends the rumor any more",
  tail: "nodes without the rumor, one cycle after less than a tenth lacked it",
  tailLaw: "what the mean-field formula predicts for `tail`",
  cycle: "cycle",
  within: "share of all nodes that have the rumor",
  ...PLACE_MEASURES,
} as const;

/** The measures for the fraction of nodes in each epidemic state, per cycle. */
export const EPIDEMIC_STATES = {
  susceptible: "susceptible: share of nodes without the rumor",
  infective: "infective: share of nodes that spread the rumor",
  removed: "removed: share of nodes that have stopped spreading the rumor",
} as const;

export interface EpidemicProtocol {
  /**
   * Creates the state machine of one node. The machines of all nodes share their immutable data.
   */
  make(context: CrowdContext, sampler: PeerSampler): Broadcaster<Message>;
  /** Returns the number of copies of publications that a message carries. */
  copiesIn(message: Message): number;
  /**
   * Given the fraction of nodes that lack the publication, returns the probability that such a node
   * still lacks it one cycle later.
   */
  staying?(lacking: number): number;
  /** Whether a node has stopped spreading the publication. */
  isQuiet(tenant: Tenant): boolean;
  /** Whether `EPIDEMIC_STATES` are measured. @default false */
  readonly hasStates?: boolean;
}

export class Epidemic {
  readonly #crowd: Crowd;
  readonly #parameters: EpidemicParameters;
  readonly #rng: Sfc32;
  readonly #places: Places | undefined;
  readonly #of: EpidemicProtocol;
  /** The cycle in which each reached node received the publication. */
  readonly #at: number[] = [];
  readonly #got = new Set<PeerId>();
  #copies = 0;
  #control = 0;

  constructor(of: EpidemicProtocol, parameters: EpidemicParameters, seed: number) {
    const rng = new Sfc32(seed, 2);
    this.#places = placesOf(parameters, rng);
    this.#parameters = parameters;
    this.#rng = rng;
    this.#of = of;
    this.#crowd = new Crowd({
      seed,
      size: parameters.n,
      ...networkOf(parameters),
      tenants: (context) => {
        const { self, oracle } = context;
        const isAlive = (peer: PeerId): boolean => this.#crowd.isAlive(peer);
        return [of.make(context, this.#places?.samplerOf(self, isAlive) ?? oracle)];
      },
      onEvent: (node, { type }) => {
        if (type !== "delivered" || this.#got.has(node)) return;
        this.#got.add(node);
        this.#at.push(this.#crowd.now / parameters.cycleMs);
      },
      onMessage: (from, to, message) => {
        this.#places?.count(from, to);
        const copies = of.copiesIn(message);
        this.#copies += copies;
        if (copies === 0) this.#control++;
      },
    });
  }

  run(): Sample {
    const { n, hosting, killShare, killAt, maxCycles } = this.#parameters;
    const crowd = this.#crowd;
    const within = [0];
    const infective = [0];
    // Start with an empty round, because messages sent before the first round would belong to no
    // round.
    if (hosting === "rounds") crowd.round(0);
    this.#publish();
    within[0] = this.#got.size / n;
    infective[0] = this.#spreading() / n;
    let cycle = 0;
    while (cycle < maxCycles && !this.#isFinished()) {
      cycle++;
      if (cycle === killAt) killSome(crowd, Math.round(killShare * n), this.#rng);
      this.#step();
      within.push(this.#got.size / n);
      infective.push(this.#spreading() / n);
    }
    const live = crowd.live.length;
    const reached = crowd.live.filter((node) => this.#got.has(node)).length;
    const at = this.#at;
    return {
      residue: [(live - reached) / live],
      missing: [live - reached],
      complete: [reached === live ? 1 : 0],
      traffic: [this.#copies / n],
      control: [this.#control / n],
      averageCycles: [at.reduce((sum, one) => sum + one, 0) / at.length],
      lastCycles: [at.reduce((last, one) => Math.max(last, one), 0)],
      cycles: [cycle],
      ...this.#tail(within),
      ...this.#places?.load(Math.max(1, cycle)),
      cycle: within.map((_, index) => index),
      within,
      ...(this.#of.hasStates === true && {
        susceptible: within.map((part) => 1 - part),
        infective,
        removed: within.map((part, index) => part - (infective[index] as number)),
      }),
    };
  }

  /** Counts the nodes that are still spreading the publication. */
  #spreading(): number {
    if (this.#of.hasStates !== true) return 0;
    const crowd = this.#crowd;
    let count = 0;
    for (const node of crowd.live) if (!this.#of.isQuiet(crowd.tenant(node, 0))) count++;
    return count;
  }

  /**
   * Measures the tail of the epidemic: how much the last tenth of unreached nodes shrinks in one
   * cycle, and what the formula predicts.
   */
  #tail(within: readonly number[]): { tail: number[]; tailLaw: number[] } {
    const { n } = this.#parameters;
    const first = within.findIndex((part) => part >= 0.9 && part < 1);
    const next = within[first + 1];
    if (first < 0 || next === undefined) return { tail: [0], tailLaw: [0] };
    const lacking = 1 - (within[first] as number);
    const law = n * lacking * (this.#of.staying?.(lacking) ?? 1);
    return { tail: [Math.round(n * (1 - next))], tailLaw: [law] };
  }

  #publish(): void {
    const crowd = this.#crowd;
    const node = anyOf(crowd, this.#rng);
    const payload = new Uint8Array(this.#parameters.payloadBytes);
    const publish = { type: "publish", topic: "t", payload };
    crowd.command(node, crowd.tenant(node, 0).name, publish);
  }

  #step(): void {
    const { hosting, cycleMs } = this.#parameters;
    if (hosting === "rounds") this.#crowd.round(cycleMs);
    else this.#crowd.run(cycleMs);
  }

  #isFinished(): boolean {
    const { n, untilAll, repairMs, loss } = this.#parameters;
    const crowd = this.#crowd;
    if (this.#got.size === n) return untilAll || repairMs > 0 || this.#isQuiet();
    // Repair continues until all nodes have the rumor, so the number of active nodes does not
    // indicate the end.
    if (repairMs > 0) return false;
    const { sent, delivered, lost, missed } = crowd.counts;
    const isInFlight = sent - delivered - missed > (loss > 0 ? lost : 0);
    return !isInFlight && this.#isQuiet();
  }

  #isQuiet(): boolean {
    const crowd = this.#crowd;
    return crowd.live.every((node) => this.#of.isQuiet(crowd.tenant(node, 0)));
  }
}
