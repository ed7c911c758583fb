/** The part of Next.js that the adapter builds on, so that neither its build nor its tests need Next.js itself. */
declare module "next/dist/server/lib/cache-handlers/default.js" {
  const handlers: {
    /** The cache that every process has without an adapter. */
    createDefaultCacheHandler(maxBytes: number): import("./cache-handler.ts").CacheHandler;
  };
  export default handlers;
}
