/**
 * The latest write of each key that this instance knows of. Messages of different instances can overtake each other.
 *
 *     a sets 1 ─────────────────────────▶ arrives late: c drops its copy
 *              b sets 2 ──▶ c takes 2
 *
 * A wrong clock can make a new write seem late. That costs a miss, and keeps no old value.
 * @module
 */

/**
 * Keys whose latest write a provider of cacheable remembers. Of more, the oldest is forgotten. A
 * bound on memory; only recent writes can be overtaken.
 */
const MAX_WRITTEN_KEYS = 100_000;

export class LatestWrites {
  readonly #writes = new Map<string, { readonly at: number; readonly writer: string }>();

  /** `at` is ms since 1970. Returns whether another writer has changed the key at that time or later. */
  add(key: string, at: number, writer: string): boolean {
    const known = this.#writes.get(key);
    if (known !== undefined && known.writer !== writer && known.at >= at) return true;
    this.#writes.delete(key);
    this.#writes.set(key, { at, writer });
    if (this.#writes.size > MAX_WRITTEN_KEYS) {
      const [oldest = key] = this.#writes.keys();
      this.#writes.delete(oldest);
    }
    return false;
  }
}
