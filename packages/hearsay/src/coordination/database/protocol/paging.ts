/**
 * Adapts the page size of polls and loads. A `RowStore` limits a page only by its number of rows,
 * and a page that is too large to read within the call timeout would be retried forever.
 * @module
 */
import type { ChangedKey, DatabaseRow } from "../../../core/kernel/index.ts";
import { MAX_STATEMENT_ROWS } from "./wire.ts";

/**
 * The maximum size, in bytes, of one write, read or page of a durable map. Further rows follow in
 * the next statement.
 */
export const MAX_STATEMENT_BYTES: number = 4 << 20;

/**
 * The row limit of the next page. `page` is `undefined` if the call has failed, perhaps because of
 * its size.
 */
export function nextPageRows(
  limit: number,
  page: readonly (DatabaseRow | ChangedKey)[] | undefined,
): number {
  if (page === undefined) return Math.ceil(limit / 8);
  let bytes = 0;
  for (const row of page)
    bytes += "writer" in row ? row.key.length + (row.value?.length ?? 0) : row.bytes;
  const fitting = bytes === 0 ? Infinity : Math.ceil((page.length * MAX_STATEMENT_BYTES) / bytes);
  return Math.min(fitting, 2 * limit, MAX_STATEMENT_ROWS);
}
