/**
 * Options of HyParView.
 * @module
 */
import { checkInteger, withDefaults } from "../../kernel/index.ts";

export interface HyParViewConfig {
  /** Links that a node keeps: log10(n) + 1 for n nodes. Range 1..64. @default 5 */
  readonly activeSize: number;
  /** Known peers without a link, six times as many. Range 1..1024. @default 30 */
  readonly passiveSize: number;
  /** Hops of the random walk of a join (ARWL). Range 1..32. @default 6 */
  readonly activeWalk: number;
  /**
   * Remaining hops at which a node adds the newcomer to its passive view (PRWL). Range 0..32.
   * @default 3
   */
  readonly passiveWalk: number;
  /** Neighbours named in a shuffle (ka). Range 0..64. @default 3 */
  readonly shuffleActive: number;
  /** Spares named in a shuffle (kp). Range 0..64. @default 4 */
  readonly shufflePassive: number;
  /** Ms between two shuffles; 0 is never. Range 0..3,600,000. @default 10000 */
  readonly shuffleIntervalMs: number;
  /**
   * Ms to wait for a new neighbour before another peer is asked. Range 10..60,000. @default 2000
   */
  readonly neighbourTimeoutMs: number;
  /**
   * Ms between two beats. A neighbour that misses three is removed; 0 relies on the links. Range 0
   * or more. @default 0
   */
  readonly keepAliveMs: number;
  /**
   * Ms between two replacements of a neighbour by a spare, which connect overlays that formed
   * separately; 0 is never, as in the paper. Range 0..86,400,000. @default 0
   */
  readonly swapMs: number;
}

/** The defaults of `HyParViewConfig`. */
export const HYPARVIEW_DEFAULTS: HyParViewConfig = {
  // The first six are the paper's, for 10,000 nodes (Leitão et al. 2007, section 5.1).
  activeSize: 5,
  passiveSize: 30,
  activeWalk: 6,
  passiveWalk: 3,
  shuffleActive: 3,
  shufflePassive: 4,
  // Our choices, since the paper counts cycles: little traffic at rest, and time for a slow dial.
  shuffleIntervalMs: 10_000,
  neighbourTimeoutMs: 2000,
  keepAliveMs: 0,
  swapMs: 0,
};

/** Configurations that are checked already. The nodes of an experiment share one. */
const RESOLVED = new WeakSet<object>([HYPARVIEW_DEFAULTS]);

/** @throws HearsayError `ERR_OPTION` */
export function resolveHyParViewConfig(
  partial: Partial<HyParViewConfig> = HYPARVIEW_DEFAULTS,
): HyParViewConfig {
  if (RESOLVED.has(partial)) return partial as HyParViewConfig;
  const config = withDefaults(HYPARVIEW_DEFAULTS, partial);
  checkInteger("activeSize", config.activeSize, 1, 64);
  checkInteger("passiveSize", config.passiveSize, 1, 1024);
  checkInteger("activeWalk", config.activeWalk, 1, 32);
  checkInteger("passiveWalk", config.passiveWalk, 0, config.activeWalk);
  checkInteger("shuffleActive", config.shuffleActive, 0, 64);
  checkInteger("shufflePassive", config.shufflePassive, 0, 64);
  checkInteger("shuffleIntervalMs", config.shuffleIntervalMs, 0, 3_600_000);
  checkInteger("neighbourTimeoutMs", config.neighbourTimeoutMs, 10, 60_000);
  checkInteger("keepAliveMs", config.keepAliveMs, 0, 3_600_000);
  checkInteger("swapMs", config.swapMs, 0, 86_400_000);
  RESOLVED.add(config);
  return config;
}

/** Name of the tenant and of the overlay in signals. */
export const HYPARVIEW = "hyparview";
