/**
 * Reads a map or a set in pages, since an answer has a limit and a map may be larger.
 * @module
 */
import { CommandError } from "@hearsay/terminal";
import type { PageQuery } from "../http/routes/maps/key-pages.ts";
import { isSelected } from "./agents-0.2.ts";

export interface Page<T> {
  readonly items: T[];
  /** `after` for the rest, if there is more. */
  readonly next?: string | undefined;
}

/** Fewer pages are quicker. The smaller size fits an answer even with the largest values. */
const [LARGE_PAGE, SMALL_PAGE] = [10_000, 500];

export async function readPages<T>(
  { prefix, after, limit = Infinity }: PageQuery,
  keyOf: (item: T) => string,
  read: (query: PageQuery) => Promise<Page<T>>,
): Promise<Page<T>> {
  const items: T[] = [];
  for (let [next, size] = [after, LARGE_PAGE]; ;) {
    const query = { prefix, after: next, limit: Math.min(size, limit - items.length) };
    const page = await read(query).catch((error: unknown) => {
      if (!(error instanceof UnreadableAnswer) || query.limit <= SMALL_PAGE) throw error;
      size = SMALL_PAGE;
    });
    if (page === undefined) continue;
    for (const item of page.items) if (isSelected(keyOf(item), { prefix, after })) items.push(item);
    next = items.length > limit ? keyOf(items[limit - 1] as T) : page.next;
    if (next === undefined || items.length >= limit) return { items: items.slice(0, limit), next };
  }
}

/** An answer that is too long, cut off, or of another form. */
export class UnreadableAnswer extends CommandError {}
