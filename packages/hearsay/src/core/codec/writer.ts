/**
 * A cursor for writing bytes into a buffer that was sized with `sizeOf`. There are no bounds
 * checks: a typed array ignores writes beyond its end, and the caller checks the final position
 * once.
 * @module
 */

/** A scratch buffer for floats. Copying from it costs less than creating a view of the target. */
const FLOAT = /* @__PURE__ */ new DataView(/* @__PURE__ */ new ArrayBuffer(8));

export class Writer {
  bytes: Uint8Array;
  at: number;

  constructor(bytes: Uint8Array, at = 0) {
    this.bytes = bytes;
    this.at = at;
  }

  /** Switches to another buffer, so that the writer can be reused. */
  moveTo(bytes: Uint8Array, at: number): void {
    this.bytes = bytes;
    this.at = at;
  }

  /** Writes an unsigned integer of 8 bits. */
  uint8(value: number): void {
    this.bytes[this.at++] = value;
  }

  /** Writes an unsigned integer of 16 bits, big-endian. */
  uint16(value: number): void {
    const { bytes, at } = this;
    bytes[at] = value >>> 8;
    bytes[at + 1] = value;
    this.at = at + 2;
  }

  /** Writes an unsigned integer of 32 bits, big-endian. */
  uint32(value: number): void {
    const { bytes, at } = this;
    bytes[at] = value >>> 24;
    bytes[at + 1] = value >>> 16;
    bytes[at + 2] = value >>> 8;
    bytes[at + 3] = value;
    this.at = at + 4;
  }

  /** Writes a 64-bit floating-point number, big-endian. */
  float64(value: number): void {
    FLOAT.setFloat64(0, value);
    this.uint32(FLOAT.getUint32(0));
    this.uint32(FLOAT.getUint32(4));
  }

  /** Copies bytes. For up to about 40 bytes, a loop is faster than `set`. */
  raw(source: Uint8Array): void {
    const { length } = source;
    if (length <= 40) {
      const { bytes, at } = this;
      for (let i = 0; i < length; i++) bytes[at + i] = source[i] as number;
    } else this.bytes.set(source, this.at);
    this.at += length;
  }
}
