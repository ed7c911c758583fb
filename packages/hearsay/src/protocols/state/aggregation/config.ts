/**
 * Options of push-pull averaging.
 * @module
 */
import { option, optionTable } from "../../../core/kernel/index.ts";
import type { OptionTable } from "../../../core/kernel/index.ts";

export interface AveragingConfig {
  /**
   * Ms between two exchanges that a node begins (a cycle); the same on all nodes.
   * @default 200
   */
  readonly intervalMs: number;
  /**
   * Cycles of an epoch. Then nodes report the result and begin again with new values. Each cycle
   * reduces the variance to 0.30. The same on all nodes. @default 30
   */
  readonly cycles: number;
  /**
   * Ms to wait for an answer before the node answers others again: more than a round trip. @default 50
   */
  readonly replyMs: number;
  /** Counts in an epoch, on average. More make `count` more exact. @default 8 */
  readonly leaders: number;
  /**
   * Whether quantiles are collected, with up to 700 bytes in each message; the same on all nodes.
   * @default false
   */
  readonly quantiles: boolean;
}

export const AVERAGING_OPTIONS: OptionTable<AveragingConfig> = optionTable<AveragingConfig>(
  {
    // The interval at which memberlist gossips in a LAN.
    intervalMs: option.integer(1, 600_000, 200),
    // Each cycle leaves 0.303 of the variance (Jelasity et al. 2005), so 30 leave about 3e-16.
    cycles: option.integer(3, 1000, 30),
    // Many round trips in a LAN, and a node is busy for at most a quarter of a cycle.
    replyMs: option.integer(1, 600_000, 50),
    // More counts make the size more exact, and each message larger.
    leaders: option.integer(1, 32, 8),
    quantiles: option.boolean(false),
  },
  { isShared: true },
);

/** The defaults of `AveragingConfig`. */
export const AVERAGING_DEFAULTS: AveragingConfig = AVERAGING_OPTIONS.defaults;

/**
 * Checks the options and fills in the defaults.
 * @throws HearsayError `ERR_OPTION`
 */
export function resolveAveragingConfig(partial?: Partial<AveragingConfig>): AveragingConfig {
  return AVERAGING_OPTIONS.resolve(partial);
}

// Each aggregate costs two datagrams in a cycle.
/** Aggregates of a node. More are refused (`tooManyAggregates`). */
export const MAX_AGGREGATES = 64;
