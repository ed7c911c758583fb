/**
 * Revalidations that Next.js made before the adapter was loaded.
 *
 * Before 16.4, Next.js serves requests while it is still loading the cache handler. It records the
 * revalidations from that period only in its own tag manifest.
 * @module
 */
import type { TagTimes } from "./cache-handler.ts";
import type { Revalidation } from "./shared-tags.ts";

/**
 * The manifests that have been read. Once the first handler has started, a manifest also contains
 * the revalidations of other instances.
 */
const taken = new WeakSet<object>();

/**
 * Returns the revalidations in Next.js's tag manifest. Later calls with the same manifest return
 * none.
 */
export function earlyRevalidations(manifest: ReadonlyMap<string, TagTimes>): Revalidation[] {
  if (taken.has(manifest)) return [];
  taken.add(manifest);
  const now = Date.now();
  return Array.from(manifest, ([tag, { expired = Infinity }]) => {
    return { tags: [tag], durations: { expire: (expired - now) / 1000 } };
  });
}
