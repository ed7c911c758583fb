/**
 * A sampler that chooses nearby peers often and distant peers rarely.
 *
 *     "distance"   a site at distance d has the weight d^-a
 *     "rank"       the i-th nearest site has the weight i^-a, and equidistant sites get the mean
 *                  of their weights; this is fair if sites are clustered
 *
 * The links in the middle of a network therefore carry less traffic. With a = 2 on a line, the
 * traffic between the two halves falls from n to log n, while an update still spreads in a time
 * that is polynomial in log n.
 * @see Demers et al. 1987, Epidemic algorithms for replicated database maintenance, section 3
 * @module
 */
import { exp, invariant, ln } from "../../../../../hearsay/src/core/kernel/index.ts";
import type { PeerId, PeerSampler, Rng } from "../../../../../hearsay/src/core/kernel/index.ts";
import { distancesFrom } from "../graph.ts";
import type { Graph } from "../graph.ts";

/** A peer and its distance. */
export interface Site {
  readonly peer: PeerId;
  /** The distance in any unit, such as hops, milliseconds or kilometres. */
  readonly distance: number;
}

/** The quantity that is raised to a power to give the weight of a site. */
export type SpatialWeighting = "distance" | "rank";

export class SpatialSampler implements PeerSampler {
  /** The peers, sorted by distance. */
  readonly #sites: readonly PeerId[];
  readonly #places = new Map<PeerId, number>();
  /**
   * The prefix sums of the weights: element i is the total weight of the sites before index i. The
   * array has one more element than `#sites`.
   */
  readonly #sums: Float64Array;
  readonly #isAlive: ((peer: PeerId) => boolean) | undefined;

  /**
   * @param sites all other sites, each once
   * @param exponent the exponent a: 0 is uniform, and 2 is the paper's choice for a linear
   *   network
   * @param isAlive for simulations in which dead nodes are noticed immediately
   */
  constructor(
    sites: readonly Site[],
    exponent: number,
    isAlive?: (peer: PeerId) => boolean,
    by: SpatialWeighting = "distance",
  ) {
    const sorted = sites.toSorted((a, b) => a.distance - b.distance || a.peer - b.peer);
    this.#sites = sorted.map(({ peer }) => peer);
    this.#sums = new Float64Array(sorted.length + 1);
    this.#isAlive = isAlive;
    for (const [place, weight] of spatialWeights(sorted, exponent, by).entries()) {
      this.#sums[place + 1] = (this.#sums[place] as number) + weight;
    }
    for (const [place, peer] of this.#sites.entries()) this.#places.set(peer, place);
    invariant(this.#places.size === sites.length, "a site is given twice");
  }

  get size(): number {
    const isAlive = this.#isAlive;
    return isAlive === undefined ? this.#sites.length : this.#sites.filter(isAlive).length;
  }

  /** Draws sites one at a time without replacement, in proportion to their weights. */
  sample(count: number, except: PeerId, rng: Rng): PeerId[] {
    const chosen: PeerId[] = [];
    const taken: number[] = [];
    const exceptPlace = this.#places.get(except);
    if (exceptPlace !== undefined) take(taken, exceptPlace);
    while (chosen.length < count && taken.length < this.#sites.length) {
      const place = this.#draw(taken, rng);
      const peer = this.#sites[place] as PeerId;
      take(taken, place);
      if (this.#isAlive?.(peer) !== false) chosen.push(peer);
    }
    return chosen;
  }

  /** Draws an index that is not in `taken`, which is sorted. */
  #draw(taken: readonly number[], rng: Rng): number {
    const sums = this.#sums;
    let left = sums[sums.length - 1] as number;
    for (const place of taken) left -= weightAt(sums, place);
    let at = rng.unit() * left;
    for (const place of taken) if (at >= (sums[place] as number)) at += weightAt(sums, place);
    let low = 0;
    let high = this.#sites.length - 1;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((sums[middle + 1] as number) <= at) low = middle + 1;
      else high = middle;
    }
    // Rounding errors in the sums may select a site that is already taken. In that case, use the
    // next free site.
    while (taken.includes(low)) low = low + 1 < this.#sites.length ? low + 1 : 0;
    return low;
  }
}

/**
 * Returns the nodes that a node can reach in a graph, as sites whose distance is the number of
 * hops. Node i must be peer i.
 */
export function sitesByHops(graph: Graph, self: PeerId): Site[] {
  const sites: Site[] = [];
  for (const [node, distance] of distancesFrom(graph, self).entries()) {
    if (distance > 0) sites.push({ peer: node as PeerId, distance });
  }
  return sites;
}

/** Returns the weights of sites that are sorted by distance. */
export function spatialWeights(
  sorted: readonly Site[],
  exponent: number,
  by: SpatialWeighting = "distance",
): number[] {
  return by === "rank" ? rankWeights(sorted, exponent) : distanceWeights(sorted, exponent);
}

function distanceWeights(sorted: readonly Site[], exponent: number): number[] {
  // A distance of 0 is treated as the smallest positive distance, so that no weight is infinite.
  const min = sorted.find(({ distance }) => distance > 0)?.distance ?? 1;
  return sorted.map(({ distance }) => exp(-exponent * ln(Math.max(distance, min) / min)));
}

function rankWeights(sorted: readonly Site[], exponent: number): number[] {
  const weights: number[] = [];
  for (let start = 0; start < sorted.length;) {
    let end = start;
    let sum = 0;
    while (end < sorted.length && sorted[end]?.distance === sorted[start]?.distance) {
      end++;
      sum += exp(-exponent * ln(end));
    }
    const mean = sum / (end - start);
    while (start < end) {
      weights.push(mean);
      start++;
    }
  }
  return weights;
}

function weightAt(sums: Float64Array, place: number): number {
  return (sums[place + 1] as number) - (sums[place] as number);
}

function take(taken: number[], place: number): void {
  let at = taken.length;
  while (at > 0 && (taken[at - 1] as number) > place) at--;
  taken.splice(at, 0, place);
}
