/**
 * Options of HyParView.
 * @module
 */
import type { OptionTable } from "../../../../core/kernel/index.ts";
import {
  checkInteger,
  DAY_MS,
  HOUR_MS,
  option,
  optionTable,
  RESPONSE_MS,
} from "../../../../core/kernel/index.ts";

export interface HyParViewConfig {
  /** Links that a node keeps: log10(n) + 1 for n nodes. @default 5 */
  readonly activeSize: number;
  /** Known peers without a link, six times as many. @default 30 */
  readonly passiveSize: number;
  /** Hops of the random walk of a join (ARWL). @default 6 */
  readonly activeWalk: number;
  /**
   * Remaining hops at which a node adds the newcomer to its passive view (PRWL).
   * @default 3
   */
  readonly passiveWalk: number;
  /** Neighbours named in a shuffle (ka). @default 3 */
  readonly shuffleActive: number;
  /** Spares named in a shuffle (kp). @default 4 */
  readonly shufflePassive: number;
  /** Ms between two shuffles; 0 is never. @default 10000 */
  readonly shuffleIntervalMs: number;
  /** Ms to wait for a new neighbour before another peer is asked. @default 2000 */
  readonly neighbourTimeoutMs: number;
  /**
   * Ms between two beats. A neighbour that misses three is removed; 0 relies on the links. @default 0
   */
  readonly keepAliveMs: number;
  /**
   * Ms between two replacements of a neighbour by a spare, which connect overlays that formed
   * separately; 0 is never, as in the paper. @default 0
   */
  readonly swapMs: number;
}

export const HYPARVIEW_OPTIONS: OptionTable<HyParViewConfig> = optionTable<HyParViewConfig>(
  {
    // The first six are the paper's, for 10,000 nodes (Leitão et al. 2007, section 5.1).
    activeSize: option.integer(1, 64, 5),
    passiveSize: option.integer(1, 1024, 30),
    activeWalk: option.integer(1, 32, 6),
    passiveWalk: option.integer(0, 32, 3),
    shuffleActive: option.integer(0, 64, 3),
    shufflePassive: option.integer(0, 64, 4),
    // The paper counts cycles, and gives no times.
    shuffleIntervalMs: option.integer(0, HOUR_MS, 10_000),
    neighbourTimeoutMs: option.integer(10, 60_000, 2 * RESPONSE_MS),
    keepAliveMs: option.integer(0, HOUR_MS, 0),
    swapMs: option.integer(0, DAY_MS, 0),
  },
  {
    isShared: true,
    check: ({ passiveWalk, activeWalk }) => checkInteger("passiveWalk", passiveWalk, 0, activeWalk),
  },
);

/** The defaults of `HyParViewConfig`. */
export const HYPARVIEW_DEFAULTS: HyParViewConfig = HYPARVIEW_OPTIONS.defaults;

/** @throws HearsayError `ERR_OPTION` */
export function resolveHyParViewConfig(partial?: Partial<HyParViewConfig>): HyParViewConfig {
  return HYPARVIEW_OPTIONS.resolve(partial);
}

/** Name of the tenant and of the overlay in signals. */
export const HYPARVIEW = "hyparview";
