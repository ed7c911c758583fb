/**
 * Settings for the paths between hosts. The most specific setting applies:
 *
 *     from a to b   ▸   from a to any host   ▸   from any host to b   ▸   everywhere
 *
 * @module
 */

/** The wildcard that matches any host. */
export const ANY_HOST = -1;

/** One direction of a link, from a host to another host or to any host. */
export type Way = readonly [from: number, to: number];

/** 2²⁴, which exceeds the number of host addresses in 10.0.0.0/8. */
const STRIDE = 16_777_216;

export class WayMap<T> {
  readonly #values = new Map<number, T>();

  get size(): number {
    return this.#values.size;
  }

  set(way: Way, value: T): void {
    this.#values.set(wayKey(way[0], way[1]), value);
  }

  get(from: number, to: number): T | undefined {
    const values = this.#values;
    if (values.size === 0) return undefined;
    return (
      values.get(wayKey(from, to)) ??
      values.get(wayKey(from, ANY_HOST)) ??
      values.get(wayKey(ANY_HOST, to)) ??
      values.get(wayKey(ANY_HOST, ANY_HOST))
    );
  }

  /** Removes the value of exactly this link. */
  delete([from, to]: Way): void {
    this.#values.delete(wayKey(from, to));
  }

  /**
   * Like `delete`, but if the link contains `ANY_HOST`, also removes the values of all links that
   * the wildcard matches.
   */
  deleteWithin([from, to]: Way): void {
    if (from === ANY_HOST && to === ANY_HOST) return this.clear();
    if (from !== ANY_HOST && to !== ANY_HOST) return this.delete([from, to]);
    for (const key of this.#values.keys()) {
      const [otherFrom, otherTo] = wayOf(key);
      if (from === ANY_HOST ? otherTo === to : otherFrom === from) this.#values.delete(key);
    }
  }

  clear(): void {
    this.#values.clear();
  }
}

/** Returns a numeric key for a directed link. Either host can be `ANY_HOST`. */
export function wayKey(from: number, to: number): number {
  return (from + 1) * STRIDE + to + 1;
}

function wayOf(key: number): Way {
  return [Math.floor(key / STRIDE) - 1, (key % STRIDE) - 1];
}
