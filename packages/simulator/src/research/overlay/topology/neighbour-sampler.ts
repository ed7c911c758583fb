/**
 * Draws from the neighbours that a fixed topology gives a node.
 * @module
 */
import type { PeerId, PeerSampler, Rng } from "../../../../../hearsay/src/core/kernel/index.ts";
import { sampleOf } from "../../../../../hearsay/src/protocols/topics/overlay/view.ts";

/** Uniform over the neighbours, or over the living ones if `isAlive` is given. */
export class NeighbourSampler implements PeerSampler {
  readonly #neighbours: readonly PeerId[];
  readonly #isAlive: ((peer: PeerId) => boolean) | undefined;

  /**
   * @param isAlive for worlds in which the neighbours of a dead node know at once; without it they
   * never learn of it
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
