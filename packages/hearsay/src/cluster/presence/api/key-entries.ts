/**
 * The presence entries of one key, in the order that all nodes share: by member, and then by `ref`.
 *
 * The list is immutable, so that a watcher can read it after later changes. It is stored in sorted
 * chunks, and a change copies only one chunk and the list of chunks.
 * @module
 */

interface KeyEntry {
  readonly member: string;
  readonly ref: number;
  readonly meta: string;
}

type Chunk = readonly KeyEntry[];

/** A chunk is split beyond this length. */
const CHUNK_ENTRIES = 128;

export class KeyEntries {
  readonly size: number;
  /** No chunk is empty. */
  readonly #chunks: readonly Chunk[];

  constructor(chunks: readonly Chunk[] = [], size = 0) {
    this.#chunks = chunks;
    this.size = size;
  }

  /** Converts the `meta` of each entry. */
  mapMetas<T>(convert: (meta: string) => T): T[] {
    const metas: T[] = [];
    for (const chunk of this.#chunks) for (const { meta } of chunk) metas.push(convert(meta));
    return metas;
  }

  /** @param entry an entry whose `member` and `ref` are not in the list */
  with(entry: KeyEntry): KeyEntries {
    if (this.size === 0) return new KeyEntries([[entry]], 1);
    return this.#edit(entry, 1, (chunk, at) => chunk.toSpliced(at, 0, entry));
  }

  /** @param entry an entry of the list */
  without(entry: KeyEntry): KeyEntries {
    return this.#edit(entry, -1, (chunk, at) => chunk.toSpliced(at, 1));
  }

  hasSameMetas(other: KeyEntries): boolean {
    if (this.size !== other.size) return false;
    // Only the chunks between the shared ones at both ends can differ.
    const [ours, theirs] = [this.#chunks, other.#chunks];
    const shortest = Math.min(ours.length, theirs.length);
    let [head, tail] = [0, 0];
    while (head < shortest && ours[head] === theirs[head]) head++;
    while (head + tail < shortest && ours.at(-1 - tail) === theirs.at(-1 - tail)) tail++;
    const middleOf = (chunks: readonly Chunk[]): Chunk =>
      chunks.slice(head, chunks.length - tail).flat();
    const middle = middleOf(theirs);
    return middleOf(ours).every(({ meta }, i) => meta === middle[i]?.meta);
  }

  #edit(entry: KeyEntry, growth: number, edit: (chunk: Chunk, at: number) => Chunk): KeyEntries {
    const chunks = this.#chunks;
    const before = countWhile(chunks, (chunk) => isBefore(chunk.at(-1) as KeyEntry, entry));
    const index = Math.min(before, chunks.length - 1);
    const old = chunks[index] as Chunk;
    const at = countWhile(old, (other) => isBefore(other, entry));
    return new KeyEntries(chunks.toSpliced(index, 1, ...split(edit(old, at))), this.size + growth);
  }
}

function split(chunk: Chunk): Chunk[] {
  if (chunk.length <= CHUNK_ENTRIES) return chunk.length === 0 ? [] : [chunk];
  return [chunk.slice(0, CHUNK_ENTRIES / 2), chunk.slice(CHUNK_ENTRIES / 2)];
}

function isBefore(a: KeyEntry, b: KeyEntry): boolean {
  return a.member === b.member ? a.ref < b.ref : a.member < b.member;
}

/** Returns the number of items that pass a test, by binary search. Those items must come first. */
function countWhile<T>(items: readonly T[], passes: (item: T) => boolean): number {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (passes(items[middle] as T)) low = middle + 1;
    else high = middle;
  }
  return low;
}
