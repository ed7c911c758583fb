/**
 * Data about an origin's publications, by number.
 *
 * Numbers follow each other, so a number gives the index in an array, which is faster than a `Map`
 * for thousands of messages a second. If numbers are far apart, as after a lie, a `Map` takes over.
 * @module
 */
interface Numbered {
  readonly number: number;
}

const FIRST_PLACES = 64;
/** Places for each entry, above which numbers count as far apart. */
const SPARSE = 8;

export class NumberTable<T extends Numbered> {
  /** Its length is a power of two. */
  #places: (T | undefined)[] = [];
  #sparse: Map<number, T> | undefined;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(number: number): T | undefined {
    if (this.#sparse !== undefined) return this.#sparse.get(number);
    const entry = this.#places[number & (this.#places.length - 1)];
    return entry?.number === number ? entry : undefined;
  }

  set(entry: T): void {
    const { number } = entry;
    if (this.get(number) === undefined) this.#size++;
    while (this.#sparse === undefined && this.#isTaken(number)) this.#grow();
    if (this.#sparse === undefined) this.#places[number & (this.#places.length - 1)] = entry;
    else this.#sparse.set(number, entry);
  }

  delete(number: number): void {
    if (this.get(number) === undefined) return;
    this.#size--;
    if (this.#sparse === undefined) {
      this.#places[number & (this.#places.length - 1)] = undefined;
    } else this.#sparse.delete(number);
  }

  /** All, in no order. */
  values(): T[] {
    if (this.#sparse !== undefined) return [...this.#sparse.values()];
    return this.#places.filter((entry) => entry !== undefined);
  }

  #isTaken(number: number): boolean {
    if (this.#places.length === 0) return true;
    const entry = this.#places[number & (this.#places.length - 1)];
    return entry !== undefined && entry.number !== number;
  }

  #grow(): void {
    const all = this.values();
    const places = Math.max(FIRST_PLACES, 2 * this.#places.length);
    if (places > Math.max(FIRST_PLACES, SPARSE * (this.#size + 1))) {
      this.#sparse = new Map(all.map((entry) => [entry.number, entry]));
      this.#places = [];
      return;
    }
    this.#places = Array.from({ length: places }, () => undefined);
    for (const entry of all) this.#places[entry.number & (places - 1)] = entry;
  }
}
