/**
 * The peers that have offered changes of stores that are not open here. A node that opens such a store compares it with them.
 * @module
 */
import type { PeerId } from "../kernel/index.ts";

export type SavedDeclinedOffers = readonly (readonly [store: string, peer: PeerId])[];

/**
 * Pairs of a store that is not open and a peer that has offered a change of it. Beyond it, the
 * oldest is forgotten. A forgotten pair only waits for the next round.
 */
const MAX_DECLINED = 64;

export class DeclinedOffers {
  #pairs: SavedDeclinedOffers = [];

  add(store: string, from: PeerId): void {
    if (this.#pairs.some(([name, peer]) => name === store && peer === from)) return;
    this.#pairs = [...this.#pairs.slice(1 - MAX_DECLINED), [store, from]];
  }

  /** Returns the peers of a store, and forgets them. */
  take(store: string): PeerId[] {
    const taken = this.#pairs.filter(([name]) => name === store);
    this.#pairs = this.#pairs.filter(([name]) => name !== store);
    return taken.map(([, peer]) => peer);
  }

  save(): SavedDeclinedOffers {
    return this.#pairs;
  }

  restore(saved: SavedDeclinedOffers): void {
    this.#pairs = saved;
  }
}
