/**
 * Options of push-pull averaging.
 * @module
 */
import { option, optionTable } from "../../../core/kernel/index.ts";
import type { OptionTable } from "../../../core/kernel/index.ts";

export interface AveragingConfig {
  /**
   * Milliseconds between the exchanges that a node starts, which is the length of a cycle. Use the
   * same value on every node.
   * @default 200
   */
  readonly intervalMs: number;
  /**
   * The number of cycles in an epoch, after which nodes report the result and sample new values.
   * Each cycle multiplies the variance of the estimates by about 0.30. Use the same value on every
   * node.
   * @default 30
   */
  readonly cycles: number;
  /**
   * Milliseconds that a node waits for a response before it answers other nodes again. It should
   * exceed the round-trip time.
   * @default 50
   */
  readonly replyMs: number;
  /**
   * The average number of parallel counts in an epoch. More counts make `count` more accurate.
   * @default 8
   */
  readonly leaders: number;
  /**
   * Whether quantiles are collected, which adds up to 700 bytes to each message. Use the same
   * setting on every node.
   * @default false
   */
  readonly quantiles: boolean;
}

export const AVERAGING_OPTIONS: OptionTable<AveragingConfig> = optionTable<AveragingConfig>(
  {
    // The default is the interval at which memberlist gossips in a LAN.
    intervalMs: option.integer(1, 600_000, 200),
    // Each cycle multiplies the variance by 0.303 (Jelasity et al. 2005), so 30 cycles reduce it to
    // about 3e-16 of its initial value.
    cycles: option.integer(3, 1000, 30),
    // The default covers many round trips in a LAN, and keeps a node busy for at most a quarter of
    // a cycle.
    replyMs: option.integer(1, 600_000, 50),
    // More counts make the size estimate more accurate, but also make each message larger.
    leaders: option.integer(1, 32, 8),
    quantiles: option.boolean(false),
  },
  { isShared: true },
);

/**
 * Checks the options and fills in the defaults.
 * @throws HearsayError `ERR_OPTION`
 */
export function resolveAveragingConfig(partial?: Partial<AveragingConfig>): AveragingConfig {
  return AVERAGING_OPTIONS.resolve(partial);
}

// Each aggregate costs two datagrams per cycle.
/** The number of aggregates on a node. Further aggregates are refused (`tooManyAggregates`). */
export const MAX_AGGREGATES = 64;
