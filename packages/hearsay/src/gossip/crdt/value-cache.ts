/**
 * Caches the values that the application reads often, each in its own array. A hit costs one lookup
 * in a `Map`, and allocates nothing.
 *
 * All tables of a process share one memory budget. When the budget is used up, nothing is added
 * until enough misses suggest that the wrong keys are cached. All caches are then cleared. A scan
 * of a large map therefore copies few values.
 * @module
 */

/** The total size of all caches in bytes, which is enough for about 10,000 small values. */
const BUDGET_BYTES = 4 << 20;
/**
 * An estimate of V8's memory for an entry of a `Map`, a string, and an array of bytes with its
 * buffer.
 */
const ENTRY_BYTES = 300;
/**
 * The number of misses after which the full caches are cleared. Refilling the caches then adds a
 * few percent to the cost of these misses.
 */
const MISSES_PER_RESET = 1 << 18;

/**
 * The non-empty caches. They hold no reference to their tables, so the tables can be
 * garbage-collected.
 */
const filled = new Set<Map<string, Uint8Array>>();
let usedBytes = 0;
let misses = 0;

export class ValueCache {
  readonly #values = new Map<string, Uint8Array>();

  get(key: string): Uint8Array | undefined {
    return this.#values.get(key);
  }

  /**
   * Reports a miss. Returns a cached copy of the view if the budget allows it, or else the view
   * itself.
   */
  offer(key: string, view: Uint8Array): Uint8Array {
    if (usedBytes >= BUDGET_BYTES) {
      if (++misses < MISSES_PER_RESET) return view;
      for (const values of filled) values.clear();
      filled.clear();
      usedBytes = misses = 0;
    }
    const copy = view.slice();
    if (this.#values.size === 0) filled.add(this.#values);
    this.#values.set(key, copy);
    usedBytes += weightOf(key, copy);
    return copy;
  }

  delete(key: string): void {
    const known = this.#values.size === 0 ? undefined : this.#values.get(key);
    if (known === undefined) return;
    this.#values.delete(key);
    usedBytes -= weightOf(key, known);
    if (this.#values.size === 0) filled.delete(this.#values);
  }
}

function weightOf(key: string, value: Uint8Array): number {
  return ENTRY_BYTES + 2 * key.length + value.length;
}
