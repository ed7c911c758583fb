/**
 * `hearsay/recording`: records the inputs and outputs of a state machine, and replays them.
 * @module
 */

/** @tier building-block */
export {
  DEFAULT_RECORDING_BYTES,
  OLDEST_READABLE_VERSION,
  readRecording,
  Recorder,
  RECORDING_VERSION,
  RecordingError,
  Replayer,
} from "../core/recording/index.ts";
export type {
  BytesDigest,
  Difference,
  HeadRecord,
  InputRecord,
  MakeReplayed,
  RecordedInput,
  RecordedNode,
  RecordedOutput,
  Recording,
  RecordingOptions,
  RecordingRecord,
  RecordingSink,
  ReplayedNode,
  ReplayOptions,
  ReplayStep,
  StateRecord,
} from "../core/recording/index.ts";

/** @tier internal */
export {
  /** @deprecated Internal. */
  Answers,
  /** @deprecated Internal. */
  handled,
  /** @deprecated Internal. */
  headOf,
  /** @deprecated Internal. */
  lineOf,
  /** @deprecated Internal. */
  Outputs,
  /** @deprecated Internal. */
  readPlain,
  /** @deprecated Internal. */
  stateOf,
  /** @deprecated Internal. */
  writePlain,
} from "../core/recording/index.ts";

// This alias is deprecated because another module uses the same name for another type.
export type {
  /** @deprecated Use `BytesDigest`. */
  BytesDigest as Digest,
} from "../core/recording/index.ts";
