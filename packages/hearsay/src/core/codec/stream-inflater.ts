/**
 * Decompresses a memberlist stream as it arrives.
 *
 *     09  82  a4 "Algo" 00  a3 "Buf"  db 01 40 00 00  LZW …   ──▶   06 83 a4 "Join" …
 *
 * Go compresses a whole stream message as one value of up to 20 MiB. This class does not buffer it:
 * each chunk becomes plaintext at once.
 * @module
 */
import { DecodeError, restoreState, saveState, stateClass } from "../kernel/index.ts";
import type { Saved } from "../kernel/index.ts";
import { checkAlgorithm } from "./compress.ts";
import { LzwDecoder } from "./lzw.ts";
import {
  isArray,
  readArrayHeader,
  readInt,
  readMapHeader,
  readRawHeader,
  readRawLength,
  skipValue,
} from "./msgpack-read.ts";
import type { Reader } from "./reader.ts";
import { StreamReader } from "./stream-reader.ts";
import { TYPE_BYTE } from "./type-byte.ts";
import { decodeUtf8 } from "./utf8.ts";

/**
 * The maximum size, in bytes, of a compressed body on a stream: memberlist's `maxPushStateBytes`.
 */
export const MAX_COMPRESSED_STREAM_BYTES: number = 20 * 1024 * 1024;

/**
 * The maximum size, in bytes, of plaintext from one compressed stream: memberlist's
 * `maxDecompressedBytes`.
 */
export const MAX_INFLATED_STREAM_BYTES: number = 40 * 1024 * 1024;

/** The maximum number of fields of a compression wrapper. Memberlist sends two. */
const MAX_WRAPPER_FIELDS = 16;
/**
 * The maximum size, in bytes, of a field of a compression wrapper, except for the body.
 * Memberlist's fields need fewer than ten bytes.
 */
const MAX_WRAPPER_FIELD_BYTES = 256;

/**
 * The number of plaintext bytes that are passed on at a time. Each stream has a buffer of this
 * size.
 */
const SLICE_BYTES = 16 * 1024;

const ALGORITHM_FIELD = "Algo";
const BODY_FIELD = "Buf";

/** The order of the fields when a wrapper is encoded as an array. */
const FIELDS: readonly string[] = [ALGORITHM_FIELD, BODY_FIELD];

type Phase = "header" | "field" | "body" | "done";

export class StreamInflater {
  static {
    stateClass("StreamInflater", this);
  }

  private readonly waiting = new StreamReader(
    MAX_COMPRESSED_STREAM_BYTES + MAX_WRAPPER_FIELD_BYTES,
  );
  private readonly decoder = new LzwDecoder();
  private readonly slice = new Uint8Array(SLICE_BYTES);
  private readonly maxInflatedBytes: number;
  private phase: Phase = "header";
  private fieldsLeft = 0;
  /** Whether fields come without names, as an array. */
  private positional = false;
  private position = 0;
  private bodyLeft = 0;
  private inflated = 0;

  constructor(maxInflatedBytes: number = MAX_INFLATED_STREAM_BYTES) {
    this.maxInflatedBytes = maxInflatedBytes;
  }

  /** Whether the wrapper has been read to its end. Any further data is ignored. */
  get done(): boolean {
    return this.phase === "done";
  }

  /**
   * Takes received data, starting with the type byte of the wrapper, and passes its plaintext to
   * `sink` in slices that `sink` may keep.
   * @throws DecodeError
   */
  push(chunk: Uint8Array, sink: (plain: Uint8Array) => void): void {
    if (this.done) return;
    this.waiting.push(chunk);
    for (let more = true; more;) {
      switch (this.phase) {
        case "header":
          more = this.readHeader();
          break;
        case "field":
          more = this.readField();
          break;
        case "body":
          more = this.readBody(sink);
          break;
        case "done":
          return;
      }
    }
  }

  /** Returns the state as plain data. */
  save(): Saved {
    return saveState(this);
  }

  /** Restores a saved state into a new object with the same options. */
  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  private readHeader(): boolean {
    const header = this.waiting.tryRead(readWrapperHeader, MAX_WRAPPER_FIELD_BYTES);
    if (header === undefined) return false;
    this.fieldsLeft = header.fields;
    this.positional = header.positional;
    this.nextField();
    return true;
  }

  /** Reads a field, or the header of the body. */
  private readField(): boolean {
    const position = this.positional ? this.position : undefined;
    const read = (reader: Reader): WrapperField => readWrapperField(reader, position);
    const field = this.waiting.tryRead(read, MAX_WRAPPER_FIELD_BYTES);
    if (field === undefined) return false;
    this.fieldsLeft--;
    this.position++;
    if (field.bodyBytes === undefined) this.nextField();
    else {
      if (this.decoder.finished)
        throw new DecodeError("malformed", "two bodies in one compression wrapper");
      this.bodyLeft = field.bodyBytes;
      this.phase = "body";
    }
    return true;
  }

  /** Decompresses the available data. Returns `false` if the rest of the body has yet to arrive. */
  private readBody(sink: (plain: Uint8Array) => void): boolean {
    const part = this.waiting.takeUpTo(this.bodyLeft);
    this.bodyLeft -= part.length;
    // Any data in the body after the LZW end code is ignored.
    if (!this.decoder.finished) this.inflate(part, sink);
    if (this.bodyLeft > 0) return false;
    if (!this.decoder.finished)
      throw new DecodeError("badCompression", "LZW data without an end code");
    this.nextField();
    return true;
  }

  private inflate(part: Uint8Array, sink: (plain: Uint8Array) => void): void {
    this.decoder.feed(part);
    for (;;) {
      // Decoding one byte beyond the limit is enough to detect that the limit is exceeded.
      const capacity = Math.min(SLICE_BYTES, this.maxInflatedBytes + 1 - this.inflated);
      const length = this.decoder.read(this.slice, 0, capacity);
      this.inflated += length;
      if (this.inflated > this.maxInflatedBytes) {
        throw new DecodeError("tooLarge", `more than ${this.maxInflatedBytes} bytes decompressed`);
      }
      if (length > 0) sink(this.slice.slice(0, length));
      if (length < capacity) return;
    }
  }

  private nextField(): void {
    this.phase = this.fieldsLeft > 0 ? "field" : "done";
    // memberlist up to 0.6.0 crashes on an empty payload, so honest nodes never send one.
    if (this.done && this.inflated === 0)
      throw new DecodeError("empty", "empty compressed payload");
  }
}

interface WrapperField {
  /** The length of the body that follows, or `undefined` if this field is not the body. */
  readonly bodyBytes: number | undefined;
}

const NO_BODY: WrapperField = { bodyBytes: undefined };

function readWrapperHeader(reader: Reader): { fields: number; positional: boolean } {
  if (reader.uint8() !== TYPE_BYTE.compress) {
    throw new DecodeError("misplacedType", "expected a compressed stream");
  }
  reader.need(1);
  const positional = isArray(reader.bytes[reader.at] as number);
  const fields = positional
    ? readArrayHeader(reader, MAX_WRAPPER_FIELDS)
    : readMapHeader(reader, MAX_WRAPPER_FIELDS);
  return { fields: Math.max(0, fields), positional };
}

function readWrapperField(reader: Reader, position: number | undefined): WrapperField {
  const name = position === undefined ? readName(reader) : FIELDS[position];
  if (name === BODY_FIELD) {
    const bodyBytes = readRawLength(reader, reader.uint8());
    if (bodyBytes <= MAX_COMPRESSED_STREAM_BYTES) return { bodyBytes: Math.max(0, bodyBytes) };
    throw new DecodeError("tooLarge", `the compressed body is too large: ${bodyBytes} bytes`);
  }
  if (name === ALGORITHM_FIELD) {
    checkAlgorithm(readInt(reader, Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER));
  } else skipValue(reader);
  return NO_BODY;
}

function readName(reader: Reader): string {
  const length = readRawHeader(reader, MAX_WRAPPER_FIELD_BYTES);
  if (length < 0) throw new DecodeError("malformed", "a field without a name");
  reader.at += length;
  return decodeUtf8(reader.bytes, reader.at - length, reader.at);
}
