/**
 * Options of push-pull averaging.
 * @module
 */
import { checkInteger, optionError, withDefaults } from "../kernel/index.ts";

export interface AveragingConfig {
  /**
   * Ms between two exchanges that a node begins (a cycle); the same on all nodes. Range 1..600,000.
   * @default 200
   */
  readonly intervalMs: number;
  /**
   * Cycles of an epoch. Then nodes report the result and begin again with new values. Each cycle
   * reduces the variance to 0.30. The same on all nodes. Range 3..1000. @default 30
   */
  readonly cycles: number;
  /**
   * Ms to wait for an answer before the node answers others again: more than a round trip. Range
   * 1..600,000. @default 50
   */
  readonly replyMs: number;
  /** Counts in an epoch, on average. More make `count` more exact. Range 1..32. @default 8 */
  readonly leaders: number;
  /**
   * Whether quantiles are collected, with up to 700 bytes in each message; the same on all nodes.
   * @default false
   */
  readonly quantiles: boolean;
}

/** The defaults of `AveragingConfig`. */
export const AVERAGING_DEFAULTS: AveragingConfig = {
  // The interval at which memberlist gossips in a LAN.
  intervalMs: 200,
  // Each cycle leaves 0.303 of the variance (Jelasity et al. 2005), so 30 leave about 3e-16.
  cycles: 30,
  // Many round trips in a LAN, and a node is busy for at most a quarter of a cycle.
  replyMs: 50,
  // More counts make the size more exact, and each message larger.
  leaders: 8,
  quantiles: false,
};

/** Configurations that are checked already. The nodes of an experiment share one. */
const RESOLVED = new WeakSet<object>([AVERAGING_DEFAULTS]);

/** @throws HearsayError `ERR_OPTION` */
export function resolveAveragingConfig(
  partial: Partial<AveragingConfig> = AVERAGING_DEFAULTS,
): AveragingConfig {
  if (RESOLVED.has(partial)) return partial as AveragingConfig;
  const config: AveragingConfig = withDefaults(AVERAGING_DEFAULTS, partial);
  checkInteger("intervalMs", config.intervalMs, 1, 600_000);
  checkInteger("cycles", config.cycles, 3, 1000);
  checkInteger("replyMs", config.replyMs, 1, 600_000);
  checkInteger("leaders", config.leaders, 1, 32);
  if (typeof config.quantiles !== "boolean") {
    throw optionError("quantiles", "true or false", config.quantiles);
  }
  RESOLVED.add(config);
  return config;
}

// Each aggregate costs two datagrams in a cycle.
/** Aggregates of a node. More are refused (`tooManyAggregates`). */
export const MAX_AGGREGATES = 64;
