/**
 * `@hearsay/adapters/next`: what one instance of a Next.js application revalidates, all revalidate.
 *
 * @example
 * ```ts
 * // cache-handler.mjs, which next.config.js names in `cacheHandlers`
 * import { createCacheHandler } from "@hearsay/adapters/next";
 *
 * export default await createCacheHandler();
 * ```
 * @module
 */
import next from "next/dist/server/lib/cache-handlers/default.js";
import type { CacheHandler } from "../next/cache-handler.ts";
import { SharedTags } from "../next/shared-tags.ts";
import { programNode } from "../node/program-node.ts";
import type { NodeOrOptions } from "../node/program-node.ts";

export type { CacheEntry, CacheHandler, TagDurations } from "../next/cache-handler.ts";
export type { NodeOrOptions } from "../node/program-node.ts";

/** Options of `createCacheHandler`. */
export interface CacheHandlerOptions {
  /**
   * Instances with the same key hear each other. Give each application its own if several share a cluster.
   * @default "next"
   */
  readonly key?: string;
  /**
   * Bytes of `"use cache"` values that this instance keeps in memory.
   * @default 52428800, as in Next.js
   */
  readonly maxMemoryBytes?: number;
}

const DEFAULT_MEMORY_BYTES: number = 50 << 20;

/**
 * A value for the option `cacheHandlers` of Next.js: its own cache in memory, which hears what other instances revalidate.
 * Resolves when it knows what they have revalidated before. It starts no node in `next build` and `next dev`.
 * @param node by default `sharedNode()`; or a node that your program has started, or options of one that the handler makes and starts; `close()` ends that
 */
export async function createCacheHandler(
  node?: NodeOrOptions,
  { key = "next", maxMemoryBytes = DEFAULT_MEMORY_BYTES }: CacheHandlerOptions = {},
): Promise<CacheHandler & { close(): Promise<void> }> {
  const own = next.createDefaultCacheHandler(maxMemoryBytes);
  // A build ends, and who develops has one instance.
  const { NEXT_PHASE, NODE_ENV } = process.env;
  if (NEXT_PHASE === "phase-production-build" || NODE_ENV === "development")
    return { ...own, close: async () => {} };
  const program = programNode(node);
  const tags = new SharedTags(program, key, own);
  await program.started;
  await tags.ready();
  return { ...own, updateTags: (all, durations) => tags.update(all, durations), close: tags.close };
}
