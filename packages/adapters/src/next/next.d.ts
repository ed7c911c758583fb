/**
 * Declares the parts of Next.js that the adapter uses, so that neither the build nor the tests need
 * Next.js itself.
 */
declare module "next/dist/server/lib/cache-handlers/default.js" {
  /**
   * Creates the default cache, which Next.js uses without an adapter. All default caches in a
   * process write to `tagsManifest`.
   */
  export function createDefaultCacheHandler(
    maxBytes: number,
  ): import("./cache-handler.ts").CacheHandler;
}

declare module "next/dist/server/lib/incremental-cache/tags-manifest.external.js" {
  /** The tags that this process has revalidated. Pages, `fetch` and `"use cache"` read it. */
  export const tagsManifest: ReadonlyMap<string, import("./cache-handler.ts").TagTimes>;
}
