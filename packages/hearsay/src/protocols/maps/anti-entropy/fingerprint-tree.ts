/**
 * A Merkle tree over positions, kept up to date with every change.
 *
 *     depth 0                      Σ all                          a node is the sum of what lies below it, modulo 2³²
 *     depth 1            Σ 0…            Σ 1…                     in each of two lanes: what comes or goes is added
 *     depth 2        Σ 00…  Σ 01…    Σ 10…  Σ 11…                 along one path
 *       ⋮
 *     leaf       chain of slots whose positions begin with its bits
 *
 * A position is 32 bits, the hash of a key. The tree deepens as it fills, to `maxDepth`, so that a leaf has four slots at most on
 * average. The sum of a node does not depend on the depth, so trees of different size can be compared. The sum of
 * any range of positions costs two paths, and so ranges of equal counts are found here, too.
 * @module
 */

/** How many there are in a range, and the sum of their fingerprints. */
export interface Sum {
  readonly count: number;
  readonly high: number;
  readonly low: number;
}

/** The first number that is no position. */
export const POSITIONS = 0x1_0000_0000;

/** With `FIRST_CAPACITY`: an empty tree has room for 64 items, and a leaf is quick to scan. */
const MIN_DEPTH = 4;
const SLOTS_PER_LEAF = 4;
/** In the place of a slot, where there is none. */
export const NO_SLOT = -1;
/** The successor of a slot that is not in use. */
const UNUSED = -2;
const FIRST_CAPACITY = 64;

export class FingerprintTree {
  readonly #maxDepth: number;
  private levels = MIN_DEPTH;
  // Nodes as in a heap: the root is 1, the children of i are 2i and 2i + 1.
  private counts = new Uint32Array(2 << MIN_DEPTH);
  private highs = new Uint32Array(2 << MIN_DEPTH);
  private lows = new Uint32Array(2 << MIN_DEPTH);
  /** First slot of each leaf. */
  private heads = new Int32Array(1 << MIN_DEPTH).fill(NO_SLOT);
  // By slot.
  private positions = new Uint32Array(FIRST_CAPACITY);
  private slotHighs = new Uint32Array(FIRST_CAPACITY);
  private slotLows = new Uint32Array(FIRST_CAPACITY);
  private next = new Int32Array(FIRST_CAPACITY).fill(UNUSED);

  constructor(maxDepth: number) {
    this.#maxDepth = Math.max(MIN_DEPTH, maxDepth);
  }

  /** Levels of the tree. */
  get depth(): number {
    return this.levels;
  }

  /** Positions that share a leaf. */
  get leafWidth(): number {
    return POSITIONS / (1 << this.levels);
  }

  /** Number of items. */
  get size(): number {
    return this.counts[1] as number;
  }

  /** The sum of all items. */
  get total(): Sum {
    return this.#node(1);
  }

  /** The position of the item in a slot. */
  positionOf(slot: number): number {
    return this.positions[slot] as number;
  }

  /** The first 32 bits of the item's fingerprint. */
  highOf(slot: number): number {
    return this.slotHighs[slot] as number;
  }

  /** The last 32 bits of the item's fingerprint. */
  lowOf(slot: number): number {
    return this.slotLows[slot] as number;
  }

  /** Adds an item. */
  add(slot: number, position: number, high: number, low: number): void {
    if (slot >= this.positions.length) this.#makeRoom(slot + 1);
    if (this.size >= SLOTS_PER_LEAF << this.levels && this.levels < this.#maxDepth) this.#deepen();
    this.positions[slot] = position;
    this.slotHighs[slot] = high;
    this.slotLows[slot] = low;
    const leaf = this.#leafOf(position);
    this.next[slot] = this.heads[leaf] as number;
    this.heads[leaf] = slot;
    this.#climb(leaf, 1, high, low);
  }

  /** Removes an item. */
  delete(slot: number): void {
    const leaf = this.#leafOf(this.positionOf(slot));
    const next = this.next;
    if (this.heads[leaf] === slot) this.heads[leaf] = next[slot] as number;
    else {
      let before = this.heads[leaf] as number;
      while (next[before] !== slot) before = next[before] as number;
      next[before] = next[slot] as number;
    }
    next[slot] = UNUSED;
    this.#climb(leaf, -1, -this.highOf(slot), -this.lowOf(slot));
  }

  /** An item has another fingerprint now, at the same position. */
  change(slot: number, high: number, low: number): void {
    const [highBefore, lowBefore] = [this.highOf(slot), this.lowOf(slot)];
    this.slotHighs[slot] = high;
    this.slotLows[slot] = low;
    this.#climb(this.#leafOf(this.positionOf(slot)), 0, high - highBefore, low - lowBefore);
  }

  /** The first slot of the leaf that holds a position, or `NO_SLOT`. */
  firstNear(position: number): number {
    return this.heads[this.#leafOf(position)] as number;
  }

  /** The next slot of the same leaf, or `NO_SLOT`. */
  nextNear(slot: number): number {
    return this.next[slot] as number;
  }

  /** Of the positions in `[from, to)`. */
  sum(from: number, to: number): Sum {
    if (from <= 0 && to >= POSITIONS) return this.total;
    const sum = { count: 0, high: 0, low: 0 };
    if (from < to) this.#gather(1, 0, POSITIONS, from, to, sum);
    return { count: sum.count, high: sum.high >>> 0, low: sum.low >>> 0 };
  }

  /** The slots at positions in `[from, to)`, leaf by leaf. */
  slots(from: number, to: number): number[] {
    const slots: number[] = [];
    this.each(from, to, (slot) => slots.push(slot));
    return slots;
  }

  /** Visits the same slots. */
  each(from: number, to: number, visit: (slot: number) => void): void {
    if (from >= to) return;
    const last = this.#leafOf(to - 1);
    for (let leaf = this.#leafOf(from); leaf <= last; leaf++) {
      let slot = this.heads[leaf] as number;
      while (slot !== NO_SLOT) {
        const position = this.positions[slot] as number;
        if (position >= from && position < to) visit(slot);
        slot = this.next[slot] as number;
      }
    }
  }

  /** Where the leaf ends that holds a position: ranges that are cut there are read without looking at anything twice. */
  leafEnd(position: number): number {
    return (this.#leafOf(position) + 1) * this.leafWidth;
  }

  /** The position of the slot that has `rank` others before it, counted from the least position of all. */
  positionOfRank(rank: number): number {
    let node = 1;
    let left = rank;
    for (let depth = 0; depth < this.levels; depth++) {
      node *= 2;
      const count = this.counts[node] as number;
      if (left >= count) {
        left -= count;
        node++;
      }
    }
    const positions: number[] = [];
    let slot = this.heads[node - (1 << this.levels)] as number;
    while (slot !== NO_SLOT) {
      positions.push(this.positions[slot] as number);
      slot = this.next[slot] as number;
    }
    positions.sort((a, b) => a - b);
    return positions[left] ?? POSITIONS;
  }

  /** How many positions are less. */
  rankOf(position: number): number {
    return this.sum(0, position).count;
  }

  #leafOf(position: number): number {
    return position >>> (32 - this.levels);
  }

  #node(node: number): Sum {
    return {
      count: this.counts[node] as number,
      high: this.highs[node] as number,
      low: this.lows[node] as number,
    };
  }

  /** Adds along the path from a leaf to the root; the arrays keep 32 bits of each sum. */
  #climb(leaf: number, count: number, high: number, low: number): void {
    const [counts, highs, lows] = [this.counts, this.highs, this.lows];
    for (let node = (1 << this.levels) + leaf; node > 0; node >>>= 1) {
      counts[node] = (counts[node] as number) + count;
      highs[node] = (highs[node] as number) + high;
      lows[node] = (lows[node] as number) + low;
    }
  }

  #gather(
    node: number,
    start: number,
    width: number,
    from: number,
    to: number,
    sum: { count: number; high: number; low: number },
  ): void {
    if (this.counts[node] === 0 || to <= start || from >= start + width) return;
    if (from <= start && to >= start + width) {
      sum.count += this.counts[node] as number;
      sum.high = (sum.high + (this.highs[node] as number)) | 0;
      sum.low = (sum.low + (this.lows[node] as number)) | 0;
    } else if (node >= 1 << this.levels) {
      for (const slot of this.slots(Math.max(from, start), Math.min(to, start + width))) {
        sum.count++;
        sum.high = (sum.high + this.highOf(slot)) | 0;
        sum.low = (sum.low + this.lowOf(slot)) | 0;
      }
    } else {
      this.#gather(2 * node, start, width / 2, from, to, sum);
      this.#gather(2 * node + 1, start + width / 2, width / 2, from, to, sum);
    }
  }

  /** One level more: every leaf is divided. */
  #deepen(): void {
    const [next, positions] = [this.next, this.positions];
    const [slotHighs, slotLows] = [this.slotHighs, this.slotLows];
    const depth = ++this.levels;
    const first = 1 << depth;
    // The sums of the nodes above the new leaves stay as they are.
    const counts = (this.counts = grown(this.counts, new Uint32Array(2 * first)));
    const highs = (this.highs = grown(this.highs, new Uint32Array(2 * first)));
    const lows = (this.lows = grown(this.lows, new Uint32Array(2 * first)));
    const heads = new Int32Array(first).fill(NO_SLOT);
    // In the order of the slots: following the chains would miss the cache at every step.
    for (let slot = 0; slot < next.length; slot++) {
      if (next[slot] === UNUSED) continue;
      const leaf = (positions[slot] as number) >>> (32 - depth);
      next[slot] = heads[leaf] as number;
      heads[leaf] = slot;
      const node = first + leaf;
      counts[node] = (counts[node] as number) + 1;
      highs[node] = (highs[node] as number) + (slotHighs[slot] as number);
      lows[node] = (lows[node] as number) + (slotLows[slot] as number);
    }
    this.heads = heads;
  }

  #makeRoom(slots: number): void {
    const capacity = Math.ceil(1.5 * slots);
    this.positions = grown(this.positions, new Uint32Array(capacity));
    this.slotHighs = grown(this.slotHighs, new Uint32Array(capacity));
    this.slotLows = grown(this.slotLows, new Uint32Array(capacity));
    this.next = grown(this.next, new Int32Array(capacity).fill(UNUSED));
  }
}

/** A larger array with the contents of the smaller one. */
export function grown<T extends Uint32Array | Int32Array | Float64Array>(from: T, to: T): T {
  to.set(from);
  return to;
}
