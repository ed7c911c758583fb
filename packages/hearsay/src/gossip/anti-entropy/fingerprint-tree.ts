/**
 * A Merkle tree over key hashes, whose nodes are sums so that they can be updated incrementally. A
 * node holds two 32-bit sums of the fingerprints below it. Adding or removing an item updates the
 * sums along one path.
 *
 *     depth 0                      Σ all
 *     depth 1            Σ 0…            Σ 1…
 *     depth 2        Σ 00…  Σ 01…    Σ 10…  Σ 11…
 *       ⋮
 *     leaf       a chain of the slots whose positions begin with the leaf's bits
 *
 * A _position_ is the 32-bit hash of a key, and a _slot_ is the index of an item in its store. The
 * tree deepens as it fills, up to `maxDepth`, so that a leaf has at most four slots on average. The
 * sum of a node does not depend on the depth, so trees of different sizes can be compared. Summing
 * any range of positions reads two paths, so the tree can also split a range into parts with equal
 * item counts.
 *
 * The subtrees in the lowest levels are called _branches_. A change does not update the inner nodes
 * of its branch, because that would cause cache misses. The next read of the branch recomputes
 * them.
 * @module
 */

/** The number of items in a range, and the sum of their fingerprints. */
export interface Sum {
  readonly count: number;
  readonly high: number;
  readonly low: number;
}

/** The number of positions, which is one more than the highest position. */
export const POSITIONS = 0x1_0000_0000;

/**
 * This depth and `FIRST_CAPACITY` give an empty tree a capacity of 64 items, in leaves that are
 * quick to scan.
 */
const MIN_DEPTH = 4;
const SLOTS_PER_LEAF = 4;
/**
 * The height of a branch. Summing a branch takes a few µs, whereas summing a whole tree of a
 * million items would block the event loop for 10 ms.
 */
const BRANCH_LEVELS = 10;
/**
 * From this size on, the tree grows by two levels at once, because deepening takes about 10 ms at
 * this size, and twice as long for each further level.
 */
const MANY_ITEMS = 1 << 17;
/** The value that stands for "no slot". */
export const NO_SLOT = -1;
const FIRST_CAPACITY = 64;
/**
 * Slots are stored in pages, because copying a million slots into a larger array would block the
 * event loop.
 */
const PAGE_BITS = 12;
const PAGE_MASK = (1 << PAGE_BITS) - 1;

// A node and a slot have four fields each, which share a cache line.
const FIELDS = 4;
/** The first field is the count in a node, and the position in a slot. */
const COUNT = 0;
const POSITION = 0;
const HIGH = 1;
const LOW = 2;
/**
 * The first slot of a leaf, or the successor of a slot, plus `LINK_OFFSET`. It is 0 in an empty
 * leaf and in an unused slot.
 */
const LINK = 3;
const LINK_OFFSET = 2;
/**
 * An inner node uses the link field as a flag, which is 1 at the root of a branch that has changed
 * since it was last summed.
 */
const IS_STALE = 3;

export class FingerprintTree {
  readonly #maxDepth: number;
  private levels = MIN_DEPTH;
  /** The nodes in binary-heap order: the root is 1, and the children of i are 2i and 2i + 1. */
  private nodes = new Uint32Array(FIELDS * (2 << MIN_DEPTH));
  private readonly pages: Uint32Array[] = [new Uint32Array(FIELDS * FIRST_CAPACITY)];

  constructor(maxDepth: number) {
    this.#maxDepth = Math.max(MIN_DEPTH, maxDepth);
  }

  /** The number of levels below the root. */
  get depth(): number {
    return this.levels;
  }

  /** The number of positions that share a leaf. */
  get leafWidth(): number {
    return POSITIONS / (1 << this.levels);
  }

  /** The number of items. */
  get size(): number {
    return this.#countOf(1);
  }

  /** The sum of all items. */
  get total(): Sum {
    const { nodes } = this;
    const [high, low] = [nodes[FIELDS + HIGH] as number, nodes[FIELDS + LOW] as number];
    return { count: this.size, high, low };
  }

  /** The position of the item in a slot. */
  positionOf(slot: number): number {
    return this.#field(slot, POSITION);
  }

  /** The first 32 bits of the item's fingerprint. */
  highOf(slot: number): number {
    return this.#field(slot, HIGH);
  }

  /** The last 32 bits of the item's fingerprint. */
  lowOf(slot: number): number {
    return this.#field(slot, LOW);
  }

  /**
   * Deepens the tree before many items are added, because deepening is fast while the tree is
   * small.
   * @internal
   */
  reserve(items: number): void {
    if (items >= MANY_ITEMS) this.#deepen(32 - Math.clz32((items - 1) / SLOTS_PER_LEAF));
  }

  /** Adds an item. */
  add(slot: number, position: number, high: number, low: number): void {
    if (this.size >= SLOTS_PER_LEAF << this.levels) {
      this.#deepen(this.levels + (this.size < MANY_ITEMS ? 1 : 2));
    }
    const page = this.#pageWithCapacity(slot);
    const at = FIELDS * (slot & PAGE_MASK);
    page[at + POSITION] = position;
    page[at + HIGH] = high;
    page[at + LOW] = low;
    const leaf = this.#leafOf(position);
    this.#chain(page, slot, leaf);
    this.#climb(leaf, 1, high, low);
  }

  /**
   * Adds several items, each given as the four arguments of `add`. A leaf of a large tree is rarely
   * in the processor's cache, so a first loop reads all the leaves, which lets the processor fetch
   * them in parallel.
   * @internal
   */
  addAll(items: Uint32Array, count: number): void {
    const { nodes } = this;
    let counts = 0;
    for (let at = 1; at < 4 * count; at += 4)
      counts |= this.#countOf(this.#leafOf(items[at] as number));
    // Store the result in the unused node 0, because the compiler would otherwise remove the reads.
    nodes[0] = counts;
    for (let at = 0; at < 4 * count; at += 4) {
      this.add(
        items[at] as number,
        items[at + 1] as number,
        items[at + 2] as number,
        items[at + 3] as number,
      );
    }
  }

  /** Removes an item. */
  delete(slot: number): void {
    const leaf = this.#leafOf(this.positionOf(slot));
    const link = this.#field(slot, LINK);
    let before = this.#firstOf(leaf);
    if (before === slot) this.nodes[FIELDS * leaf + LINK] = link;
    else {
      while (this.nextNear(before) !== slot) before = this.nextNear(before);
      this.#setField(before, LINK, link);
    }
    this.#setField(slot, LINK, 0);
    this.#climb(leaf, -1, -this.highOf(slot), -this.lowOf(slot));
  }

  /** Changes the fingerprint of an item, which keeps its position. */
  change(slot: number, high: number, low: number): void {
    const leaf = this.#leafOf(this.positionOf(slot));
    this.#climb(leaf, 0, high - this.highOf(slot), low - this.lowOf(slot));
    this.#setField(slot, HIGH, high);
    this.#setField(slot, LOW, low);
  }

  /** The first slot of the leaf that holds a position, or `NO_SLOT`. */
  firstNear(position: number): number {
    return this.#firstOf(this.#leafOf(position));
  }

  /** The next slot of the same leaf, or `NO_SLOT`. */
  nextNear(slot: number): number {
    return this.#field(slot, LINK) - LINK_OFFSET;
  }

  /** The sum of the items at positions in `[from, to)`. */
  sum(from: number, to: number): Sum {
    if (from <= 0 && to >= POSITIONS) return this.total;
    const sum = { count: 0, high: 0, low: 0 };
    if (from >= to) return sum;
    // Start at the lowest node that contains the range. Most compared ranges match that node
    // exactly.
    const [first, last] = [Math.max(0, from), Math.min(POSITIONS, to) - 1];
    const depth = Math.min(this.levels, Math.clz32(first ^ last));
    const leaf = this.#leafOf(first);
    const node = leaf >>> (this.levels - depth);
    const width = POSITIONS / (1 << depth);
    const branch = this.#branchOf(leaf);
    if (branch < node && node < leaf) this.#refresh(branch);
    this.#gather(node, (node - (1 << depth)) * width, width, from, to, sum);
    return { count: sum.count, high: sum.high >>> 0, low: sum.low >>> 0 };
  }

  /** The slots at positions in `[from, to)`, leaf by leaf. */
  slots(from: number, to: number): number[] {
    const slots: number[] = [];
    this.each(from, to, (slot) => slots.push(slot));
    return slots;
  }

  /** Calls `visit` for each slot at a position in `[from, to)`. */
  each(from: number, to: number, visit: (slot: number) => void): void {
    if (from >= to) return;
    const last = this.#leafOf(to - 1);
    for (let leaf = this.#leafOf(from); leaf <= last; leaf = this.#leafAfter(leaf)) {
      for (let slot = this.#firstOf(leaf); slot !== NO_SLOT; slot = this.nextNear(slot)) {
        const position = this.positionOf(slot);
        if (position >= from && position < to) visit(slot);
      }
    }
  }

  /**
   * The end of the leaf that contains a position. Ranges that are split there can be read without
   * scanning a leaf twice.
   */
  leafEnd(position: number): number {
    return ((position >>> (32 - this.levels)) + 1) * this.leafWidth;
  }

  /** The position of the item that has `rank` items before it, in ascending order of position. */
  positionOfRank(rank: number): number {
    let node = 1;
    let left = rank;
    for (let depth = 0; depth < this.levels; depth++) {
      this.#refresh(node);
      node *= 2;
      const count = this.#countOf(node);
      if (left >= count) {
        left -= count;
        node++;
      }
    }
    const positions: number[] = [];
    for (let slot = this.#firstOf(node); slot !== NO_SLOT; slot = this.nextNear(slot)) {
      positions.push(this.positionOf(slot));
    }
    positions.sort((a, b) => a - b);
    return positions[left] ?? POSITIONS;
  }

  /** The number of items at lower positions. */
  rankOf(position: number): number {
    return this.sum(0, position).count;
  }

  #leafOf(position: number): number {
    return (1 << this.levels) + (position >>> (32 - this.levels));
  }

  /**
   * Returns the next leaf to visit. It skips the largest empty subtree that begins at this leaf,
   * because most of the tree is empty during an initial sync.
   */
  #leafAfter(leaf: number): number {
    let span = 1;
    if (this.nodes[FIELDS * this.#branchOf(leaf) + IS_STALE] === 1) return leaf + span;
    for (let node = leaf; node % 2 === 0 && this.#countOf((node >>>= 1)) === 0;) span *= 2;
    return leaf + span;
  }

  #countOf(node: number): number {
    return this.nodes[FIELDS * node + COUNT] as number;
  }

  #firstOf(leaf: number): number {
    return Math.max(NO_SLOT, (this.nodes[FIELDS * leaf + LINK] as number) - LINK_OFFSET);
  }

  #field(slot: number, field: number): number {
    const page = this.pages[slot >>> PAGE_BITS] as Uint32Array;
    return page[FIELDS * (slot & PAGE_MASK) + field] as number;
  }

  #setField(slot: number, field: number, value: number): void {
    (this.pages[slot >>> PAGE_BITS] as Uint32Array)[FIELDS * (slot & PAGE_MASK) + field] = value;
  }

  #chain(page: Uint32Array, slot: number, leaf: number): void {
    page[FIELDS * (slot & PAGE_MASK) + LINK] = this.#firstOf(leaf) + LINK_OFFSET;
    this.nodes[FIELDS * leaf + LINK] = slot + LINK_OFFSET;
  }

  #branchOf(leaf: number): number {
    return leaf >>> Math.min(this.levels, BRANCH_LEVELS);
  }

  /**
   * Adds a count and a fingerprint to a leaf, and to each node on the path from the leaf's branch
   * to the root.
   */
  #climb(leaf: number, count: number, high: number, low: number): void {
    const { nodes } = this;
    const branch = this.#branchOf(leaf);
    addTo(nodes, leaf, count, high | 0, low | 0);
    nodes[FIELDS * branch + IS_STALE] = 1;
    for (let node = branch; node > 0; node >>>= 1) addTo(nodes, node, count, high | 0, low | 0);
  }

  /**
   * Recomputes the inner nodes of a stale branch. It must be called before the children of an inner
   * node are read.
   */
  #refresh(node: number): void {
    const { nodes } = this;
    if (nodes[FIELDS * node + IS_STALE] === 0) return;
    nodes[FIELDS * node + IS_STALE] = 0;
    for (let depth = Math.min(this.levels, BRANCH_LEVELS) - 1; depth > 0; depth--) {
      const end = FIELDS * ((node + 1) << depth);
      for (let at = FIELDS * (node << depth); at < end; at += FIELDS) {
        const left = 2 * at;
        const right = left + FIELDS;
        nodes[at + COUNT] = (nodes[left + COUNT] as number) + (nodes[right + COUNT] as number);
        nodes[at + HIGH] = (nodes[left + HIGH] as number) + (nodes[right + HIGH] as number);
        nodes[at + LOW] = (nodes[left + LOW] as number) + (nodes[right + LOW] as number);
      }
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
    if (this.#countOf(node) === 0 || to <= start || from >= start + width) return;
    if (from <= start && to >= start + width) {
      sum.count += this.#countOf(node);
      sum.high = (sum.high + (this.nodes[FIELDS * node + HIGH] as number)) | 0;
      sum.low = (sum.low + (this.nodes[FIELDS * node + LOW] as number)) | 0;
    } else if (node >= 1 << this.levels) {
      for (const slot of this.slots(Math.max(from, start), Math.min(to, start + width))) {
        sum.count++;
        sum.high = (sum.high + this.highOf(slot)) | 0;
        sum.low = (sum.low + this.lowOf(slot)) | 0;
      }
    } else {
      this.#refresh(node);
      this.#gather(2 * node, start, width / 2, from, to, sum);
      this.#gather(2 * node + 1, start + width / 2, width / 2, from, to, sum);
    }
  }

  /** Rebuilds the tree with more levels, which splits every leaf. */
  #deepen(wanted: number): void {
    const levels = Math.min(wanted, this.#maxDepth);
    if (levels <= this.levels) return;
    this.levels = levels;
    this.nodes = new Uint32Array(FIELDS * (2 << levels));
    // Visit the items in slot order, because following the chains would cause a cache miss at every
    // step.
    for (const [number, page] of this.pages.entries()) {
      for (let at = 0; at < page.length; at += FIELDS) {
        if (page[at + LINK] === 0) continue;
        const leaf = this.#leafOf(page[at + POSITION] as number);
        this.#chain(page, (number << PAGE_BITS) + at / FIELDS, leaf);
        this.#climb(leaf, 1, page[at + HIGH] as number, page[at + LOW] as number);
      }
    }
  }

  /**
   * Returns the page of a slot, and allocates or grows the page if necessary. The first page starts
   * small, because most maps are small.
   */
  #pageWithCapacity(slot: number): Uint32Array {
    const { pages } = this;
    const number = slot >>> PAGE_BITS;
    while (pages.length <= number) pages.push(new Uint32Array(FIELDS << PAGE_BITS));
    const page = pages[number] as Uint32Array;
    if (FIELDS * (slot & PAGE_MASK) < page.length) return page;
    return (pages[number] = grown(page, FIELDS * Math.min(PAGE_MASK + 1, Math.ceil(1.5 * slot))));
  }
}

/** Adds to the fields of a node. The typed array truncates each sum to 32 bits. */
function addTo(nodes: Uint32Array, node: number, count: number, high: number, low: number): void {
  const at = FIELDS * node;
  nodes[at + COUNT] = (nodes[at + COUNT] as number) + count;
  nodes[at + HIGH] = (nodes[at + HIGH] as number) + high;
  nodes[at + LOW] = (nodes[at + LOW] as number) + low;
}

function grown(array: Uint32Array, length: number): Uint32Array<ArrayBuffer> {
  const larger = new Uint32Array(length);
  larger.set(array);
  return larger;
}
