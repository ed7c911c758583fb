/**
 * Options of push-sum.
 * @module
 */
import { option, optionTable } from "../../../../hearsay/src/core/kernel/index.ts";
import type { OptionTable } from "../../../../hearsay/src/core/kernel/index.ts";

/** The timing of push-sum, which must be the same on every node. */
export interface PushSumConfig {
  /**
   * The duration of a round in milliseconds. In each round, every node sends half of its sum.
   * @default 200
   */
  readonly intervalMs: number;
  /** The number of rounds in an epoch. Each round halves the variance. @default 50 */
  readonly cycles: number;
}

export const PUSH_SUM_OPTIONS: OptionTable<PushSumConfig> = optionTable<PushSumConfig>(
  {
    // The default equals the interval of the averaging protocol.
    intervalMs: option.integer(1, 600_000, 200),
    // Each round halves the variance (Kempe et al. 2003, section 2), so 50 rounds reduce it by a
    // factor of about 1e-15.
    cycles: option.integer(3, 1000, 50),
  },
  { isShared: true },
);

/** The defaults of `PushSumConfig`. */
export const PUSH_SUM_DEFAULTS: PushSumConfig = PUSH_SUM_OPTIONS.defaults;

/**
 * Checks the options and fills in the defaults.
 * @throws HearsayError `ERR_OPTION`
 */
export function resolvePushSumConfig(partial?: Partial<PushSumConfig>): PushSumConfig {
  return PUSH_SUM_OPTIONS.resolve(partial);
}
