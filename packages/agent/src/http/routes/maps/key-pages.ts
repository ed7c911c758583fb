/**
 * Lists the keys of a map in sorted order, without making a sorted copy of the map.
 *
 *     all keys ──one pass──▶ heap of the next batch after the last key ──▶ sort ──▶ next pass
 *
 * The cursor is a key, not an index. A key that exists throughout the listing is therefore listed
 * exactly once, even if other keys change.
 * @module
 */
import type { HearsayNode } from "hearsay";
import * as z from "zod";
import { Listing } from "../../server/json-pieces.ts";

/**
 * The maximum number of keys in one page of a map or set. A larger `limit` is refused with
 * `ERR_QUERY`. Each page costs a pass over all keys with the prefix.
 */
const MAX_PAGE_KEYS = 10_000;
/**
 * The maximum number of keys that all concurrent listings together hold in memory, which is 1 MB of
 * references. Listing a larger map takes several passes.
 */
const MAX_BATCH_KEYS = 131_072;
/** `MAX_BATCH_KEYS` divided by `MAX_CONNECTIONS`. */
const MIN_BATCH_KEYS = 256;
/**
 * The number of keys processed between two chances to yield. That work takes far less than one time
 * slice of the event loop.
 */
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
  /**
   * The last key of the page, if more keys follow. It is set only after the items have been
   * written.
   */
  next: string | undefined;

  /**
   * @param keys starts a pass over the keys with a prefix
   * @param itemOf returns `undefined` for a key that has been deleted in the meantime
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
        // Fetch one extra key to find out whether there is a next page.
        const size = Math.min(share, left + 1);
        const batch = yield* firstKeys(keys(prefix), last, size);
        isFull = batch.length === size;
        for (const key of batch) {
          // A pass can see a key twice if the key is deleted and set again.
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
      // This getter throws if the node has stopped in the meantime. A stopped node's maps look
      // empty, so a truncated listing would otherwise appear complete.
      void node.local;
    } finally {
      listings--;
    }
  }
}

/**
 * Returns the first `size` keys after `after`, sorted. The generator yields wherever the caller may
 * pause.
 */
function* firstKeys(
  keys: Iterable<string>,
  after: string | undefined,
  size: number,
): Generator<undefined, string[]> {
  // This is a max-heap, so that a smaller key can replace the greatest key.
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

/** Replaces the top of a heap of `size` elements with `key`, and restores the heap order. */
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
