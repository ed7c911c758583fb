/**
 * Failure detectors that run in addition to SWIM: they report which members are silent, for how
 * long, and how likely they are to have failed.
 * @see docs/protocols/heartbeat.md, phi-accrual.md, gems.md
 * @module
 */
export { AwakeClock } from "./awake-clock.ts";
export { resolveDetectionConfig } from "./config.ts";
export type { DetectionConfig, DetectionOptions, DetectorName } from "./config.ts";
export type { Consensus, Heard, JudgementEvent, Silent, Told } from "./events.ts";
export { HeartbeatDetection } from "./heartbeat-detection.ts";
export type { HeartbeatDetectionOptions, Judgement } from "./heartbeat-detection.ts";
export { exponentialSilence, normalSilence, PhiDetector } from "./phi-accrual.ts";
export { PHI_DEFAULTS } from "./phi-config.ts";
export type { PhiStatistics } from "./phi-accrual.ts";
export type { PhiConfig, PhiModel } from "./phi-config.ts";
export { TimeoutDetector } from "./silence-detector.ts";
export type { SilenceDetector } from "./silence-detector.ts";
export { HEARTBEAT_CHANNEL } from "./wire.ts";
