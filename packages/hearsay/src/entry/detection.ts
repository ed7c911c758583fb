/**
 * `hearsay/detection`: failure detectors that complement SWIM: phi accrual, heartbeats and GEMS.
 * @module
 */

export {
  AwakeClock,
  HeartbeatDetection,
  PhiDetector,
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
