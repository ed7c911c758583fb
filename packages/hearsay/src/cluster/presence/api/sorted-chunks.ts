/**
 * An immutable sorted list that is stored in chunks, so that a change copies only one chunk and the
 * list of chunks.
 * @module
 */

/** No chunk is empty. */
export type Chunks<T> = readonly (readonly T[])[];
type IsBefore<T> = (a: T, b: T) => boolean;

/** A chunk is split beyond this length. */
const CHUNK_ITEMS = 128;

/** @param item an item that is not in the list */
export function withItem<T>(chunks: Chunks<T>, item: T, isBefore: IsBefore<T>): Chunks<T> {
  if (chunks.length === 0) return [[item]];
  const [index, at] = placeAfter(chunks, (other) => isBefore(other, item));
  return chunks.toSpliced(index, 1, ...split((chunks[index] ?? []).toSpliced(at, 0, item)));
}

/** @param item an item of the list */
export function withoutItem<T>(chunks: Chunks<T>, item: T, isBefore: IsBefore<T>): Chunks<T> {
  const [index, at] = placeAfter(chunks, (other) => isBefore(other, item));
  return chunks.toSpliced(index, 1, ...split((chunks[index] ?? []).toSpliced(at, 1)));
}

/** Yields the items that are not skipped. The skipped items must come first. */
export function* itemsAfter<T>(chunks: Chunks<T>, isSkipped: (item: T) => boolean): Generator<T> {
  if (chunks.length === 0) return;
  const [first, at] = placeAfter(chunks, isSkipped);
  for (let i = first; i < chunks.length; i++) yield* chunks[i]?.slice(i === first ? at : 0) ?? [];
}

/** Returns the chunk and the position behind the items that pass a test. */
function placeAfter<T>(chunks: Chunks<T>, passes: (item: T) => boolean): [number, number] {
  const before = countWhile(chunks, (chunk) => passes(chunk.at(-1) as T));
  const index = Math.min(before, chunks.length - 1);
  return [index, countWhile(chunks[index] ?? [], passes)];
}

function split<T>(chunk: readonly T[]): Chunks<T> {
  if (chunk.length <= CHUNK_ITEMS) return chunk.length === 0 ? [] : [chunk];
  return [chunk.slice(0, CHUNK_ITEMS / 2), chunk.slice(CHUNK_ITEMS / 2)];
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
