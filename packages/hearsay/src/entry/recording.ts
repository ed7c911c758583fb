/**
 * `hearsay/recording`: records the inputs and outputs of a state machine, and replays them.
 * @module
 */

export { readRecording, RecordingError, Replayer } from "../core/recording/index.ts";
export type {
  BytesDigest,
  Difference,
  HeadRecord,
  InputRecord,
  MakeReplayed,
  RecordedInput,
  RecordedOutput,
  Recording,
  RecordingOptions,
  RecordingSink,
  ReplayedNode,
  ReplayOptions,
  ReplayStep,
  StateRecord,
} from "../core/recording/index.ts";
