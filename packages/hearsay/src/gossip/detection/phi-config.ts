/**
 * Options of the phi accrual detector, with their defaults and limits.
 * @module
 */
import { HOUR_MS, option, optionTable } from "../../core/kernel/index.ts";
import type { OptionTable } from "../../core/kernel/index.ts";

/** How the intervals between heartbeats are distributed. */
export type PhiModel = "normal" | "exponential";

/** Options of the phi accrual detector. */
export interface PhiConfig {
  /** The assumed distribution of the intervals between heartbeats. @default "exponential" */
  readonly model: PhiModel;
  /**
   * The value of φ above which a peer counts as dead. The verdict is wrong for a fraction
   * 10^-threshold of all intervals.
   * @default 8
   */
  readonly threshold: number;
  /** The number of intervals remembered for each peer, at 8 bytes each. @default 1000 */
  readonly windowSize: number;
  /** The expected interval in milliseconds, until an interval has been measured. @default 1000 */
  readonly initialIntervalMs: number;
  /**
   * The minimum standard deviation that the normal model assumes, in milliseconds. Without a
   * minimum, the first late heartbeat after many regular heartbeats would count as a failure.
   * @default 100
   */
  readonly leastDeviationMs: number;
}

/**
 * The defaults of the model, the threshold and the window size come from Cassandra's
 * `FailureDetector`.
 */
export const PHI_OPTIONS: OptionTable<PhiConfig> = optionTable<PhiConfig>({
  model: option.oneOf(["normal", "exponential"], "exponential"),
  threshold: option.number(0.1, 1000, 8),
  windowSize: option.integer(2, 100_000, 1000),
  initialIntervalMs: option.integer(1, HOUR_MS, 1000),
  leastDeviationMs: option.number(0.001, HOUR_MS, 100),
});

/** The defaults of `PhiConfig`. */
export const PHI_DEFAULTS: PhiConfig = PHI_OPTIONS.defaults;

/** @throws HearsayError `ERR_OPTION` */
export function resolvePhiConfig(partial: Partial<PhiConfig> = {}): PhiConfig {
  return PHI_OPTIONS.resolve(partial);
}
