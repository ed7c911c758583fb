/**
 * Reads msgpack as Go's memberlist does: both the old and the new format, and everything else that
 * its decoder accepts.
 *
 *     a0-bf d9 da db | c4 c5 c6   strings and bytes, interchangeably, in every form
 *     00-7f cc-cf | e0-ff d0-d3   integers, signed or not, in any width
 *     90-9f dc dd                 arrays, also as the encoding of bytes or of a struct
 *     80-8f de df                 maps
 *     c0                          nil: the zero value of the expected type
 *
 * Each length is compared with a limit and with the remaining bytes before memory is allocated.
 * @see docs/wire/memberlist.md
 * @module
 */
import { DecodeError } from "../kernel/index.ts";
import type { DecodeReason } from "../kernel/index.ts";
import type { Reader } from "./reader.ts";

/** First byte of msgpack's nil. */
export const NIL = 0xc0;

/**
 * The maximum number of levels of arrays and maps in an unknown field. No known message nests so
 * deeply.
 */
export const MAX_SKIPPED_DEPTH = 16;

/** Whether the next value is nil. If so, it is consumed. */
export function readNil(reader: Reader): boolean {
  const isNil = reader.at < reader.end && reader.bytes[reader.at] === NIL;
  if (isNil) reader.at++;
  return isNil;
}

/** Reads an integer in `[min, max]`. Nil is read as 0. */
export function readInt(
  reader: Reader,
  min: number,
  max: number,
  beyond: DecodeReason = "outOfRange",
): number {
  const head = reader.uint8();
  const value = head < 0x80 ? head : readLongInt(reader, head);
  if (value < min || value > max) {
    throw new DecodeError(beyond, `integer ${value} is not in ${min}..${max}`);
  }
  return value;
}

/** Reads a boolean. The integers 0 and 1 are accepted too, and nil is read as false. */
export function readBool(reader: Reader): boolean {
  const head = reader.uint8();
  if (head === 0xc3) return true;
  if (head === 0xc2 || head === NIL) return false;
  reader.at--;
  return readInt(reader, 0, 1, "malformed") === 1;
}

/** Reads a floating-point number. Integers and float32 are accepted too, and nil is read as 0. */
export function readFloat64(reader: Reader): number {
  const head = reader.uint8();
  if (head === 0xcb) return reader.float64();
  if (head === 0xca) return reader.float32();
  return head < 0x80 ? head : readLongInt(reader, head);
}

/**
 * Reads the header of a string or byte array, and returns its length, or -1 for nil. It checks that
 * the length is at most `max`, and that the bytes are available.
 */
export function readRawHeader(reader: Reader, max: number): number {
  const head = reader.uint8();
  const length = (head & 0xe0) === 0xa0 ? head & 0x1f : readRawLength(reader, head);
  if (length > max) throw new DecodeError("tooLarge", `${length} bytes, the limit is ${max}`);
  reader.need(length);
  return length;
}

/** Like `readRawHeader`, but without a limit, and the bytes need not have arrived. */
export function readRawLength(reader: Reader, head: number): number {
  if ((head & 0xe0) === 0xa0) return head & 0x1f;
  switch (head) {
    case 0xd9:
    case 0xc4:
      return reader.uint8();
    case 0xda:
    case 0xc5:
      return reader.uint16();
    case 0xdb:
    case 0xc6:
      return reader.uint32();
    case NIL:
      return -1;
    default:
      throw unexpected("text or bytes", head);
  }
}

/** Whether `head` is the first byte of an array. */
export function isArray(head: number): boolean {
  return (head & 0xf0) === 0x90 || head === 0xdc || head === 0xdd;
}

/**
 * Reads an array header, and returns the number of elements, or -1 for nil. The input must have at
 * least one byte left for each element.
 */
export function readArrayHeader(reader: Reader, max: number): number {
  const head = reader.uint8();
  let count: number;
  if ((head & 0xf0) === 0x90) count = head & 0x0f;
  else if (head === 0xdc) count = reader.uint16();
  else if (head === 0xdd) count = reader.uint32();
  else if (head === NIL) return -1;
  else throw unexpected("an array", head);
  if (count > max) throw new DecodeError("tooMany", `${count} elements, the limit is ${max}`);
  reader.need(count);
  return count;
}

/**
 * Reads a map header, and returns the number of entries, or -1 for nil. The input must have at
 * least two bytes left for each entry.
 */
export function readMapHeader(reader: Reader, max: number): number {
  const head = reader.uint8();
  let count: number;
  if ((head & 0xf0) === 0x80) count = head & 0x0f;
  else if (head === 0xde) count = reader.uint16();
  else if (head === 0xdf) count = reader.uint32();
  else if (head === NIL) return -1;
  else throw unexpected("a map", head);
  if (count > max) throw new DecodeError("tooMany", `${count} entries, the limit is ${max}`);
  reader.need(2 * count);
  return count;
}

/** Skips one value of any type. It does not recurse, so deep nesting cannot overflow the stack. */
export function skipValue(reader: Reader): void {
  // The number of values that remain to be skipped at each nesting level.
  const open: number[] = [1];
  while (open.length > 0) {
    const level = open.length - 1;
    const left = open[level] as number;
    if (left === 0) {
      open.pop();
      continue;
    }
    open[level] = left - 1;
    const inside = skipHead(reader);
    if (inside === 0) continue;
    if (open.length > MAX_SKIPPED_DEPTH) {
      throw new DecodeError("tooDeep", `more than ${MAX_SKIPPED_DEPTH} levels in an unknown field`);
    }
    open.push(inside);
  }
}

/** Skips a scalar or the header of a container. Returns the number of values inside. */
function skipHead(reader: Reader): number {
  const head = reader.uint8();
  if (head < 0x80 || head >= 0xe0) return 0;
  if (head < 0xa0 || (head >= 0xdc && head <= 0xdf)) {
    reader.at--;
    return isArray(head) ? readArrayHeader(reader, Infinity) : 2 * readMapHeader(reader, Infinity);
  }
  if (head >= 0xc7 && head <= 0xc9) reader.skip(extLength(reader, head));
  else if (head >= 0xca && head <= 0xd8) reader.skip(SCALAR_BYTES[head - 0xca] as number);
  else if (head === 0xc1) throw unexpected("a value", head);
  else if (head !== NIL && head !== 0xc2 && head !== 0xc3) reader.skip(readRawLength(reader, head));
  return 0;
}

/**
 * The number of bytes that follow each of the first bytes 0xca to 0xd8 (floats, integers, and
 * extensions of fixed size).
 */
const SCALAR_BYTES: readonly number[] = [4, 8, 1, 2, 4, 8, 1, 2, 4, 8, 2, 3, 5, 9, 17];

/** Reads the length of an extension, and adds one for its type byte. */
function extLength(reader: Reader, head: number): number {
  if (head === 0xc7) return reader.uint8() + 1;
  return (head === 0xc8 ? reader.uint16() : reader.uint32()) + 1;
}

/** Reads an integer in any form other than a positive fixint. */
function readLongInt(reader: Reader, head: number): number {
  switch (head) {
    case 0xcd:
      return reader.uint16();
    case 0xce:
      return reader.uint32();
    case 0xcc:
      return reader.uint8();
    case 0xd1:
      return (reader.uint16() << 16) >> 16;
    case 0xd2:
      return reader.uint32() | 0;
    case 0xd0:
      return (reader.uint8() << 24) >> 24;
    case 0xcf:
      return safe(reader.uint32(), reader.uint32());
    case 0xd3:
      return safe(reader.uint32() | 0, reader.uint32());
    case NIL:
      return 0;
    default:
      if (head >= 0xe0) return head - 0x100;
      throw unexpected("an integer", head);
  }
}

function safe(high: number, low: number): number {
  const value = high * 0x100000000 + low;
  if (Number.isSafeInteger(value)) return value;
  throw new DecodeError("outOfRange", "an integer of more than 53 bits");
}

function unexpected(expected: string, head: number): DecodeError {
  return new DecodeError(
    "malformed",
    `expected ${expected}, got a value that starts with 0x${head.toString(16)}`,
  );
}
