/**
 * Tracks the latest known write of each key, because messages from different instances can arrive
 * out of order.
 *
 *     a sets 1 ─────────────────────────▶ arrives late: c drops its copy
 *              b sets 2 ──▶ c stores 2
 *
 * Clock skew can make a new write look late. The result is a cache miss, never a stale value.
 * @module
 */

/**
 * The number of keys whose latest write a cacheable provider remembers. Beyond the limit, the
 * oldest key is forgotten. The limit bounds memory use; only recent writes can arrive out of order.
 */
const MAX_WRITTEN_KEYS = 100_000;

export class LatestWrites {
  readonly #writes = new Map<string, { readonly at: number; readonly writer: string }>();

  /**
   * Records a write, unless another writer has changed the key at the same time or later. Returns
   * `true` for such a late write. `at` is in milliseconds since 1970.
   */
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
