/**
 * Reads a map or a set in pages, because a map may exceed the size limit of a response.
 * @module
 */
import { CommandError } from "@hearsay/terminal";
import type { PageQuery } from "../http/routes/maps/key-pages.ts";

export interface Page<T> {
  readonly items: T[];
  /** The value of `after` for the next page, if there is one. */
  readonly next?: string | undefined;
}

/**
 * Large pages are faster. A small page fits into a response even if it has the largest possible
 * values.
 */
const [LARGE_PAGE, SMALL_PAGE] = [10_000, 500];

export async function readPages<T>(
  { prefix, after, limit = Infinity }: PageQuery,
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
    items.push(...page.items);
    next = page.next;
    if (next === undefined || items.length >= limit) return { items, next };
  }
}

/** The error for a response that is too long, is truncated, or does not match its schema. */
export class UnreadableAnswer extends CommandError {}
