/**
 * A set of integers, stored as ascending, non-adjacent ranges ("runs"): first, last, first, last …
 *
 * A long list is divided into blocks, so that an insertion shifts at most one block. The initial
 * copy of a large map needs this, because it adds the sequence numbers of its rows in random order.
 * @module
 */

/**
 * A block with more numbers than this is split. With shorter blocks, shifting the list of blocks
 * would cost more than shifting the numbers in one block.
 */
const BLOCK_NUMBERS = 512;

export class RunList {
  /** The number of runs. */
  count: number;
  /** No block is empty. */
  readonly #blocks: number[][];
  /**
   * The first number of each block except the first block. Reading these numbers from the blocks
   * would cause a cache miss at each step of a search.
   */
  readonly #bounds: number[] = [];

  /** @param runs The initial runs, of which there must be at least one. */
  constructor(runs: readonly number[]) {
    this.count = runs.length / 2;
    this.#blocks = [runs.slice(0, BLOCK_NUMBERS)];
    for (let i = BLOCK_NUMBERS; i < runs.length; i += BLOCK_NUMBERS) {
      this.#blocks.push(runs.slice(i, i + BLOCK_NUMBERS));
      this.#bounds.push(at(runs, i));
    }
  }

  get highest(): number {
    const block = this.#block(this.#bounds.length);
    return at(block, block.length - 1);
  }

  /** All runs. The array is valid until the next change. */
  get runs(): readonly number[] {
    if (this.#blocks.length === 1) return this.#block(0);
    const runs: number[] = [];
    for (const block of this.#blocks) runs.push(...block);
    return runs;
  }

  has(number: number): boolean {
    return isInRuns(this.#block(this.#indexOf(number)), number);
  }

  add(first: number, last: number): void {
    const index = this.#indexOf(first);
    const block = this.#block(index);
    if (index < this.#bounds.length && at(this.#bounds, index) <= last + 1) {
      this.#join(index, this.#indexOf(last + 1));
    }
    const before = block.length;
    insert(block, first, last);
    this.count += (block.length - before) / 2;
    if (block.length <= BLOCK_NUMBERS) return;
    const upper = block.splice(2 * (block.length >> 2));
    this.#blocks.splice(index + 1, 0, upper);
    this.#bounds.splice(index, 0, at(upper, 0));
  }

  /**
   * Appends block `to` to block `from`, and drops the blocks in between, which a new run covers.
   */
  #join(from: number, to: number): void {
    const removed = this.#blocks.splice(from + 1, to - from);
    this.#bounds.splice(from, to - from);
    this.#block(from).push(...(removed.pop() as number[]));
    for (const covered of removed) this.count -= covered.length / 2;
  }

  /** The index of the block to which a number belongs. */
  #indexOf(number: number): number {
    let low = 0;
    let high = this.#bounds.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (at(this.#bounds, middle) <= number) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #block(index: number): number[] {
    return this.#blocks[index] as number[];
  }
}

/** Whether one of the runs has this number. */
export function isInRuns(runs: readonly number[], number: number): boolean {
  const index = firstEndingFrom(runs, number);
  return index < runs.length && at(runs, index) <= number;
}

/** Returns the runs of the numbers that are in `a` but not in `b`. */
export function subtractRuns(a: readonly number[], b: readonly number[]): number[] {
  const left: number[] = [];
  let j = 0;
  for (let i = 0; i < a.length; i += 2) {
    let first = at(a, i);
    const last = at(a, i + 1);
    while (j < b.length && at(b, j + 1) < first) j += 2;
    for (let k = j; k < b.length && at(b, k) <= last; k += 2) {
      if (at(b, k) > first) left.push(first, at(b, k) - 1);
      first = at(b, k + 1) + 1;
    }
    if (first <= last) left.push(first, last);
  }
  return left;
}

function insert(runs: number[], first: number, last: number): void {
  const start = firstEndingFrom(runs, first - 1);
  let end = start;
  while (end < runs.length && at(runs, end) <= last + 1) end += 2;
  if (end === start) return void runs.splice(start, 0, first, last);
  runs[start] = Math.min(first, at(runs, start));
  runs[start + 1] = Math.max(last, at(runs, end - 1));
  if (end > start + 2) runs.splice(start + 2, end - start - 2);
}

/** The index of the first run that ends at or above the number. */
function firstEndingFrom(runs: readonly number[], number: number): number {
  let low = 0;
  let high = runs.length >>> 1;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (at(runs, 2 * middle + 1) < number) low = middle + 1;
    else high = middle;
  }
  return 2 * low;
}

function at(runs: readonly number[], index: number): number {
  return runs[index] as number;
}
