/**
 * Parses a recording, and checks every line.
 * @module
 */
import { optionError } from "../kernel/index.ts";
import {
  checksumOf,
  OLDEST_READABLE_VERSION,
  RECORDING_VERSION,
  RecordingError,
} from "./format.ts";
import type { HeadRecord, InputRecord, RecordingRecord, StateRecord } from "./format.ts";
import { readPlain } from "./plain-text.ts";

export interface Recording {
  readonly head: HeadRecord;
  /** All records after the head, in order. */
  readonly records: readonly (StateRecord | InputRecord)[];
  /**
   * The number of the last line, if that line is incomplete because the writer was killed. All
   * earlier lines are complete. `undefined` if the file ends with a whole line.
   */
  readonly tornLine: number | undefined;
}

/**
 * The number of characters of a line that an error message shows, which is enough to find the line.
 */
const SHOWN_CHARS = 40;

/**
 * Parses the text of a recording.
 * @throws RecordingError at the first invalid line
 */
export function readRecording(text: string): Recording {
  if (typeof text !== "string") {
    const received = ArrayBuffer.isView(text) ? "bytes" : text;
    throw optionError("text", 'a string, such as readFileSync(file, "utf8")', received);
  }
  const lines = text.split("\n");
  // The text after the last line ending is empty, or an incomplete line.
  const rest = lines.pop() as string;
  const [head, ...records] = lines.map((line, i) => parseLine(line, i + 1));
  if (head === undefined) throw new RecordingError(1, "a recording's head", shown(rest));
  checkHead(head);
  for (const [i, record] of records.entries()) checkRecord(record, i + 2);
  return {
    head,
    records: records as (StateRecord | InputRecord)[],
    tornLine: rest === "" ? undefined : lines.length + 1,
  };
}

function parseLine(line: string, number: number): RecordingRecord {
  if (!/^[\da-f]{8} \{/.test(line)) {
    throw new RecordingError(number, "an eight-digit checksum followed by a record", shown(line));
  }
  const json = line.slice(9);
  const [written, real] = [line.slice(0, 8), checksumOf(json)];
  if (written !== real) {
    throw new RecordingError(number, `a line with the checksum ${written}`, `one with ${real}`);
  }
  try {
    return readPlain(json) as RecordingRecord;
  } catch (error) {
    throw new RecordingError(number, "a record in JSON", shown(json), error);
  }
}

function checkHead(head: RecordingRecord): asserts head is HeadRecord {
  if (head.record !== "head") throw new RecordingError(1, "a recording's head", head.record);
  const { version } = head;
  if (!(version >= OLDEST_READABLE_VERSION && version <= RECORDING_VERSION)) {
    const expected = `a recording of version ${OLDEST_READABLE_VERSION} to ${RECORDING_VERSION}, which this program reads`;
    throw new RecordingError(1, expected, `version ${head.version}`);
  }
  if (head.kind !== "node" && head.kind !== "world") {
    throw new RecordingError(1, 'a recording of a "node" or a "world"', String(head.kind));
  }
}

/** Checks only the common fields. The machine checks the rest when it is restored. */
function checkRecord(record: RecordingRecord, line: number): void {
  if (record.record === "state") {
    if (typeof record.at === "number" && typeof record.shape === "string") return;
    throw new RecordingError(line, "a state with its time and its shape", "another record");
  }
  if (record.record === "input") {
    const { at, input, out, answers = [] } = record;
    if (typeof at === "number" && isTyped(input) && areOutputs(out) && Array.isArray(answers))
      return;
    throw new RecordingError(line, "an input with its time and its outputs", "another record");
  }
  throw new RecordingError(line, 'a record "state" or "input"', `"${String(record.record)}"`);
}

function areOutputs(outputs: unknown): boolean {
  if (!Array.isArray(outputs)) return false;
  return outputs.every((one) => isTyped(one) && (!("content" in one) || isObject(one.content)));
}

function isTyped(value: unknown): value is { readonly type: string } {
  return isObject(value) && "type" in value && typeof value.type === "string";
}

function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}

function shown(text: string): string {
  if (text === "") return "nothing";
  const isLong = text.length > SHOWN_CHARS;
  return JSON.stringify(isLong ? `${text.slice(0, SHOWN_CHARS)}…` : text);
}
