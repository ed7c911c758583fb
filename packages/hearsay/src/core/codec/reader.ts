/**
 * A cursor over untrusted bytes.
 *
 *     ┌──────────┬──────────────────┬─────────┐
 *     │ read     │ to read          │ ignored │
 *     └──────────┴──────────────────┴─────────┘
 *     start      at                 end
 *
 * It returns numbers and views, never copies. Reading past the end throws a `DecodeError`
 * `truncated` before memory is allocated.
 * @module
 */
import { DecodeError } from "../kernel/index.ts";

/**
 * A scratch buffer for floats. Copying a number into it costs less than creating a `DataView` of
 * the input.
 */
const FLOAT = /* @__PURE__ */ new DataView(/* @__PURE__ */ new ArrayBuffer(8));

export class Reader {
  bytes: Uint8Array;
  end: number;
  at: number;
  /** After a `truncated` error, the end offset that the failed read needed. */
  wantedEnd = 0;

  constructor(bytes: Uint8Array, start = 0, end: number = bytes.length) {
    this.bytes = bytes;
    this.at = start;
    this.end = end;
  }

  /** Switches to other bytes, so that the reader can be reused. */
  moveTo(bytes: Uint8Array, start: number, end: number): void {
    this.bytes = bytes;
    this.at = start;
    this.end = end;
    this.wantedEnd = 0;
  }

  /** The number of bytes that are left to read. */
  get left(): number {
    return this.end - this.at;
  }

  /** Throws `truncated` unless `count` more bytes are available. */
  need(count: number): void {
    if (this.at + count > this.end) this.#truncated(count);
  }

  /** Reads an unsigned integer of 8 bits. */
  uint8(): number {
    if (this.at >= this.end) this.#truncated(1);
    return this.bytes[this.at++] as number;
  }

  /** Reads an unsigned integer of 16 bits, big-endian. */
  uint16(): number {
    this.need(2);
    const { bytes, at } = this;
    this.at = at + 2;
    return ((bytes[at] as number) << 8) | (bytes[at + 1] as number);
  }

  /** Reads an unsigned integer of 32 bits, big-endian. */
  uint32(): number {
    this.need(4);
    const { bytes, at } = this;
    this.at = at + 4;
    const high = ((bytes[at] as number) << 24) | ((bytes[at + 1] as number) << 16);
    return (high | ((bytes[at + 2] as number) << 8) | (bytes[at + 3] as number)) >>> 0;
  }

  /** Reads a 32-bit floating-point number, big-endian. */
  float32(): number {
    return this.#number(4).getFloat32(0);
  }

  /** Reads a 64-bit floating-point number, big-endian. */
  float64(): number {
    return this.#number(8).getFloat64(0);
  }

  /** The next `count` bytes as a view, valid as long as the input is. */
  view(count: number): Uint8Array {
    this.need(count);
    const start = this.at;
    this.at = start + count;
    return this.bytes.subarray(start, this.at);
  }

  /** Skips `count` bytes. */
  skip(count: number): void {
    this.need(count);
    this.at += count;
  }

  #number(count: number): DataView {
    this.need(count);
    for (let i = 0; i < count; i++) FLOAT.setUint8(i, this.bytes[this.at++] as number);
    return FLOAT;
  }

  #truncated(count: number): never {
    this.wantedEnd = this.at + count;
    throw new DecodeError("truncated", `${count} bytes expected, ${this.left} left`);
  }
}
