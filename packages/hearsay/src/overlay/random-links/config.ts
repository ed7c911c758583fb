/**
 * Options of random links.
 * @module
 */
import { checkInteger, withDefaults } from "../../kernel/index.ts";

export interface RandomLinksConfig {
  /**
   * Links that a node looks for beyond ln n. With c of them, n nodes are connected with probability
   * e^(-e^(-c)). Range 0..32. @default 1
   */
  readonly spareLinks: number;
  /** Links that a node looks for at most. Range 1..64. @default 16 */
  readonly maxWanted: number;
  /**
   * Ms to wait for a new neighbour before another member is asked. Range 10..60,000. @default 2000
   */
  readonly neighbourTimeoutMs: number;
  /**
   * Ms to wait if no member is left to ask, and before a member that refused is asked again. Range
   * 10..600,000. @default 1000
   */
  readonly retryMs: number;
  /**
   * Ms after which a link is replaced by a new one, so that a badly connected graph does not last;
   * 0 is never. Range 0..86,400,000. @default 600000
   */
  readonly renewMs: number;
}

/** The defaults of `RandomLinksConfig`. */
export const RANDOM_LINKS_DEFAULTS: RandomLinksConfig = {
  // Few links. Kermarrec et al. 2003 give the chance of a connected graph for each value.
  spareLinks: 1,
  // Enough for a million nodes, time for a slow dial, and little churn at rest.
  maxWanted: 16,
  neighbourTimeoutMs: 2000,
  retryMs: 1000,
  renewMs: 600_000,
};

/** @throws HearsayError `ERR_OPTION` */
export function resolveRandomLinksConfig(
  partial: Partial<RandomLinksConfig> = {},
): RandomLinksConfig {
  const config = withDefaults(RANDOM_LINKS_DEFAULTS, partial);
  checkInteger("spareLinks", config.spareLinks, 0, 32);
  checkInteger("maxWanted", config.maxWanted, 1, 64);
  checkInteger("neighbourTimeoutMs", config.neighbourTimeoutMs, 10, 60_000);
  checkInteger("retryMs", config.retryMs, 10, 600_000);
  checkInteger("renewMs", config.renewMs, 0, 86_400_000);
  return config;
}

/**
 * Links that a node with `others` to choose from looks for: ceil(ln n) + spare, computed in a way
 * that gives the same result in each engine.
 */
export function wantedLinks(others: number, { spareLinks, maxWanted }: RandomLinksConfig): number {
  let logarithm = 0;
  // Thresholds of e^k, rounded up, instead of Math.log, whose last bit differs between engines.
  for (let power = Math.E; power < others + 1 && logarithm < maxWanted; power *= Math.E)
    logarithm++;
  return Math.min(logarithm + 1 + spareLinks, maxWanted, others);
}

/** Name of the tenant and of the overlay in signals. */
export const RANDOM_LINKS = "randomLinks";
