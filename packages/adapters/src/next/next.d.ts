/** The parts of Next.js that the adapter builds on, so that neither its build nor its tests need Next.js itself. */
declare module "next/dist/server/lib/cache-handlers/default.js" {
  /** The cache that every process has without an adapter. All such caches of a process write to `tagsManifest`. */
  export function createDefaultCacheHandler(
    maxBytes: number,
  ): import("./cache-handler.ts").CacheHandler;
}

declare module "next/dist/server/lib/incremental-cache/tags-manifest.external.js" {
  /** The tags that this process has revalidated. Pages, `fetch` and `"use cache"` read it. */
  export const tagsManifest: ReadonlyMap<string, import("./cache-handler.ts").TagTimes>;
}
