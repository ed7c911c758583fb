/**
 * `hearsay/detection`: failure detectors that complement SWIM: phi accrual, heartbeats and GEMS.
 * @module
 */

/** @tier stable */
export type {
  DetectionEvent,
  DetectionOptions,
  Judgement,
  JudgementEvent,
  PhiConfig,
} from "../gossip/detection/index.ts";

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
} from "../gossip/detection/index.ts";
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
} from "../gossip/detection/index.ts";

/** @tier internal */
export {
  /** @deprecated Internal. */
  HEARTBEAT_CHANNEL,
  /** @deprecated Internal. */
  HEARTBEAT_MESSAGES,
  /** @deprecated Internal. */
  LARGEST_HEARTBEAT,
  /** @deprecated Internal. */
  MAX_SUSPECTS,
} from "../gossip/detection/index.ts";
export type {
  /** @deprecated Internal. */
  Heartbeat,
  /** @deprecated Internal. */
  HeartbeatMessage,
  /** @deprecated Internal. */
  Heartbeats,
  /** @deprecated Internal. */
  SuspectRow,
  /** @deprecated Internal. */
  SuspicionReport,
} from "../gossip/detection/index.ts";

// These aliases are deprecated because another module uses the same names for other types.
export type {
  /** @deprecated Use `SuspicionReport`. */
  SuspicionReport as Suspicions,
} from "../gossip/detection/index.ts";
