/**
 * Named fixed topologies, and an overlay whose links are those of such a topology.
 *
 *     line         ●─●─●─●
 *     ring         each node has degree/2 neighbours on either side
 *     grid         a nearly square grid
 *     regular      each node has degree random neighbours
 *     smallWorld   a ring in which some links lead to random nodes
 *
 * @module
 */
import { NEVER } from "hearsay/kernel";
import type { Instant, PeerId, Rng, Tenant, TenantEffects, TenantInput } from "hearsay/kernel";
import { grid, randomRegular } from "hearsay/internal";
import { line, ring, smallWorld } from "hearsay/overlay";
import type { Graph } from "hearsay/overlay";

export type TopologyName = "line" | "ring" | "grid" | "regular" | "smallWorld";

export interface TopologyParameters {
  readonly n: number;
  /** The number of links per node, for topologies in which it can be chosen. */
  readonly degree: number;
  /** The fraction of links in a small-world graph that lead to random nodes. */
  readonly rewiring: number;
}

export function topologyOf(
  name: TopologyName,
  { n, degree, rewiring }: TopologyParameters,
  rng: Rng,
): Graph {
  switch (name) {
    case "line":
      return line(n);
    case "ring":
      return ring(n, Math.floor(degree / 2));
    case "grid": {
      const width = Math.floor(Math.sqrt(n));
      return grid(width, Math.ceil(n / width));
    }
    case "regular":
      return randomRegular(n, degree, rng);
    case "smallWorld":
      return smallWorld(n, Math.floor(degree / 2), rewiring, rng);
    default:
      throw new Error(`BUG: no topology ${String(name)}`);
  }
}

/** The name that identifies this overlay in signals. */
export const FIXED_LINKS = "fixedLinks";

/**
 * Opens the links of a graph, and signals when they come up and go down. Broken links stay broken.
 */
export class FixedLinks implements Tenant {
  readonly name: string = FIXED_LINKS;
  readonly wire: Tenant["wire"] = { messages: [] };
  readonly deadline: Instant = NEVER;
  readonly #neighbours: readonly PeerId[];

  constructor(neighbours: readonly PeerId[]) {
    this.#neighbours = neighbours;
  }

  handle(input: TenantInput, _now: Instant, _rng: Rng, effects: TenantEffects): void {
    if (input.type === "start") {
      for (const peer of this.#neighbours) effects.link(peer);
    } else if (input.type === "linkUp" && this.#neighbours.includes(input.peer)) {
      effects.signal({ type: "neighbourUp", peer: input.peer, overlay: FIXED_LINKS });
    } else if (input.type === "linkDown") {
      effects.signal({ type: "neighbourDown", peer: input.peer, overlay: FIXED_LINKS });
    }
  }
}
