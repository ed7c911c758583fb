/**
 * Lists a map of durable sessions, whose rows are only in the database.
 * @module
 */
import type { ReplicatedMap } from "hearsay";
import type { EntryJson } from "../../../answers/maps.ts";
import { ApiError } from "../../server/errors.ts";
import type { PageQuery } from "./key-pages.ts";

/**
 * The maximum number of durable sessions in a listing without `limit`, because the agent collects
 * them in memory. A larger listing is refused with `ERR_QUERY`.
 */
const MAX_SCANNED_ENTRIES = 100_000;

/**
 * Returns one page of entries, in the database's key order.
 * @throws `ERR_DATABASE`, `ERR_QUERY`
 */
export async function scanEntries(
  map: ReplicatedMap,
  { prefix = "", after, limit }: PageQuery,
): Promise<{ entries: EntryJson[]; next?: string | undefined }> {
  const entries: EntryJson[] = [];
  let cursor = after;
  do {
    const page = await map.scan(cursor);
    for (const [key, value] of page.entries) {
      if (!key.startsWith(prefix)) continue;
      if (entries.length === limit) return { entries, next: entries.at(-1)?.key };
      if (entries.push({ key, value }) <= MAX_SCANNED_ENTRIES) continue;
      const message = `${JSON.stringify(map.name)} has more than ${MAX_SCANNED_ENTRIES} sessions: list them in pages, with limit and after`;
      throw new ApiError("ERR_QUERY", message);
    }
    cursor = page.next;
  } while (cursor !== undefined);
  return { entries };
}
