/**
 * A sampler that returns only the members that support a channel. In a mixed cluster, the other
 * members must not receive the channel's messages.
 * @module
 */
import type { Channel, PeerId, Peers, PeerSampler, Rng } from "../../core/kernel/index.ts";

/**
 * The first sample has this many members for each wanted member, and at least `MIN_SAMPLE`. That is
 * enough unless most members lack the channel.
 */
const OVERSAMPLING = 4;
const MIN_SAMPLE = 16;

export class Speakers implements PeerSampler {
  readonly #channel: Channel;
  readonly #peers: Peers;
  readonly #all: PeerSampler;

  constructor(channel: Channel, peers: Peers, all: PeerSampler) {
    this.#channel = channel;
    this.#peers = peers;
    this.#all = all;
  }

  /**
   * An upper bound of the number of members that support the channel, because only sampled members
   * are checked.
   */
  get size(): number {
    return this.#all.size;
  }

  sample(count: number, except: PeerId, rng: Rng): PeerId[] {
    if (this.#all.hasUnknownChannels === true) return this.#all.sample(count, except, rng);
    const drawn = Math.max(MIN_SAMPLE, OVERSAMPLING * count);
    const chosen = this.#draw(drawn, except, rng);
    const found =
      chosen.length < count && drawn < this.size ? this.#draw(this.size, except, rng) : chosen;
    if (found.length > count) found.length = count;
    return found;
  }

  #draw(count: number, except: PeerId, rng: Rng): PeerId[] {
    const drawn = this.#all.sample(count, except, rng);
    return drawn.filter((peer) => this.#peers.understands(peer, this.#channel));
  }
}
