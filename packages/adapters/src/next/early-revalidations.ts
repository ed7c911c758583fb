/**
 * Revalidations that Next.js has made without the adapter.
 *
 * Before 16.4, Next.js answers requests while it loads the cache handler. It notes the revalidations of that time only in
 * its own list of tags.
 * @module
 */
import type { TagTimes } from "./cache-handler.ts";
import type { Revalidation } from "./shared-tags.ts";

/** After the first handler has started, a list also has the revalidations of other instances. */
const taken = new WeakSet<object>();

/** Returns the tags of Next.js's list, to the first caller only. */
export function earlyRevalidations(manifest: ReadonlyMap<string, TagTimes>): Revalidation[] {
  if (taken.has(manifest)) return [];
  taken.add(manifest);
  const now = Date.now();
  return Array.from(manifest, ([tag, { expired = Infinity }]) => {
    return { tags: [tag], durations: { expire: (expired - now) / 1000 } };
  });
}
