/**
 * Tells every node which links leave its zone. Such a link is a bridge.
 *
 * A bridge's rank is a hash of the names of the two nodes that it connects. For each other zone, a
 * node lists the few lowest-ranked bridges that it reaches through neighbours in its own zone, and
 * reports the list to its neighbours when the list changes. As in distance-vector routing, the
 * distance of a lost bridge counts up to `MAX_HOPS`, and the bridge then disappears from all lists.
 *
 *     zone A     a1 ── a2 ── a3 ── a4        a4 and b4 both list the ranks 11, 25 and 40,
 *                │11   │25   │40   ┊73       so their own link closes a cycle, and is redundant
 *     zone B     b1 ── b2 ── b3 ── b4
 *
 * Removing the highest-ranked bridge of a cycle cannot disconnect the overlay, even if many nodes
 * do so at once. This is the cycle rule of minimum spanning trees.
 * @module
 */
import type { PeerId } from "../../core/kernel/index.ts";
import { MAX_LISTED_BRIDGES } from "./wire.ts";
import type { Bridge } from "./wire.ts";

/** The zone number of all nodes that have no zone. These nodes neither send nor read reports. */
export const NO_ZONE = 0;
/** The number of bridges that are kept between two zones. A payload may cross each of them. */
export const BRIDGES_PER_ZONE = 3;
/** The distance at which a bridge counts as unreachable. It exceeds the diameter of any zone. */
const MAX_HOPS = 16;

interface Neighbour {
  readonly zone: number;
  readonly rank: number;
  received: readonly Bridge[];
  /** The last report that was sent to this neighbour, as JSON. */
  sent: string;
}

export class Bridges {
  readonly #zone: number;
  private readonly neighbours = new Map<PeerId, Neighbour>();
  /** The cached value of `kept`, which is computed on demand. */
  private cached: readonly Bridge[] | undefined;

  constructor(zone: number) {
    this.#zone = zone;
  }

  /** The bridges that this node's zone keeps, ordered by rank. */
  get kept(): readonly Bridge[] {
    return (this.cached ??= this.#select());
  }

  countTo(zone: number): number {
    return this.kept.filter((bridge) => bridge.zone === zone).length;
  }

  add(peer: PeerId, zone: number, rank: number): void {
    const received = this.neighbours.get(peer)?.received ?? [];
    this.neighbours.set(peer, { zone, rank, received, sent: "" });
    this.cached = undefined;
  }

  delete(peer: PeerId): void {
    this.neighbours.delete(peer);
    this.cached = undefined;
  }

  onReport(peer: PeerId, bridges: readonly Bridge[]): void {
    const neighbour = this.neighbours.get(peer);
    if (neighbour !== undefined) neighbour.received = bridges;
    this.cached = undefined;
  }

  /** Returns the neighbours that need a report of `kept`, and counts the reports as sent. */
  takeOutdated(): PeerId[] {
    const report = JSON.stringify(this.kept);
    const outdated: PeerId[] = [];
    for (const [peer, neighbour] of this.neighbours) {
      if (neighbour.zone !== NO_ZONE && neighbour.sent !== report) outdated.push(peer);
      neighbour.sent = report;
    }
    return outdated;
  }

  /** Whether the link to a neighbour is a bridge that neither of its ends lists. */
  isSurplus(peer: PeerId): boolean {
    const { zone, rank, received } = this.neighbours.get(peer) as Neighbour;
    return zone !== this.#zone && !lists(this.kept, rank) && !lists(received, rank);
  }

  /** Whether the link is surplus, and a bridge of lower rank also connects its ends. */
  isRedundant(peer: PeerId): boolean {
    const { rank, received } = this.neighbours.get(peer) as Neighbour;
    const connects = (other: Bridge): boolean => other.rank < rank && lists(received, other.rank);
    return this.isSurplus(peer) && this.kept.some(connects);
  }

  #select(): Bridge[] {
    const reachable = [...this.neighbours.values()].flatMap(({ zone, rank, received }) =>
      zone === this.#zone
        ? received.map((bridge) => ({ ...bridge, hops: bridge.hops + 1 }))
        : [{ zone, rank, hops: 0 }],
    );
    reachable.sort((a, b) => a.rank - b.rank || a.hops - b.hops);
    const kept: Bridge[] = [];
    for (const bridge of reachable) {
      if (bridge.hops >= MAX_HOPS || bridge.rank === kept.at(-1)?.rank) continue;
      const parallel = kept.filter(({ zone }) => zone === bridge.zone);
      if (parallel.length < BRIDGES_PER_ZONE && kept.length < MAX_LISTED_BRIDGES) kept.push(bridge);
    }
    return kept;
  }
}

function lists(bridges: readonly Bridge[], rank: number): boolean {
  return bridges.some((bridge) => bridge.rank === rank);
}
