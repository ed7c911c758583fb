/**
 * The positions of nodes in a network topology, and how nodes choose their peers in it.
 *
 *     all                  all nodes are equally close to each other
 *     line, ring, grid …   the nodes are connected by a graph of links
 *         neighbours       a node knows only its neighbours in the graph
 *         distance, rank   a node knows all nodes, and prefers nearby ones: see `SpatialSampler`
 *
 * A message between distant nodes crosses every link of a shortest path, so the choice of peers
 * determines the load on each link.
 * @see Demers et al. 1987, section 3
 * @module
 */
import { optionError, sitesByHops } from "hearsay/internal";
import type { PeerId, PeerSampler, Rng } from "hearsay/kernel";
import { NeighbourSampler, SpatialSampler } from "hearsay/overlay";
import type { Graph } from "hearsay/overlay";
import { number, share, whole, word } from "../option-table.ts";
import type { OptionSpec, ParametersOf } from "../option-table.ts";
import { topologyOf } from "./graphs.ts";

export const PLACE_OPTIONS = {
  topology: word(
    "all",
    ["all", "line", "ring", "grid", "regular", "smallWorld"],
    "the links of the network: between all nodes, or those of a graph",
  ),
  degree: whole(10, "links of a node, in the graphs regular and smallWorld", { least: 2 }),
  rewiring: share(0.1, "share of random links in a small world"),
  choice: word(
    "neighbours",
    ["neighbours", "distance", "rank"],
    "peers of a node in a graph: its neighbours, or all nodes with a preference for nearby nodes by distance or by rank",
  ),
  exponent: number(
    2,
    "how strongly nearby nodes are preferred: weight = distance^-exponent; 0 for no preference",
    {
      most: 100,
    },
  ),
} satisfies Record<string, OptionSpec>;

export type PlaceParameters = ParametersOf<typeof PLACE_OPTIONS> & { readonly n: number };

export const PLACE_MEASURES = {
  linkLoad: "messages over a link in a cycle, mean",
  busiestLink: "messages over the busiest link in a cycle",
} as const;

/**
 * The maximum number of nodes in an experiment that chooses peers by distance or rank. More are
 * refused, because each node stores a weight for every other node, which makes four million weights
 * at the limit.
 */
const MAX_WEIGHED = 2000;

/** @returns `undefined` if all nodes are equally close to each other */
export function placesOf(parameters: PlaceParameters, rng: Rng): Places | undefined {
  const { n, topology, choice } = parameters;
  if (choice !== "neighbours") {
    if (topology === "all") throw optionError("topology", `a graph, for ${choice}`, topology);
    if (n > MAX_WEIGHED) throw optionError("n", `at most ${MAX_WEIGHED}, for ${choice}`, n);
  }
  return topology === "all"
    ? undefined
    : new Places(topologyOf(topology, parameters, rng), parameters);
}

export class Places {
  readonly #graph: Graph;
  readonly #parameters: PlaceParameters;
  /** The cached result of `pathsFrom` for each sender. */
  readonly #paths = new Map<number, Int32Array>();
  /** The number of messages that each link has carried. */
  readonly #carried = new Map<number, number>();

  constructor(graph: Graph, parameters: PlaceParameters) {
    this.#graph = graph;
    this.#parameters = parameters;
  }

  /** Returns the sampler with which a node chooses its peers. */
  samplerOf(self: PeerId, isAlive: (peer: PeerId) => boolean): PeerSampler {
    const { choice, exponent } = this.#parameters;
    if (choice === "neighbours") {
      return new NeighbourSampler(this.#graph[self] as readonly PeerId[], isAlive);
    }
    return new SpatialSampler(sitesByHops(this.#graph, self), exponent, isAlive, choice);
  }

  /** Counts a message on all links of its path. */
  count(from: PeerId, to: PeerId): void {
    const graph = this.#graph;
    let path = this.#paths.get(from);
    if (path === undefined) this.#paths.set(from, (path = pathsFrom(graph, from)));
    for (let at: number = to; at !== from;) {
      const before = path[at] as number;
      const link = Math.min(at, before) * graph.length + Math.max(at, before);
      this.#carried.set(link, (this.#carried.get(link) ?? 0) + 1);
      at = before;
    }
  }

  /**
   * Returns the mean and the maximum number of messages per link and cycle, given the number of
   * cycles that have passed.
   */
  load(cycles: number): { readonly linkLoad: number[]; readonly busiestLink: number[] } {
    const links = this.#graph.reduce((sum, neighbours) => sum + neighbours.length, 0) / 2;
    let [sum, max] = [0, 0];
    for (const count of this.#carried.values()) {
      sum += count;
      max = Math.max(max, count);
    }
    return { linkLoad: [sum / links / cycles], busiestLink: [max / cycles] };
  }
}

/** Returns each node's predecessor on a shortest path from `start`. */
function pathsFrom(graph: Graph, start: number): Int32Array {
  const before = new Int32Array(graph.length).fill(-1);
  const queue = [start];
  for (const node of queue) {
    for (const peer of graph[node] as readonly number[]) {
      if (peer === start || before[peer] !== -1) continue;
      before[peer] = node;
      queue.push(peer);
    }
  }
  return before;
}
