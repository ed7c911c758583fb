/**
 * The file format of recordings and traces. Each line holds a checksum and one record.
 *
 *     5c1d8e02 {"record":"head","version":1,"kind":"node", …}       the kind and format version
 *     9b60aa17 {"record":"state","at":812.25,"rng":[…], …}          the state of the node
 *     c2f4001d {"record":"input","at":913.5,"input":{…},"out":[…]}  an input and its effects
 *     …
 *
 * A node's recording has one state and all inputs after that state. A trace of a simulated world
 * has the records of many nodes in chronological order, each with the node's name. The format is
 * text, so standard tools can search it. The checksums show which line is damaged.
 * @see docs/recording.md
 * @module
 */
import { crc32, encodeUtf8 } from "../codec/index.ts";
import type { SavedNode, SavedPeers } from "../composition/index.ts";
import { HearsayError } from "../kernel/index.ts";
import type { Address, Command, Instant, Saved, SavedRng } from "../kernel/index.ts";
import type { StreamFailure, StreamId } from "../kernel/index.ts";
import { withoutKeys } from "./key-filter.ts";
import { writeFiltered } from "./plain-text.ts";

/**
 * The version of the recording format. It increases whenever the format, a machine's saved state,
 * or a machine's handling of an input changes, because only the code that made a recording can
 * replay it.
 */
export const RECORDING_VERSION = 36;

/**
 * The version that hearsay 0.1 writes. Recordings of this version or later can be shown, but only
 * recordings of `RECORDING_VERSION` can be replayed.
 */
export const OLDEST_READABLE_VERSION = 8;

/** The first line of a recording. */
export interface HeadRecord {
  readonly record: "head";
  readonly version: number;
  /**
   * Whether this is a recording of one node, which can be replayed, or a trace of all nodes in a
   * simulated world.
   */
  readonly kind: "node" | "world";
  /** The options that the host needs to create the same machine. They never contain a key. */
  readonly config: Saved;
  /** Metadata for readers, such as the time, the host and the program. */
  readonly about: Readonly<Record<string, string>>;
}

/** The state of a node between two inputs. */
export interface StateRecord {
  readonly record: "state";
  /** The node's name, in a trace of a world. */
  readonly name?: string;
  readonly at: Instant;
  /** A hash of the field names in `node`, which detects a state from a different build. */
  readonly shape: string;
  readonly rng: SavedRng;
  readonly peers: SavedPeers;
  readonly node: SavedNode;
}

/** A recorded input. Packets are always stored as bytes. */
export type RecordedInput =
  | { readonly type: "start" | "timeout" | "burstEnded" }
  | { readonly type: "datagram"; readonly from: Address; readonly bytes: Uint8Array }
  | {
      readonly type: "command";
      readonly tenant: string;
      readonly command: Command;
      readonly isOneOfMany?: boolean;
    }
  | { readonly type: "accepted"; readonly stream: StreamId; readonly from: Address }
  | { readonly type: "chunk"; readonly stream: StreamId; readonly bytes: Uint8Array }
  | { readonly type: "opened" | "writable" | "ended"; readonly stream: StreamId }
  | {
      readonly type: "failed";
      readonly stream: StreamId;
      readonly reason: StreamFailure;
      readonly isTruncated?: true;
    };

/**
 * The length and the CRC-32 of some bytes. With the option `payloads`, the bytes themselves are
 * included.
 */
export interface BytesDigest {
  readonly size: number;
  readonly hash: string;
  readonly bytes?: Uint8Array;
}

/** An effect of the node. */
export type RecordedOutput =
  | {
      readonly type: "datagram";
      readonly to: Address;
      /** The types of the messages in the packet. */
      readonly messages: readonly string[];
      readonly checksum: boolean;
      readonly content: BytesDigest;
    }
  | { readonly type: "open"; readonly stream: StreamId; readonly to: Address }
  | { readonly type: "write"; readonly stream: StreamId; readonly content: BytesDigest }
  | { readonly type: "finish" | "abort"; readonly stream: StreamId }
  /** An event for the application. */
  | { readonly type: "notify"; readonly event: Saved };

/** One input and what the node did with it. */
export interface InputRecord {
  readonly record: "input";
  /** The node's name, in a trace of a world. */
  readonly name?: string;
  readonly at: Instant;
  readonly input: RecordedInput;
  /** Whether the bytes of the input are omitted, because they contain a compressed key. */
  readonly isWithheld?: boolean;
  /** The answers of the application's hooks, in order. */
  readonly answers?: readonly boolean[];
  readonly out: readonly RecordedOutput[];
  /** The message of the error that aborted the input, which indicates a bug. */
  readonly threw?: string;
}

/** A line of a recording. */
export type RecordingRecord = HeadRecord | StateRecord | InputRecord;

/**
 * Formats a record as a line of the file, including the newline. Encryption keys in the record's
 * bytes are overwritten.
 */
export function lineOf(record: RecordingRecord): string {
  const json = writeFiltered(record, withoutKeys);
  return `${checksumOf(json)} ${json}\n`;
}

/** Returns the CRC-32 of a string as eight hexadecimal digits. */
export function checksumOf(json: string): string {
  return crcOf(encodeUtf8(json));
}

/** A hash of the names of a saved node's fields, and of its tenants' fields. */
export function shapeOf(node: SavedNode): string {
  const tenants = [...node.tenants].map(([name, saved]) => `${name}{${fieldsOf(saved)}}`);
  return checksumOf(`${fieldsOf(node)}${tenants.join()}`);
}

function fieldsOf(value: Saved): string {
  const isLiteral = typeof value === "object" && value?.constructor === Object;
  return isLiteral ? Object.keys(value).toSorted().join() : "";
}

export function crcOf(bytes: Uint8Array): string {
  return crc32(bytes).toString(16).padStart(8, "0");
}

/** Thrown when a recording cannot be read, with the code `ERR_RECORDING`. */
export class RecordingError extends HearsayError {
  override readonly name = "RecordingError";
  /** The number of the invalid line, counted from 1. */
  readonly line: number;

  constructor(line: number, expected: string, received: string, cause?: unknown) {
    const message = `recording, line ${line}: expected ${expected}, got ${received}`;
    super("ERR_RECORDING", message, { expected, received, cause });
    this.line = line;
  }
}
