/**
 * Options of the phi accrual detector, with their defaults and limits.
 * @module
 */
import { checkInteger, optionError, withDefaults } from "../kernel/index.ts";

/** How the intervals between heartbeats are distributed. */
export type PhiModel = "normal" | "exponential";

/** Options of the phi accrual detector. */
export interface PhiConfig {
  /** How intervals are distributed. @default "exponential" */
  readonly model: PhiModel;
  /**
   * φ above which a peer counts as dead. It is wrong for 10^-threshold of all intervals. Range
   * 0.1..1000. @default 8
   */
  readonly threshold: number;
  /** Intervals remembered for each peer, 8 bytes each. Range 2..100,000. @default 1000 */
  readonly windowSize: number;
  /** Expected interval in ms before any is known. Range 1..3,600,000. @default 1000 */
  readonly initialIntervalMs: number;
  /**
   * Normal model: smallest assumed deviation in ms. Without it, the first late heartbeat after a
   * thousand regular ones would mean death. Range 0.001..3,600,000. @default 100
   */
  readonly leastDeviationMs: number;
}

// Model, threshold and window are those of Cassandra's `FailureDetector`. The initial interval is
// one round. The smallest deviation is our choice: a tenth of it.
/** The defaults of `PhiConfig`. */
export const PHI_DEFAULTS: PhiConfig = {
  model: "exponential",
  threshold: 8,
  windowSize: 1000,
  initialIntervalMs: 1000,
  leastDeviationMs: 100,
};

/** @throws HearsayError `ERR_OPTION` */
export function resolvePhiConfig(partial: Partial<PhiConfig> = {}): PhiConfig {
  const config: PhiConfig = withDefaults(PHI_DEFAULTS, partial);
  const { model, threshold, leastDeviationMs } = config;
  if (model !== "normal" && model !== "exponential") {
    throw optionError("model", "normal or exponential", model);
  }
  if (!(threshold >= 0.1 && threshold <= 1000)) {
    throw optionError("threshold", "a number in 0.1..1000", threshold);
  }
  checkInteger("windowSize", config.windowSize, 2, 100_000);
  checkInteger("initialIntervalMs", config.initialIntervalMs, 1, 3_600_000);
  if (!(leastDeviationMs >= 0.001 && leastDeviationMs <= 3_600_000)) {
    throw optionError("leastDeviationMs", "a number in 0.001..3,600,000", leastDeviationMs);
  }
  return config;
}
