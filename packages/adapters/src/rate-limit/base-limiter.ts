/**
 * The base class of all store limiters in rate-limiter-flexible. The adapter must extend it,
 * because the library's unions and wrappers accept only subclasses, and programs check rejections
 * with `instanceof RateLimiterRes`.
 * @module
 */
// A named import would fail with old versions before the version is checked.
import * as library from "rate-limiter-flexible";
import type { RateLimiterStoreAbstract } from "rate-limiter-flexible";
import { installedVersion } from "../node/installed-version.ts";
import { requireVersion } from "../node/versions.ts";

/** Importing this module throws `ERR_OPTION` if the installed rate-limiter-flexible is too old. */
export const BaseLimiter: typeof RateLimiterStoreAbstract = usableBase();

function usableBase(): typeof RateLimiterStoreAbstract {
  requireVersion("rate-limiter-flexible", installedVersion("rate-limiter-flexible"), "2.4.0");
  // The package does not export the class.
  return Object.getPrototypeOf(library.RateLimiterRedis) as typeof RateLimiterStoreAbstract;
}
