/**
 * Samples from a node's neighbours in a fixed topology.
 * @module
 */
import type { PeerId, PeerSampler, Rng } from "../../../../../hearsay/src/core/kernel/index.ts";
import { sampleOf } from "../../../../../hearsay/src/gossip/overlay/view.ts";

/**
 * Samples uniformly from a node's neighbours, or from its live neighbours if `isAlive` is given.
 */
export class NeighbourSampler implements PeerSampler {
  readonly #neighbours: readonly PeerId[];
  readonly #isAlive: ((peer: PeerId) => boolean) | undefined;

  /**
   * @param isAlive if given, dead neighbours are excluded immediately. Otherwise they are never
   * excluded
   */
  constructor(neighbours: readonly PeerId[], isAlive?: (peer: PeerId) => boolean) {
    this.#neighbours = neighbours;
    this.#isAlive = isAlive;
  }

  get size(): number {
    return this.#present().length;
  }

  sample(count: number, except: PeerId, rng: Rng): PeerId[] {
    return sampleOf(this.#present(), count, except, rng);
  }

  #present(): readonly PeerId[] {
    const isAlive = this.#isAlive;
    return isAlive === undefined ? this.#neighbours : this.#neighbours.filter(isAlive);
  }
}
