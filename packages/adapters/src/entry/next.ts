/**
 * `@hearsay/adapters/next`: sends the revalidations of a Next.js application to all instances.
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
import { option, optionTable } from "hearsay/internal";
import type { OptionTable } from "hearsay/internal";
import type { CacheHandler } from "../next/cache-handler.ts";
import { earlyRevalidations } from "../next/early-revalidations.ts";
import { SharedTags } from "../next/shared-tags.ts";
import { invalidateStoredPages } from "../next/stored-pages.ts";
import { expectFrameworkDrain, expectFrameworkExit } from "../node/framework-exit.ts";
import { installedVersion } from "../node/installed-version.ts";
import { stringOption } from "../node/option-rows.ts";
import { programNode } from "../node/program-node.ts";
import type { NodeOrOptions } from "../node/program-node.ts";
import { requireVersion } from "../node/versions.ts";

export type { CacheEntry, CacheHandler, TagDurations } from "../next/cache-handler.ts";
export type { NodeOrOptions } from "../node/program-node.ts";

/** Options of `createCacheHandler`. */
export interface CacheHandlerOptions {
  /**
   * Instances with the same key are connected. If several applications share a cluster, give each
   * application its own key.
   * @default "next"
   */
  readonly key?: string;
  /**
   * The number of bytes of `"use cache"` values that this instance keeps in memory.
   * @default 52428800, as in Next.js
   */
  readonly maxMemoryBytes?: number;
}

const CACHE_HANDLER_OPTIONS: OptionTable<Required<CacheHandlerOptions>> = optionTable<
  Required<CacheHandlerOptions>
>(
  {
    key: stringOption("next"),
    // The default of `cacheMaxMemorySize` in Next.js.
    maxMemoryBytes: option.rule(
      "a number of bytes, 0 or more",
      (value) => typeof value === "number" && value >= 0,
      50 << 20,
    ),
  },
  { needsObject: true },
);

const version = installedVersion("next");
requireVersion("next", version, "16.0.0");

/**
 * Creates a handler for the Next.js option `cacheHandlers`: an in-memory cache that applies the
 * revalidations of other instances. Resolves when the handler has received their earlier
 * revalidations. Without a database, or in a database outage, Next.js renders
 * the pages of the build again. Starts no node in `next build` and `next dev`.
 * @param node your node, or options for a node that the adapter starts and closes; by default,
 * `sharedNode()`
 * @throws HearsayError `ERR_OPTION`, or the error with which the node fails to start
 */
export async function createCacheHandler(
  node?: NodeOrOptions,
  options: CacheHandlerOptions = {},
): Promise<CacheHandler & { close(): Promise<void> }> {
  const { key, maxMemoryBytes } = CACHE_HANDLER_OPTIONS.resolve(options);
  // These imports are dynamic because unsupported versions of Next.js lack the files, so a static
  // import would fail before the version is checked.
  const [{ createDefaultCacheHandler }, { tagsManifest }] = await Promise.all([
    import("next/dist/server/lib/cache-handlers/default.js"),
    import("next/dist/server/lib/incremental-cache/tags-manifest.external.js"),
  ]);
  const own = createDefaultCacheHandler(maxMemoryBytes);
  // A build is short-lived, and a development server is the only instance.
  const { NEXT_PHASE, NODE_ENV } = process.env;
  if (NEXT_PHASE === "phase-production-build" || NODE_ENV === "development")
    return { ...own, close: async () => {} };
  // Without a SIGTERM listener, the signal terminates the process and there are no requests to
  // drain.
  if (process.listenerCount("SIGTERM") > 0) expectFrameworkDrain("Next.js");
  else expectFrameworkExit();
  const program = programNode(node);
  // A handler with a size of 0 bytes ignores revalidations, but pages and `fetch` need them, so
  // this handler has a size of 1.
  const manifest = createDefaultCacheHandler(1);
  const tags = new SharedTags(program, key, {
    updateTags: (all, durations) => manifest.updateTags(all, durations),
    early: () => earlyRevalidations(tagsManifest),
    invalidateStored: () => invalidateStoredPages(manifest, version),
  });
  await program.started;
  await tags.ready();
  return { ...own, updateTags: (all, durations) => tags.update(all, durations), close: tags.close };
}
