/**
 * Windows that hits beyond the limit make longer.
 *
 *     renew    the window begins again with each of them
 *     double   the first one begins it again, and each further one makes it twice as long
 * @module
 */

/** What a hit beyond the limit does to the window. */
export type Growth = "renew" | "double";

/** How the window of a key grows. */
export interface GrowthRule {
  readonly growth: Growth;
  readonly windowMs: number;
  /** Hits that are let through. */
  readonly limit: number;
}

/** What an instance reports of a key whose window may grow. */
export interface GrowthReport extends GrowthRule {
  /** When the instance began to count, by its own clock. Tells a new count from a higher one. */
  readonly begunAt: number;
  /** Time since its last hit. */
  readonly ageMs: number;
}

/** The longest window. */
export const LONGEST_MS: number = Number.MAX_SAFE_INTEGER;

/** How long the window lasts after the hit with this number; 0 if that hit leaves the window as it is. */
export function grownMs(total: number, { growth, windowMs, limit }: GrowthRule): number {
  if (total <= limit) return 0;
  return growth === "renew" ? windowMs : Math.min(LONGEST_MS, windowMs * 2 ** (total - limit - 1));
}
