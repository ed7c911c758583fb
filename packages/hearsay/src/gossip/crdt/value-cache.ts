/**
 * The values that the application reads often, as arrays of their own. A hit costs one lookup in a `Map`, and allocates nothing.
 *
 * All tables of a process share one budget. When it is used up, nothing is added until the misses show that the cached keys may be the
 * wrong ones; then all caches start from empty. A scan of a large map therefore copies few values.
 * @module
 */

/** Bytes of all caches together: about 10,000 small values. */
const BUDGET_BYTES = 4 << 20;
/** An estimate of V8's memory for an entry of a `Map`, a string, and an array of bytes with its buffer. */
const ENTRY_BYTES = 300;
/** Misses of the full caches before they are emptied. Refilling them then adds a few percent to the cost of these misses. */
const MISSES_PER_RESET = 1 << 18;

/** The caches that hold something. They do not refer to their tables, which can be collected. */
const filled = new Set<Map<string, Uint8Array>>();
let usedBytes = 0;
let misses = 0;

/** @internal */
export class ValueCache {
  readonly #values = new Map<string, Uint8Array>();

  get(key: string): Uint8Array | undefined {
    return this.#values.get(key);
  }

  /** Reports a miss. Returns a cached copy of the view if there is room, or else the view. */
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
