/**
 * What a summary needs to know about one store, cached so that a round does not call into stores
 * that are idle. `AntiEntropy` marks a store as used whenever it calls the store, and whenever the
 * store's replicas change.
 * @see shared-stores.ts
 * @module
 */
import { HASHER } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import type { StoreSummary } from "./store.ts";

export class StoreChecksum {
  /** The two lanes of the hash of the store's name and fingerprint. */
  high = 0;
  low = 0;
  /** See `StoreSummary.isDue`. */
  isDue = true;
  /** The time at which `refresh` last found a different fingerprint. */
  changedAt = 0 as Instant;
  /** The hash that assigns the store to a bucket. */
  readonly nameHash: number;
  readonly #store: string;
  readonly #summary: StoreSummary | undefined;
  #replicas: readonly PeerId[] = [];

  constructor(store: string, summary: StoreSummary | undefined) {
    this.#store = store;
    this.#summary = summary;
    this.nameHash = HASHER.begin(2).text(store).high;
  }

  /** The listed replicas of the store. */
  get replicas(): readonly PeerId[] {
    return this.#replicas;
  }

  refresh(replicas: readonly PeerId[], now: Instant): void {
    const own = this.#summary?.fingerprint() ?? { high: 0, low: 0 };
    const { high, low } = HASHER.begin(1).text(this.#store).word(own.high).word(own.low);
    if (high !== this.high || low !== this.low) this.changedAt = now;
    this.high = high;
    this.low = low;
    this.isDue = this.#summary?.isDue() !== false;
    this.#replicas = replicas;
  }
}
