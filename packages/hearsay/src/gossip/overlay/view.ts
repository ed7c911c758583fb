/**
 * A partial view: a bounded set of peers, each of which is retained in the table of peers.
 *
 * A view holds a few small integers, so a linear search is faster than an index.
 * @module
 */
import { NO_PEER } from "../../core/kernel/index.ts";
import type { PeerId, Peers, PeerSampler, Rng } from "../../core/kernel/index.ts";

export class View implements PeerSampler {
  readonly limit: number;
  readonly #peers: Peers;
  readonly members: PeerId[] = [];

  constructor(limit: number, peers: Peers) {
    this.limit = limit;
    this.#peers = peers;
  }

  get size(): number {
    return this.members.length;
  }

  get isFull(): boolean {
    return this.members.length >= this.limit;
  }

  has(peer: PeerId): boolean {
    return this.members.includes(peer);
  }

  /** Adds a peer. The peer must be new, and the view must not be full. */
  add(peer: PeerId): void {
    this.#peers.retain(peer);
    this.members.push(peer);
  }

  delete(peer: PeerId): boolean {
    const index = this.members.indexOf(peer);
    if (index < 0) return false;
    const last = this.members.pop() as PeerId;
    if (last !== peer) this.members[index] = last;
    this.#peers.release(peer);
    return true;
  }

  /** A random member other than `except`, or `NO_PEER` if there is none. */
  pick(except: PeerId, rng: Rng): PeerId {
    const members = this.members;
    const skipped = members.indexOf(except);
    const count = members.length - (skipped < 0 ? 0 : 1);
    if (count === 0) return NO_PEER;
    const index = rng.below(count);
    return members[skipped >= 0 && index >= skipped ? index + 1 : index] as PeerId;
  }

  sample(count: number, except: PeerId, rng: Rng): PeerId[] {
    return sampleOf(this.members, count, except, rng);
  }
}

/**
 * Returns a new array of up to `count` distinct, uniformly chosen `members` other than `except`.
 */
export function sampleOf(
  members: readonly PeerId[],
  count: number,
  except: PeerId,
  rng: Rng,
): PeerId[] {
  const chosen = members.filter((peer) => peer !== except);
  const wanted = Math.min(count, chosen.length);
  for (let i = 0; i < wanted; i++) {
    const j = i + rng.below(chosen.length - i);
    const held = chosen[i] as PeerId;
    chosen[i] = chosen[j] as PeerId;
    chosen[j] = held;
  }
  chosen.length = wanted;
  return chosen;
}
