/**
 * Evicts rows to keep a store within its size limit.
 *
 *     0 ──────────── maxBytes ──────────────────────────────── a quarter more ─────────────
 *                      │ the first replica by name evicts;       │ each instance evicts
 *                      │ the others in turn, if it does not      │ for its own writes
 *
 * If each instance evicted for itself, each would send a deletion of the same row. Where two evict all the same, they choose the same
 * rows, so no more is gone than has to be. An eviction is a deletion in the map: it also covers all older values of its key.
 * @module
 */
import type { Platform } from "../node/platform.ts";
import { isSameWrite } from "./rows.ts";
import type { Weighed, WriteOrder } from "./write-order.ts";

export interface EvictionDependencies {
  readonly platform: Platform;
  /** How many other replicas come before this one. */
  rank(): number;
  /** Deletes a row from the map, and from the order at once. */
  evict(row: Weighed): void;
}

/**
 * Beyond this multiple of `maxBytes`, a writer evicts at once. Room for the writes of one round
 * trip.
 */
const OVERSHOOT = 1.25;
/**
 * For each replica before it, an instance waits this long. That one may hang, or be an agent that
 * only keeps a copy. Many round trips in a LAN.
 */
const STAGGER_MS = 200;

export class Eviction {
  readonly #order: WriteOrder;
  readonly #maxBytes: number;
  readonly #dependencies: EvictionDependencies;
  #cancelTimer: (() => void) | undefined;
  #isDue = false;
  #isClosed = false;

  constructor(order: WriteOrder, maxBytes: number, dependencies: EvictionDependencies) {
    this.#order = order;
    this.#maxBytes = maxBytes;
    this.#dependencies = dependencies;
  }

  /** This instance has written a row. */
  written(): void {
    this.#evictTo(this.#maxBytes * OVERSHOOT);
  }

  /** The store has grown. The same message may bring deletions too, so it checks afterwards. */
  grown(): void {
    if (this.#isDue || this.#order.bytes <= this.#maxBytes) return;
    this.#isDue = true;
    void Promise.resolve().then(() => {
      this.#isDue = false;
      this.#check();
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelTimer?.();
  }

  #check(): void {
    if (this.#isClosed || this.#order.bytes <= this.#maxBytes) return;
    const rank = this.#dependencies.rank();
    if (rank === 0) return this.#evictTo(this.#maxBytes);
    if (this.#cancelTimer !== undefined) return;
    const oldest = this.#order.oldest();
    this.#cancelTimer = this.#dependencies.platform.setTimeout(() => {
      this.#cancelTimer = undefined;
      if (this.#order.oldest() === oldest) this.#evictTo(this.#maxBytes);
      else this.#check();
    }, rank * STAGGER_MS);
  }

  #evictTo(bytes: number): void {
    if (this.#order.bytes <= bytes) return;
    let last: Weighed | undefined;
    for (let row = this.#order.oldest(); row !== undefined; row = this.#order.oldest()) {
      // The pieces of a value go together.
      if (this.#order.bytes <= bytes && !isSameWrite(row, last)) return;
      this.#dependencies.evict(row);
      last = row;
    }
  }
}
