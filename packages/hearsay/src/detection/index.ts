/**
 * Failure detectors beside SWIM: which members are silent, for how long, and how likely their death
 * is.
 * @see docs/protocols/heartbeat.md, phi-accrual.md, gems.md
 * @module
 */
export { AwakeClock } from "./awake-clock.ts";
export { resolveDetectionConfig } from "./config.ts";
export type { DetectionConfig, DetectionOptions, DetectorName } from "./config.ts";
export type { DetectionEvent } from "./events-of-c5a98ea.ts";
export type { Consensus, Heard, JudgementEvent, Silent, Told } from "./events.ts";
export { HeartbeatDetection } from "./heartbeat-detection.ts";
export type { HeartbeatDetectionOptions } from "./heartbeat-detection.ts";
export {
  exponentialPhi,
  exponentialSilence,
  normalPhi,
  normalSilence,
  PhiDetector,
} from "./phi-accrual.ts";
export { PHI_DEFAULTS, resolvePhiConfig } from "./phi-config.ts";
export type { PhiStatistics } from "./phi-accrual.ts";
export type { PhiConfig, PhiModel } from "./phi-config.ts";
export { TimeoutDetector } from "./silence-detector.ts";
export type { SilenceDetector } from "./silence-detector.ts";
export type { Judgement } from "./verdicts.ts";
export { HEARTBEAT_CHANNEL, HEARTBEAT_MESSAGES, LARGEST_HEARTBEAT, MAX_SUSPECTS } from "./wire.ts";
export type {
  Heartbeat,
  HeartbeatMessage,
  Heartbeats,
  SuspectRow,
  SuspicionReport,
} from "./wire.ts";
