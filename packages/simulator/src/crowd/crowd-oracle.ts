/**
 * A sampler that knows every live node of a crowd. Samples are uniform and cost no messages.
 *
 * Papers assume such a sampler for peer selection. It is the baseline with which the production
 * samplers are compared.
 * @module
 */
import type { PeerId, PeerSampler, Rng } from "../../../hearsay/src/core/kernel/index.ts";

/**
 * All live nodes, in one array that the crowd and its oracles share. Until the first node dies, the
 * index of each node equals its number, so no lookup is needed. In a crowd of a million nodes, a
 * lookup would cause a cache miss.
 */
export class LiveNodes {
  #isWhole = true;
  readonly #nodes: PeerId[] = [];
  readonly #places: number[] = [];

  get size(): number {
    return this.#nodes.length;
  }

  get all(): readonly PeerId[] {
    return this.#nodes;
  }

  at(index: number): PeerId {
    return this.#isWhole ? (index as PeerId) : (this.#nodes[index] as PeerId);
  }

  has(node: PeerId): boolean {
    if (this.#isWhole) return node >= 0 && node < this.#nodes.length;
    // Check the sign first, because index -1 would be looked up as a named property.
    return node >= 0 && (this.#places[node] ?? -1) >= 0;
  }

  add(node: PeerId): void {
    if (node !== this.#nodes.length) this.#isWhole = false;
    this.#places[node] = this.#nodes.length;
    this.#nodes.push(node);
  }

  delete(node: PeerId): void {
    this.#isWhole = false;
    const place = this.#places[node] as number;
    const last = this.#nodes.pop() as PeerId;
    if (last !== node) {
      this.#nodes[place] = last;
      this.#places[last] = place;
    }
    this.#places[node] = -1;
  }
}

/**
 * For a sample of at most 1/`SPARSE` of the nodes, rejection sampling is cheaper than a shuffle.
 * The value is an estimate.
 */
const SPARSE = 8;

/**
 * Samples all live nodes except `self`, which is either fixed or set by `at` to the node that is
 * currently handling an input.
 */
export class CrowdOracle implements PeerSampler {
  readonly #live: LiveNodes;
  #self: PeerId;

  constructor(live: LiveNodes, self: PeerId) {
    this.#live = live;
    this.#self = self;
  }

  /** Selects the node for which the oracle samples. */
  at(self: PeerId): void {
    this.#self = self;
  }

  get size(): number {
    return this.#live.size - (this.#live.has(this.#self) ? 1 : 0);
  }

  sample(count: number, except: PeerId, rng: Rng): PeerId[] {
    const live = this.#live;
    const excluded = except !== this.#self && live.has(except) ? 1 : 0;
    const wanted = Math.min(count, this.size - excluded);
    if (wanted > live.size / SPARSE) return this.#many(wanted, except, rng);
    if (wanted === 1) return [this.#one(except, rng)];
    const chosen: PeerId[] = [];
    while (chosen.length < wanted) {
      const peer = this.#one(except, rng);
      if (!chosen.includes(peer)) chosen.push(peer);
    }
    return chosen;
  }

  #one(except: PeerId, rng: Rng): PeerId {
    const live = this.#live;
    let peer = live.at(rng.below(live.size));
    while (peer === this.#self || peer === except) peer = live.at(rng.below(live.size));
    return peer;
  }

  /**
   * Samples a large share of all nodes with a partial shuffle, because rejection sampling would
   * take too long.
   */
  #many(wanted: number, except: PeerId, rng: Rng): PeerId[] {
    const pool = this.#live.all.filter((peer) => peer !== this.#self && peer !== except);
    for (let i = 0; i < wanted; i++) {
      const j = i + rng.below(pool.length - i);
      const held = pool[i] as PeerId;
      pool[i] = pool[j] as PeerId;
      pool[j] = held;
    }
    pool.length = wanted;
    return pool;
  }
}
