/**
 * The keys of a map in their order, without a sorted copy of the map.
 *
 *     all keys ──one pass──▶ the next batch after the last key, in a heap ──▶ in order ──▶ another pass
 *
 * The position is a key, not an index. So a key that stays is listed exactly once, whatever else changes meanwhile.
 * @module
 */
import type { HearsayNode } from "hearsay";
import * as z from "zod";
import { Listing } from "../../server/json-pieces.ts";

/**
 * Keys of one page of a map or set. A larger `limit` is refused with `ERR_QUERY`. Each page costs a
 * pass over all keys with the prefix.
 */
const MAX_PAGE_KEYS = 10_000;
/**
 * Keys that all concurrent listings together hold in memory, which is 1 MB of references. Listing a
 * larger map takes several passes.
 */
const MAX_BATCH_KEYS = 131_072;
/** `MAX_BATCH_KEYS` divided by `MAX_CONNECTIONS`. */
const MIN_BATCH_KEYS = 256;
/** Keys between two places to pause. Far below a slice of the event loop. */
const STEP_KEYS = 128;

const limitRule = `a whole number in 1..${MAX_PAGE_KEYS}`;

export const pageQuery = {
  prefix: z.string().optional().describe("only keys with this prefix"),
  after: z
    .string()
    .optional()
    .describe("only keys after this one; pass `next` from the previous page"),
  limit: z.coerce
    .number(limitRule)
    .int(limitRule)
    .min(1, limitRule)
    .max(MAX_PAGE_KEYS, limitRule)
    .optional()
    .describe("at most this many keys (default: all)"),
};

export interface PageQuery {
  readonly prefix?: string | undefined;
  readonly after?: string | undefined;
  readonly limit?: number | undefined;
}

let listings = 0;

export class KeyPage<T> {
  readonly items: Listing<T>;
  /** The last key of the page, if more follow. It is known when the items are written. */
  next: string | undefined;

  /**
   * @param keys begins a pass over the keys with a prefix
   * @param itemOf returns nothing for a key that is gone by now
   */
  constructor(
    node: Pick<HearsayNode, "local">,
    keys: (prefix: string) => Iterable<string>,
    query: PageQuery,
    itemOf: (key: string) => T | undefined,
  ) {
    this.items = new Listing(this.#list(node, keys, query, itemOf));
  }

  *#list(
    node: Pick<HearsayNode, "local">,
    keys: (prefix: string) => Iterable<string>,
    { prefix = "", after, limit = Infinity }: PageQuery,
    itemOf: (key: string) => T | undefined,
  ): Generator<T | undefined> {
    let [last, left] = [after, limit];
    listings++;
    try {
      for (let isFull = true; isFull;) {
        const share = Math.max(MIN_BATCH_KEYS, Math.floor(MAX_BATCH_KEYS / listings));
        // With the key that shows whether there is a next page.
        const size = Math.min(share, left + 1);
        const batch = yield* firstKeys(keys(prefix), last, size);
        isFull = batch.length === size;
        for (const key of batch) {
          // A pass meets a key twice that is deleted and set again.
          if (key === last) continue;
          if (left === 0) {
            this.next = last;
            return;
          }
          last = key;
          const item = itemOf(key);
          if (item !== undefined) left--;
          yield item;
        }
      }
      // It throws if the node has ended meanwhile: its maps look empty then, and the listing would pass for whole.
      void node.local;
    } finally {
      listings--;
    }
  }
}

/** Returns the first `size` keys after a key, sorted. It yields where it can pause. */
function* firstKeys(
  keys: Iterable<string>,
  after: string | undefined,
  size: number,
): Generator<undefined, string[]> {
  // The greatest key is on top, to be replaced by a smaller one.
  const heap: string[] = [];
  let steps = 0;
  for (const key of keys) {
    if (++steps % STEP_KEYS === 0) yield;
    if (after !== undefined && key <= after) continue;
    if (heap.length < size) raise(heap, key);
    else if (key < (heap[0] as string)) sink(heap, key, size);
  }
  for (let end = heap.length - 1; end > 0; end--) {
    if (++steps % STEP_KEYS === 0) yield;
    const key = heap[end] as string;
    heap[end] = heap[0] as string;
    sink(heap, key, end);
  }
  return heap;
}

function raise(heap: string[], key: string): void {
  let at = heap.length;
  for (; at > 0 && (heap[(at - 1) >> 1] as string) < key; at = (at - 1) >> 1) {
    heap[at] = heap[(at - 1) >> 1] as string;
  }
  heap[at] = key;
}

/** Puts the key in the place of the top of a heap of this size. */
function sink(heap: string[], key: string, size: number): void {
  let at = 0;
  for (let child = 1; child < size; child = 2 * at + 1) {
    if (child + 1 < size && (heap[child + 1] as string) > (heap[child] as string)) child++;
    if ((heap[child] as string) <= key) break;
    heap[at] = heap[child] as string;
    at = child;
  }
  heap[at] = key;
}
