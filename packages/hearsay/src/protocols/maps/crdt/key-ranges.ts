/**
 * Finds the keys with a prefix: a B-tree of two levels whose leaves are not sorted.
 *
 *     bounds    ""          "user:17"     "user:52"       sorted; the least key that each leaf may hold
 *     leaves    [slots]     [slots]       [slots]         in any order
 *
 * An insertion is a binary search and an append. A listing reads its result, and the rest of at most two leaves.
 * @see docs/decisions/0075-rows-are-packed.md
 * @module
 */

/** The keys, by slot. @internal */
export interface SlotKeys {
  keyAt(slot: number): string;
  /** Whether a key is less than a string, in the order of the operator `<`. */
  isBefore(slot: number, text: string): boolean;
}

interface Leaf {
  readonly slots: Int32Array;
  count: number;
}

/** A leaf is split when it has this many keys. @internal */
export const LEAF_KEYS = 256;

/** @internal */
export class KeyRanges {
  readonly #keys: SlotKeys;
  readonly #bounds: string[] = [""];
  readonly #leaves: Leaf[] = [newLeaf()];
  /** The result of the last search, because keys often arrive nearly in order. */
  #last = 0;

  constructor(keys: SlotKeys) {
    this.#keys = keys;
  }

  add(slot: number, key: string): void {
    const at = this.#find(key);
    const leaf = this.#leaves[at] as Leaf;
    leaf.slots[leaf.count++] = slot;
    if (leaf.count === LEAF_KEYS) this.#split(at, leaf);
  }

  delete(slot: number, key: string): void {
    const at = this.#find(key);
    const leaf = this.#leaves[at] as Leaf;
    leaf.slots[leaf.slots.indexOf(slot)] = leaf.slots[--leaf.count] as number;
    this.#mergeIfSparse(at);
    this.#mergeIfSparse(at - 1);
  }

  /** The slots of all keys with a prefix and of some others, or `undefined` if there are more than `most`. */
  near(prefix: string, most: number): number[] | undefined {
    const first = this.#find(prefix);
    const leaves = [this.#leaves[first] as Leaf];
    for (let at = first + 1; this.#bounds[at]?.startsWith(prefix) === true; at++) {
      leaves.push(this.#leaves[at] as Leaf);
    }
    if (leaves.reduce((sum, { count }) => sum + count, 0) > most) return undefined;
    const found: number[] = [];
    for (const { slots, count } of leaves) {
      for (let i = 0; i < count; i++) found.push(slots[i] as number);
    }
    return found;
  }

  /** The last leaf whose bound is not greater than the key. */
  #find(key: string): number {
    const bounds = this.#bounds;
    const last = this.#last;
    let low = 0;
    let high = bounds.length;
    if (last < high && (bounds[last] as string) <= key) {
      low = last;
      if (last + 1 < high && key < (bounds[last + 1] as string)) high = last + 1;
    }
    while (high - low > 1) {
      const middle = (low + high) >>> 1;
      if ((bounds[middle] as string) <= key) low = middle;
      else high = middle;
    }
    return (this.#last = low);
  }

  #split(at: number, leaf: Leaf): void {
    const cut = this.#partition(leaf.slots);
    const right = newLeaf();
    right.slots.set(leaf.slots.subarray(cut));
    right.count = LEAF_KEYS - cut;
    leaf.count = cut;
    this.#leaves.splice(at + 1, 0, right);
    this.#bounds.splice(at + 1, 0, this.#keys.keyAt(right.slots[0] as number));
  }

  /** Hoare's selection, until the pivot is in the middle half of a full leaf. Returns the pivot's place. */
  #partition(slots: Int32Array): number {
    for (let low = 0, high = LEAF_KEYS - 1; ;) {
      swap(slots, (low + high) >>> 1, high);
      const pivot = this.#keys.keyAt(slots[high] as number);
      let cut = low;
      for (let i = low; i < high; i++) {
        if (this.#keys.isBefore(slots[i] as number, pivot)) swap(slots, i, cut++);
      }
      swap(slots, cut, high);
      if (cut < LEAF_KEYS / 4) low = cut + 1;
      else if (cut > (3 * LEAF_KEYS) / 4) high = cut - 1;
      else return cut;
    }
  }

  /** Merges a leaf with the next one if the result is at most half full. */
  #mergeIfSparse(at: number): void {
    if (at < 0 || at + 1 >= this.#leaves.length) return;
    const left = this.#leaves[at] as Leaf;
    const right = this.#leaves[at + 1] as Leaf;
    if (left.count + right.count > LEAF_KEYS / 2) return;
    left.slots.set(right.slots.subarray(0, right.count), left.count);
    left.count += right.count;
    this.#leaves.splice(at + 1, 1);
    this.#bounds.splice(at + 1, 1);
  }
}

function newLeaf(): Leaf {
  return { slots: new Int32Array(LEAF_KEYS), count: 0 };
}

function swap(slots: Int32Array, one: number, other: number): void {
  const slot = slots[one] as number;
  slots[one] = slots[other] as number;
  slots[other] = slot;
}
