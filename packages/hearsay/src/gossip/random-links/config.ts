/**
 * Options of random links.
 * @module
 */
import type { OptionTable } from "../../core/kernel/index.ts";
import { DAY_MS, MINUTE_MS, option, optionTable, RESPONSE_MS } from "../../core/kernel/index.ts";

export interface RandomLinksConfig {
  /**
   * The number of links that a node opens in addition to ln n. With c additional links, n nodes are
   * connected with probability e^(-e^(-c)).
   * @default 1
   */
  readonly spareLinks: number;
  /** The maximum number of links that a node tries to open. @default 16 */
  readonly maxWanted: number;
  /**
   * Milliseconds to wait for a new neighbour to answer before another peer is asked.
   * @default 2000
   */
  readonly neighbourTimeoutMs: number;
  /**
   * Milliseconds to wait if there is no member left to ask, and before a member that has refused is
   * asked again.
   * @default 1000
   */
  readonly retryMs: number;
  /**
   * Milliseconds after which a link is replaced, so that a poorly connected graph does not persist;
   * 0 means never.
   * @default 600000
   */
  readonly renewMs: number;
}

export const RANDOM_LINKS_OPTIONS: OptionTable<RandomLinksConfig> = optionTable<RandomLinksConfig>({
  // Kermarrec et al. 2003 give the probability that the graph is connected for each value.
  spareLinks: option.integer(0, 32, 1),
  // The default is enough for a million nodes.
  maxWanted: option.integer(1, 64, 16),
  neighbourTimeoutMs: option.integer(10, 60_000, 2 * RESPONSE_MS),
  retryMs: option.integer(10, 600_000, 1000),
  renewMs: option.integer(0, DAY_MS, 10 * MINUTE_MS),
});

/** The defaults of `RandomLinksConfig`. */
export const RANDOM_LINKS_DEFAULTS: RandomLinksConfig = RANDOM_LINKS_OPTIONS.defaults;

/** @throws HearsayError `ERR_OPTION` */
export function resolveRandomLinksConfig(partial?: Partial<RandomLinksConfig>): RandomLinksConfig {
  return RANDOM_LINKS_OPTIONS.resolve(partial);
}

/**
 * Returns the number of links that a node with `others` candidates tries to keep: ceil(ln n) +
 * `spareLinks`. The computation gives the same result in every JavaScript engine.
 */
export function wantedLinks(others: number, { spareLinks, maxWanted }: RandomLinksConfig): number {
  let logarithm = 0;
  // Compare with powers of e instead of calling `Math.log`, whose last bit differs between engines.
  for (let power = Math.E; power < others + 1 && logarithm < maxWanted; power *= Math.E)
    logarithm++;
  return Math.min(logarithm + 1 + spareLinks, maxWanted, others);
}

/** The name of the protocol, and of its overlay in signals. */
export const RANDOM_LINKS = "randomLinks";
