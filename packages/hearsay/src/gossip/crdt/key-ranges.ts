/**
 * An index that finds the keys with a given prefix, and the keys that follow a given key. It is a
 * two-level B-tree whose leaves are not sorted.
 *
 *     bounds    ""          "user:17"     "user:52"     sorted; the lower bound of each leaf's keys
 *     leaves    [entries]   [entries]     [entries]     the entries of a leaf are in any order
 *     entry     code │ slot
 *
 * An insertion is a binary search and an append. An entry's code is an integer abbreviation of its
 * key, so that splits and listings rarely read keys that they do not need. In a large table, each
 * such read would cost two cache misses.
 * @see Graefe and Larson 2001, B-tree Indexes and CPU Caches ("poor man's normalized keys");
 * docs/protocols/maps.md#packed-rows
 * @module
 */

/** Gives access to the key in each slot. */
export interface SlotKeys {
  /** Returns the key in a slot, or only its first `length` characters. */
  keyAt(slot: number, length?: number): string;
}

interface Leaf {
  /** A prefix that most keys of the leaf share. The codes encode the characters that follow it. */
  readonly stem: string;
  readonly entries: Int32Array;
  count: number;
}

export interface LeafKeys {
  /** The keys in any order. */
  readonly keys: string[];
  /** The lower bound of the next leaf, if there is one. */
  readonly next: string | undefined;
}

/** A leaf is split when it has this many keys. */
export const LEAF_KEYS = 512;

/** A code has four digits of seven bits, and so is a small integer in V8. */
const [DIGITS, DIGIT_BITS] = [4, 7];
/**
 * The digit that stands for any character from `~` upward, and for all characters that follow such
 * a character in the key. Digit 0 marks the end of the key.
 */
const INEXACT = 0x7f;
/** The codes of keys that do not start with the stem. */
const [BEFORE_STEM, AFTER_STEM] = [-1, 0x0fff_ffff];

export class KeyRanges {
  readonly #keys: SlotKeys;
  readonly #bounds: string[] = [""];
  readonly #leaves: Leaf[] = [newLeaf("")];
  /**
   * The leaf that the last search found. It is tried first, because keys often arrive nearly
   * sorted.
   */
  #last = 0;

  constructor(keys: SlotKeys) {
    this.#keys = keys;
  }

  add(slot: number, key: string): void {
    const at = this.#find(key);
    const leaf = this.#leaves[at] as Leaf;
    append(leaf, codeOf(key, leaf.stem), slot);
    if (leaf.count === LEAF_KEYS && !this.#splitByCodes(at, leaf)) this.#splitByKeys(at, leaf);
  }

  delete(slot: number, key: string): void {
    const at = this.#find(key);
    const leaf = this.#leaves[at] as Leaf;
    const last = 2 * --leaf.count;
    let place = 0;
    while (place < last && leaf.entries[place + 1] !== slot) place += 2;
    leaf.entries.copyWithin(place, last, last + 2);
    this.#mergeIfSparse(at);
    this.#mergeIfSparse(at - 1);
  }

  /**
   * Returns the slots of all keys with the prefix, and possibly of a few other keys. Returns
   * `undefined` if there are more than `max` slots.
   */
  near(prefix: string, max: number): number[] | undefined {
    const found: number[] = [];
    let at = this.#find(prefix);
    do {
      const { stem, entries, count } = this.#leaves[at++] as Leaf;
      const low = codeOf(prefix, stem);
      const high = stem.startsWith(prefix) ? AFTER_STEM : codeOf(`${prefix}~`, stem);
      for (let i = 0; i < 2 * count; i += 2) {
        const code = entries[i] as number;
        if (code >= low && code <= high) found.push(entries[i + 1] as number);
      }
      if (found.length > max) return undefined;
    } while (this.#bounds[at]?.startsWith(prefix) === true);
    return found;
  }

  /** Returns the keys from `start` to the end of its leaf, and possibly a few smaller keys. */
  leafFrom(start: string): LeafKeys {
    const at = this.#find(start);
    const { stem, entries, count } = this.#leaves[at] as Leaf;
    const low = codeOf(start, stem);
    const keys: string[] = [];
    for (let i = 0; i < 2 * count; i += 2)
      if ((entries[i] as number) >= low) keys.push(this.#keys.keyAt(entries[i + 1] as number));
    return { keys, next: this.#bounds[at + 1] };
  }

  /** Returns the index of the last leaf whose bound is not greater than the key. */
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

  /** Splits a leaf at its median code. Returns false if that code does not divide the keys well. */
  #splitByCodes(at: number, leaf: Leaf): boolean {
    const { stem, entries } = leaf;
    const codes = new Int32Array(LEAF_KEYS);
    for (let i = 0; i < LEAF_KEYS; i++) codes[i] = entries[2 * i] as number;
    const median = codes.sort()[LEAF_KEYS / 2] as number;
    if ((median & INEXACT) === INEXACT || codes[LEAF_KEYS / 4] === median) return false;
    const right = newLeaf(stem);
    let first = 0;
    leaf.count = 0;
    for (let i = 0; i < 2 * LEAF_KEYS; i += 2) {
      const code = entries[i] as number;
      const slot = entries[i + 1] as number;
      if (code === median) first = slot;
      append(code < median ? leaf : right, code, slot);
    }
    this.#leaves.splice(at + 1, 0, right);
    this.#bounds.splice(at + 1, 0, this.#keys.keyAt(first, stem.length + DIGITS));
    return true;
  }

  /** Splits a leaf at its median key, and gives each half a new stem. */
  #splitByKeys(at: number, leaf: Leaf): void {
    const sorted = this.#keysOf(leaf).sort((a, b) => (a.key < b.key ? -1 : 1));
    const right = sorted.splice(LEAF_KEYS / 2);
    this.#leaves.splice(at, 1, leafOf(sorted), leafOf(right));
    this.#bounds.splice(at + 1, 0, (right[0] as SlotKey).key);
  }

  /** Merges a leaf with the next leaf if the result is at most half full. */
  #mergeIfSparse(at: number): void {
    if (at < 0 || at + 1 >= this.#leaves.length) return;
    const left = this.#leaves[at] as Leaf;
    const right = this.#leaves[at + 1] as Leaf;
    if (left.count + right.count > LEAF_KEYS / 2) return;
    for (const { key, slot } of this.#keysOf(right)) append(left, codeOf(key, left.stem), slot);
    this.#leaves.splice(at + 1, 1);
    this.#bounds.splice(at + 1, 1);
  }

  #keysOf({ entries, count }: Leaf): SlotKey[] {
    const keys: SlotKey[] = [];
    for (let i = 1; i < 2 * count; i += 2) {
      const slot = entries[i] as number;
      keys.push({ key: this.#keys.keyAt(slot), slot });
    }
    return keys;
  }
}

interface SlotKey {
  readonly key: string;
  readonly slot: number;
}

function newLeaf(stem: string): Leaf {
  return { stem, entries: new Int32Array(2 * LEAF_KEYS), count: 0 };
}

/**
 * Builds a leaf from sorted keys. The stem is one character shorter than the common prefix of their
 * middle half, so that it also fits keys that sort near them. If a few distant keys could shorten
 * the stem, the other keys would share one code, and every split would read and sort them.
 */
function leafOf(sorted: readonly SlotKey[]): Leaf {
  const first = (sorted[sorted.length >> 2] as SlotKey).key;
  const last = (sorted.at(-1 - (sorted.length >> 2)) as SlotKey).key;
  let common = 0;
  while (first[common] === last[common]) common++;
  const leaf = newLeaf(first.slice(0, Math.max(0, common - 1)));
  for (const { key, slot } of sorted) append(leaf, codeOf(key, leaf.stem), slot);
  return leaf;
}

function append(leaf: Leaf, code: number, slot: number): void {
  leaf.entries[2 * leaf.count] = code;
  leaf.entries[2 * leaf.count++ + 1] = slot;
}

/**
 * Returns the code of a key. The encoding preserves order: a greater key never has a smaller code.
 */
function codeOf(key: string, stem: string): number {
  if (!key.startsWith(stem)) return key < stem ? BEFORE_STEM : AFTER_STEM;
  let code = 0;
  for (let i = stem.length, digit = 0; i < stem.length + DIGITS; i++) {
    if (digit !== INEXACT) digit = i < key.length ? Math.min(key.charCodeAt(i) + 1, INEXACT) : 0;
    code = (code << DIGIT_BITS) | digit;
  }
  return code;
}
