/**
 * What a summary needs to know about one store, cached so that a round does not call into stores
 * that are idle. `AntiEntropy` invalidates the cache whenever it calls the store, and whenever the
 * store's replicas change.
 * @see summaries.ts
 * @module
 */
import { HASHER } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import type { ListedReplicas } from "./replicas.ts";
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
  /** The listed replicas, or `undefined` while the cache is invalid. */
  #replicas: readonly PeerId[] | undefined;

  constructor(store: string, summary: StoreSummary | undefined) {
    this.#store = store;
    this.#summary = summary;
    this.nameHash = HASHER.begin(2).text(store).high;
  }

  invalidate(): void {
    this.#replicas = undefined;
  }

  /** Updates the fields if necessary, and returns the listed replicas of the store. */
  refresh(replicas: ListedReplicas, now: Instant): readonly PeerId[] {
    if (this.#replicas !== undefined) return this.#replicas;
    const own = this.#summary?.fingerprint() ?? { high: 0, low: 0 };
    const { high, low } = HASHER.begin(1).text(this.#store).word(own.high).word(own.low);
    if (high !== this.high || low !== this.low) this.changedAt = now;
    this.high = high;
    this.low = low;
    this.isDue = this.#summary?.isDue() !== false;
    return (this.#replicas = replicas.of(this.#store));
  }
}
