/**
 * `hearsay/detection`: failure detectors beside SWIM: phi accrual, heartbeats, GEMS.
 * @module
 */

/** @tier stable */
export type {
  DetectionEvent,
  DetectionOptions,
  Judgement,
  JudgementEvent,
  PhiConfig,
} from "../protocols/membership/detection/index.ts";

/** @tier building-block */
export {
  AwakeClock,
  exponentialPhi,
  exponentialSilence,
  HeartbeatDetection,
  normalPhi,
  normalSilence,
  PHI_DEFAULTS,
  PhiDetector,
  resolveDetectionConfig,
  resolvePhiConfig,
  TimeoutDetector,
} from "../protocols/membership/detection/index.ts";
export type {
  Consensus,
  DetectionConfig,
  DetectorName,
  Heard,
  HeartbeatDetectionOptions,
  PhiModel,
  PhiStatistics,
  SilenceDetector,
  Silent,
  Told,
} from "../protocols/membership/detection/index.ts";

/** @tier internal */
export {
  HEARTBEAT_CHANNEL,
  HEARTBEAT_MESSAGES,
  LARGEST_HEARTBEAT,
  MAX_SUSPECTS,
} from "../protocols/membership/detection/index.ts";
export type {
  Heartbeat,
  HeartbeatMessage,
  Heartbeats,
  SuspectRow,
  SuspicionReport,
} from "../protocols/membership/detection/index.ts";

// Names that another module gives another meaning.
export type {
  /** @deprecated Use `SuspicionReport`. */
  SuspicionReport as Suspicions,
} from "../protocols/membership/detection/index.ts";
