/**
 * Invalidates what Next.js has on its disk: the pages of the build, and the pages and `fetch`
 * results of earlier processes.
 * @module
 */
import { isAtLeast } from "../node/versions.ts";
import type { CacheHandler } from "./cache-handler.ts";

/** The tag of `revalidatePath("/", "layout")`. Every entry of the App Router has it. */
const ROOT_TAG = "_N_T_/layout";

/**
 * Before 16.4, Next.js answers 404 for an expired page of a route with `dynamicParams = false`, so
 * the entries of older and unknown versions only become stale.
 */
export function invalidateStoredPages(
  cache: Pick<CacheHandler, "updateTags">,
  version: string | undefined,
): void {
  const mayExpire = version !== undefined && isAtLeast(version, "16.4.0");
  void cache.updateTags([ROOT_TAG], mayExpire ? undefined : {});
}
