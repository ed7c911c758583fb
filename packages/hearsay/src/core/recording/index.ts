/**
 * Records a node's inputs, and replays them to reproduce the same outputs.
 * @module
 */
export { Answers } from "./answers.ts";
export { lineOf, OLDEST_READABLE_VERSION, RECORDING_VERSION, RecordingError } from "./format.ts";
export type {
  BytesDigest,
  HeadRecord,
  InputRecord,
  RecordedInput,
  RecordedOutput,
  StateRecord,
} from "./format.ts";
export { Outputs } from "./outputs.ts";
export { readPlain, writePlain } from "./plain-text.ts";
export { handled, headOf, Recorder, RECORDING_OPTIONS, stateOf } from "./recorder.ts";
export type { RecordingOptions, RecordingSink } from "./recorder.ts";
export { readRecording } from "./recording-text.ts";
export type { Recording } from "./recording-text.ts";
export { Replayer } from "./replayer.ts";
export type {
  Difference,
  MakeReplayed,
  ReplayedNode,
  ReplayOptions,
  ReplayStep,
} from "./replayer.ts";
