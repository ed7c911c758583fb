/**
 * A set of peers in insertion order. Several protocols of a node keep a list of all members, and
 * this class takes a third of the memory of a `Set`. Names are looked up in the peer table.
 *
 * A peer must be deleted from the set before the peer table frees its row. Deleting takes linear
 * time.
 * @module
 */
import { NO_PEER } from "./ids.ts";
import type { PeerId } from "./ids.ts";
import type { Peers } from "./peers.ts";

export class PeerSet {
  readonly #peers: Peers;
  private readonly order: PeerId[] = [];
  /** One bit for each slot of the peer table. */
  private readonly slots: number[] = [];

  constructor(peers: Peers) {
    this.#peers = peers;
  }

  get size(): number {
    return this.order.length;
  }

  /** All peers in the set. The returned array is live, so it changes when the set changes. */
  get all(): readonly PeerId[] {
    return this.order;
  }

  has(peer: PeerId): boolean {
    return this.#peers.has(peer) && this.#hasSlotOf(peer);
  }

  named(name: string): PeerId | undefined {
    const peers = this.#peers;
    for (let peer = peers.firstNamed(name); peer !== NO_PEER; peer = peers.nextNamed(peer)) {
      if (this.#hasSlotOf(peer)) return peer;
    }
    return undefined;
  }

  /** @param replaced a peer of the set, which the new peer replaces at its position */
  add(peer: PeerId, replaced?: PeerId): void {
    if (this.#indexOf(peer) >= 0) return;
    if (replaced === undefined) this.order.push(peer);
    else {
      this.order[this.#indexOf(replaced)] = peer;
      this.#mark(replaced, false);
    }
    this.#mark(peer, true);
  }

  /** Returns whether the peer was in the set. */
  delete(peer: PeerId): boolean {
    const index = this.#indexOf(peer);
    if (index < 0) return false;
    this.order.splice(index, 1);
    this.#mark(peer, false);
    return true;
  }

  #indexOf(peer: PeerId): number {
    return this.#hasSlotOf(peer) ? this.order.indexOf(peer) : -1;
  }

  #hasSlotOf(peer: PeerId): boolean {
    const slot = this.#peers.slotOf(peer);
    return ((this.slots[slot >> 5] ?? 0) & (1 << (slot & 31))) !== 0;
  }

  #mark(peer: PeerId, isIn: boolean): void {
    const slot = this.#peers.slotOf(peer);
    while (this.slots.length <= slot >> 5) this.slots.push(0);
    const word = this.slots[slot >> 5] as number;
    const bit = 1 << (slot & 31);
    this.slots[slot >> 5] = isIn ? word | bit : word & ~bit;
  }
}
