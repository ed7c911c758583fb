/**
 * Options of push-sum.
 * @module
 */
import { checkInteger, withDefaults } from "../../kernel/index.ts";

/** Pace and length of push-sum, the same on every node. */
export interface PushSumConfig {
  /** Ms of a round, in which each node sends half of its sum. Range 1..600,000. @default 200 */
  readonly intervalMs: number;
  /** Rounds of an epoch. Each round halves the variance. Range 3..1000. @default 50 */
  readonly cycles: number;
}

// The interval is that of averaging. Each round halves the variance (Kempe et al. 2003, section 2),
// so 50 leave about 1e-15.
/** The defaults of `PushSumConfig`. */
export const PUSH_SUM_DEFAULTS: PushSumConfig = { intervalMs: 200, cycles: 50 };

/** Configurations that are checked already. The nodes of an experiment share one. */
const RESOLVED = new WeakSet<object>([PUSH_SUM_DEFAULTS]);

/** @throws HearsayError `ERR_OPTION` */
export function resolvePushSumConfig(
  partial: Partial<PushSumConfig> = PUSH_SUM_DEFAULTS,
): PushSumConfig {
  if (RESOLVED.has(partial)) return partial as PushSumConfig;
  const config: PushSumConfig = withDefaults(PUSH_SUM_DEFAULTS, partial);
  checkInteger("intervalMs", config.intervalMs, 1, 600_000);
  checkInteger("cycles", config.cycles, 3, 1000);
  RESOLVED.add(config);
  return config;
}
