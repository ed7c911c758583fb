/**
 * Lists the keys of a map in pages. The map's sorted index finds the start of a page, so the agent
 * keeps nothing between two pages.
 *
 * The cursor is a key, not an index. A key that exists throughout the listing is therefore listed
 * exactly once, even if other keys change.
 * @module
 */
import type { HearsayNode, ReplicatedMap } from "hearsay";
import * as z from "zod";
import { Listing } from "../../server/json-pieces.ts";

/**
 * The maximum number of keys in one page of a map or set. A larger `limit` is refused with
 * `ERR_QUERY`.
 */
const MAX_PAGE_KEYS = 10_000;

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

type SortedKeys = Pick<ReplicatedMap, "sortedKeys">;

export class KeyPage<T> {
  readonly items: Listing<T>;
  /**
   * The last key of the page, if more keys follow. It is set only after the items have been
   * written.
   */
  next: string | undefined;

  /** @param itemOf returns `undefined` for a key that has been deleted in the meantime */
  constructor(
    node: Pick<HearsayNode, "local">,
    map: SortedKeys,
    query: PageQuery,
    itemOf: (key: string) => T | undefined,
  ) {
    this.items = new Listing(this.#list(node, map, query, itemOf));
  }

  *#list(
    node: Pick<HearsayNode, "local">,
    map: SortedKeys,
    { prefix = "", after, limit = Infinity }: PageQuery,
    itemOf: (key: string) => T | undefined,
  ): Generator<T | undefined> {
    let [last, left] = [after, limit];
    for (const key of map.sortedKeys(prefix, after)) {
      if (left === 0) {
        this.next = last;
        return;
      }
      last = key;
      const item = itemOf(key);
      if (item !== undefined) left--;
      yield item;
    }
    // This getter throws if the node has stopped in the meantime. A stopped node's maps look empty,
    // so a truncated listing would otherwise appear complete.
    void node.local;
  }
}
