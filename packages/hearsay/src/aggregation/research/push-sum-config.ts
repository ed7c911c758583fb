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

/** The defaults of `PushSumConfig`. */
export const PUSH_SUM_DEFAULTS: PushSumConfig = { intervalMs: 200, cycles: 50 };

/** A resolved configuration is not resolved again: the nodes of an experiment share one. */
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
