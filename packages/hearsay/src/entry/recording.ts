/**
 * `hearsay/recording`: inputs and outputs of a machine, stored and run again.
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

// Names that another module gives another meaning.
export type {
  /** @deprecated Use `BytesDigest`. */
  BytesDigest as Digest,
} from "../core/recording/index.ts";
