/**
 * The presence entries of one key, in the order that all nodes share: by member, and then by `ref`.
 *
 * The list is immutable, so that a watcher can read it after later changes.
 * @module
 */
import { withItem, withoutItem } from "./sorted-chunks.ts";
import type { Chunks } from "./sorted-chunks.ts";

interface KeyEntry {
  readonly member: string;
  readonly ref: number;
  readonly meta: string;
}

export class KeyEntries {
  readonly size: number;
  readonly #chunks: Chunks<KeyEntry>;

  constructor(chunks: Chunks<KeyEntry> = [], size = 0) {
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
    return new KeyEntries(withItem(this.#chunks, entry, isBefore), this.size + 1);
  }

  /** @param entry an entry of the list */
  without(entry: KeyEntry): KeyEntries {
    return new KeyEntries(withoutItem(this.#chunks, entry, isBefore), this.size - 1);
  }

  hasSameMetas(other: KeyEntries): boolean {
    if (this.size !== other.size) return false;
    // Only the chunks between the shared ones at both ends can differ.
    const [ours, theirs] = [this.#chunks, other.#chunks];
    const shortest = Math.min(ours.length, theirs.length);
    let [head, tail] = [0, 0];
    while (head < shortest && ours[head] === theirs[head]) head++;
    while (head + tail < shortest && ours.at(-1 - tail) === theirs.at(-1 - tail)) tail++;
    const middleOf = (chunks: Chunks<KeyEntry>): KeyEntry[] =>
      chunks.slice(head, chunks.length - tail).flat();
    const middle = middleOf(theirs);
    return middleOf(ours).every(({ meta }, i) => meta === middle[i]?.meta);
  }
}

function isBefore(a: KeyEntry, b: KeyEntry): boolean {
  return a.member === b.member ? a.ref < b.ref : a.member < b.member;
}
