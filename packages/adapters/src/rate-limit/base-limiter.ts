/**
 * The class of rate-limiter-flexible that each of its store limiters extends. Unions and wrappers
 * accept only subclasses, and programs check rejections with `instanceof RateLimiterRes`.
 * @module
 */
// Not by name: the import would fail for old versions before the check of the version.
import * as library from "rate-limiter-flexible";
import type { RateLimiterStoreAbstract } from "rate-limiter-flexible";
import { installedVersion } from "../node/installed-version.ts";
import { requireVersion } from "../node/versions.ts";

/** The import of this module throws `ERR_OPTION` if the program's rate-limiter-flexible is too old. */
export const BaseLimiter: typeof RateLimiterStoreAbstract = usableBase();

function usableBase(): typeof RateLimiterStoreAbstract {
  requireVersion("rate-limiter-flexible", installedVersion("rate-limiter-flexible"), "2.4.0");
  // The package does not export the class.
  return Object.getPrototypeOf(library.RateLimiterRedis) as typeof RateLimiterStoreAbstract;
}
