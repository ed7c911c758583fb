/**
 * Experiments with gossip-based peer sampling. They measure the graph of the views, and how dead
 * nodes disappear from the views.
 *
 *     start (random, lattice or growing) ──▶ settleCycles ──▶ measure the graph
 *       ──▶ kill nodes ──▶ healCycles, counting the dead links in each cycle
 *
 * With `host: "rounds"`, as in the papers, every node acts once per cycle, in a new random order
 * each time. With `host: "events"`, as in production, each node has its own timer, and messages
 * take time.
 * @module
 */
import { Sfc32 } from "hearsay/kernel";
import type { PeerId, Tenant } from "hearsay/kernel";
import {
  clustering,
  deadLinks,
  inDegrees,
  paths,
  PEER_SAMPLING,
  spread,
  strongComponents,
  undirected,
} from "hearsay/internal";
import { components, PeerSampling, ring } from "hearsay/overlay";
import type { Graph } from "hearsay/overlay";
import { Crowd } from "hearsay/sim";
import type { CrowdContext } from "hearsay/sim";
import { anyOf, killSome, NETWORK_OPTIONS, networkOf } from "../crowd/crowd-options.ts";
import { experiment } from "../experiment.ts";
import type { Experiment, Sample } from "../experiment.ts";
import { share, whole, word } from "../option-table.ts";
import type { ParametersOf } from "../option-table.ts";
import { SAMPLING_OPTIONS, samplingConfig } from "./sampling-options.ts";
import { reportProgress } from "../../workers/parts.ts";

const OPTIONS = {
  n: whole(1000, "nodes", { least: 2, most: 1_000_000 }),
  host: word(
    "rounds",
    ["rounds", "events"],
    "synchronous rounds, or an independent timer on each node",
  ),
  start: word(
    "random",
    ["random", "lattice", "growing"],
    "the initial view: random nodes, the nearest nodes on a ring, or only the first node while the others join",
  ),
  joinsPerCycle: whole(100, "joins in a cycle, while the network grows", { least: 1 }),
  settleCycles: whole(50, "cycles before the measurement"),
  killShare: share(0, "share of all nodes that crash then, at the same time"),
  healCycles: whole(0, "cycles after that"),
  pathStarts: whole(100, "nodes from which paths are measured; 0 for all"),
  ...SAMPLING_OPTIONS,
  ...NETWORK_OPTIONS,
};

type Parameters = ParametersOf<typeof OPTIONS>;

const VIEWS = experiment(OPTIONS, {
  name: "views",
  description:
    "nodes exchange parts of their views; the graph of all views is measured, and then some nodes crash",
  lesson:
    "Each node knows only a few others, yet any two nodes are only a few hops apart. Dead nodes disappear from the views, because only live nodes put fresh entries into circulation.",
  measures: {
    inDegree: "number of views that contain a node",
    deviation: "standard deviation of this number",
    clustering: "clustering coefficient of the undirected graph",
    path: "mean hops between two nodes, in both directions",
    parts: "connected components of the undirected graph",
    strong: "share of nodes in the largest strongly connected component",
    entries: "entries per view",
    messages: "messages per node and cycle",
    cycle: "cycles after the crashes",
    dead: "dead entries per view",
    halfAt: "cycles until half of the dead entries are gone; healCycles + 1 for never",
    cleanAt: "cycles until all dead entries are gone; healCycles + 1 for never",
    largest: "share of the live nodes in the largest connected component, at the end",
  },
  plots: [
    { kind: "histogram", title: "Views that contain a node", of: "inDegree" },
    { kind: "curve", title: "Healing", x: "cycle", y: "dead" },
  ],
  check: (parameters) => new SamplingLab({ ...parameters, n: 2 }, 1),
  run: (parameters, seed) => new SamplingLab(parameters, seed).run(),
});

class SamplingLab {
  readonly #crowd: Crowd;
  readonly #parameters: Parameters;
  readonly #rng: Sfc32;

  constructor(parameters: Parameters, seed: number) {
    const { n, start } = parameters;
    const config = samplingConfig(parameters);
    this.#parameters = parameters;
    this.#rng = new Sfc32(seed, 1);
    this.#crowd = new Crowd({
      seed,
      size: start === "growing" ? 1 : n,
      ...networkOf(parameters),
      tenants: ({ self, name, peers }: CrowdContext): Tenant[] => [
        new PeerSampling({
          self: { name, address: peers.addressOf(self) },
          peers,
          config,
          rejoinMs: 0,
        }),
      ],
    });
  }

  run(): Sample {
    const { n, settleCycles, healCycles, killShare } = this.#parameters;
    this.#start();
    for (let i = 0; i < settleCycles; i++) {
      this.#cycle();
      reportProgress((i + 1) / (settleCycles + healCycles));
    }
    const before = this.#crowd.counts.sent;
    const settled = this.#graph();
    const measured = this.#measure(settled);
    killSome(this.#crowd, Math.round(killShare * n), this.#rng);
    const healed = this.#heal();
    const parts = components(this.#graph());
    return {
      ...measured,
      ...healed,
      messages: [before / n / Math.max(1, settleCycles)],
      largest: [(parts[0] ?? 0) / this.#crowd.live.length],
    };
  }

  #start(): void {
    const { n, start, joinsPerCycle, viewSize } = this.#parameters;
    const crowd = this.#crowd;
    const known = Math.min(viewSize, n - 1);
    if (start === "growing") {
      while (crowd.live.length < n) {
        const newcomers = Math.min(joinsPerCycle, n - crowd.live.length);
        for (let i = 0; i < newcomers; i++) this.#join(crowd.add(), [0 as PeerId]);
        this.#cycle();
      }
    } else if (start === "lattice") {
      const reach = Math.max(1, Math.min(Math.ceil(viewSize / 2), Math.floor((n - 1) / 2)));
      const lattice = n < 3 ? [[1], [0]] : ring(n, reach);
      for (const [node, nearest] of lattice.entries()) {
        this.#join(node as PeerId, nearest as readonly PeerId[]);
      }
    } else {
      for (let node = 0; node < n; node++) {
        const others = new Set<PeerId>();
        while (others.size < known) {
          const other = anyOf(crowd, this.#rng);
          if (other !== node) others.add(other);
        }
        this.#join(node as PeerId, [...others]);
      }
    }
  }

  #join(node: PeerId, others: readonly PeerId[]): void {
    const { peers } = this.#crowd;
    const contacts = others.map((peer) => {
      return { name: peers.nameOf(peer), address: peers.addressOf(peer) };
    });
    this.#crowd.command(node, PEER_SAMPLING, { type: "join", contacts } as never);
  }

  #cycle(): void {
    const { host, intervalMs } = this.#parameters;
    if (host === "rounds") this.#crowd.round(intervalMs);
    else this.#crowd.run(intervalMs);
  }

  #measure(views: Graph): Sample {
    const { pathStarts } = this.#parameters;
    const both = undirected(views);
    const count = both.length;
    const starts =
      pathStarts === 0 || pathStarts >= count
        ? Array.from(both.keys())
        : Array.from({ length: pathStarts }, () => this.#rng.below(count));
    const degrees = inDegrees(views);
    return {
      inDegree: [...degrees],
      deviation: [spread(degrees).deviation],
      clustering: [clustering(views)],
      path: [paths(both, starts).mean],
      parts: [components(views).length],
      strong: [(strongComponents(views)[0] ?? 0) / count],
      entries: views.map((view) => view.length),
    };
  }

  /** Runs `healCycles` more cycles, and counts the view entries of dead nodes after each cycle. */
  #heal(): Sample {
    const { settleCycles, healCycles } = this.#parameters;
    const dead = [deadLinks(this.#graph())];
    for (let i = 0; i < healCycles; i++) {
      this.#cycle();
      dead.push(deadLinks(this.#graph()));
      reportProgress((settleCycles + i + 1) / (settleCycles + healCycles));
    }
    const first = (limit: number): number => {
      const found = dead.findIndex((count) => count <= limit);
      return found < 0 ? healCycles + 1 : found;
    };
    return {
      cycle: Array.from(dead.keys()),
      dead,
      halfAt: [first((dead[0] as number) / 2)],
      cleanAt: [first(0)],
    };
  }

  /**
   * Returns the view of each live node. A peer is given as its index in the crowd's list of live
   * nodes, or as -1 if it is dead.
   */
  #graph(): Graph {
    const crowd = this.#crowd;
    const places = new Map(crowd.live.map((node, place) => [node, place]));
    return crowd.live.map((node) => {
      return (crowd.tenant(node, 0) as PeerSampling).members.map((peer) => places.get(peer) ?? -1);
    });
  }
}

export const SAMPLING_EXPERIMENTS: readonly Experiment[] = [VIEWS];
