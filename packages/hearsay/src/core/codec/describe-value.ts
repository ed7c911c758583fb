/**
 * Wire values as JSON, for people who inspect packets.
 *
 *     7f 00 00 01   in a field for addresses   { "$hex": "7f000001", "ip": "127.0.0.1" }
 *     68 69         in a field for bytes       { "$hex": "6869", "utf8": "hi" }
 *     a2 68 69      in an unknown field        "hi"
 *
 * @module
 */
import { DecodeError } from "../kernel/index.ts";
import {
  isArray,
  MAX_SKIPPED_DEPTH,
  NIL,
  readArrayHeader,
  readFloat64,
  readMapHeader,
  readRawLength,
} from "./msgpack-read.ts";
import type { Reader } from "./reader.ts";
import { decodeUtf8 } from "./utf8.ts";

/** A value that `JSON.stringify` accepts unchanged. */
export type DescribedValue =
  | null
  | boolean
  | number
  | string
  | readonly DescribedValue[]
  | Description;

/** A description of a layer, a message, or a structured value. */
export interface Description {
  readonly [name: string]: DescribedValue;
}

/** Describes bytes as hex, and also as a string if they are all printable ASCII. */
export function describeBytes(bytes: Uint8Array): Description {
  const $hex = bytes.toHex();
  const isPrintable = bytes.length > 0 && bytes.every((byte) => byte >= 0x20 && byte < 0x7f);
  return isPrintable ? { $hex, utf8: decodeUtf8(bytes) } : { $hex };
}

/** Describes the bytes of an IP address. IPv6 addresses are written without `::` compression. */
export function describeAddress(bytes: Uint8Array): Description {
  const $hex = bytes.toHex();
  if (bytes.length === 4) return { $hex, ip: bytes.join(".") };
  if (bytes.length !== 16) return { $hex };
  const groups = Array.from({ length: 8 }, (_, i) => {
    return (((bytes[2 * i] as number) << 8) | (bytes[2 * i + 1] as number)).toString(16);
  });
  return { $hex, ip: groups.join(":") };
}

/** Decodes a string, or describes its bytes if they are not valid UTF-8. */
export function describeText(bytes: Uint8Array): string | Description {
  try {
    return decodeUtf8(bytes);
  } catch (error) {
    if (error instanceof DecodeError) return { $hex: bytes.toHex() };
    throw error;
  }
}

/** Decodes a field name. Invalid UTF-8 becomes `$hex:…`. */
export function describeName(bytes: Uint8Array): string {
  const text = describeText(bytes);
  return typeof text === "string" ? text : `$hex:${String(text["$hex"])}`;
}

/**
 * Describes a value of any type. This is used for unknown fields.
 * @throws DecodeError
 */
export function describeUnknown(reader: Reader, depth = 0): DescribedValue {
  if (depth > MAX_SKIPPED_DEPTH) {
    throw new DecodeError("tooDeep", `more than ${MAX_SKIPPED_DEPTH} levels in an unknown field`);
  }
  reader.need(1);
  const head = reader.bytes[reader.at] as number;
  if (isArray(head)) {
    const values: DescribedValue[] = [];
    for (let left = readArrayHeader(reader, Infinity); left > 0; left--) {
      values.push(describeUnknown(reader, depth + 1));
    }
    return values;
  }
  if ((head & 0xf0) === 0x80 || head === 0xde || head === 0xdf) return describeMap(reader, depth);
  return describeScalar(reader, head);
}

function describeMap(reader: Reader, depth: number): Description {
  const entries: [string, DescribedValue][] = [];
  for (let left = readMapHeader(reader, Infinity); left > 0; left--) {
    const key = describeUnknown(reader, depth + 1);
    const name = typeof key === "string" ? key : JSON.stringify(key);
    entries.push([name, describeUnknown(reader, depth + 1)]);
  }
  // Use `fromEntries` instead of assignment, so that a field named `__proto__` becomes an ordinary
  // property.
  return Object.fromEntries(entries);
}

function describeScalar(reader: Reader, head: number): DescribedValue {
  if (head < 0x80 || head === 0xca || head === 0xcb) return finite(readFloat64(reader));
  reader.at++;
  if (head >= 0xe0) return head - 0x100;
  switch (head) {
    case NIL:
      return null;
    case 0xc2:
    case 0xc3:
      return head === 0xc3;
    case 0xc4:
    case 0xc5:
    case 0xc6:
      return describeBytes(reader.view(readRawLength(reader, head)));
    case 0xcf:
      return wide(reader.uint32(), reader.uint32());
    case 0xd3:
      return wide(reader.uint32() | 0, reader.uint32());
    case 0xc7:
      return describeExtension(reader, reader.uint8());
    case 0xc8:
      return describeExtension(reader, reader.uint16());
    case 0xc9:
      return describeExtension(reader, reader.uint32());
    default:
      if (head >= 0xd4 && head <= 0xd8) return describeExtension(reader, 1 << (head - 0xd4));
      if (head >= 0xcc && head <= 0xd2) {
        reader.at--;
        return readFloat64(reader);
      }
      return describeText(reader.view(readRawLength(reader, head)));
  }
}

function describeExtension(reader: Reader, length: number): Description {
  const type = (reader.uint8() << 24) >> 24;
  return { $ext: type, $hex: reader.view(length).toHex() };
}

/** JSON cannot represent `NaN` and the infinities, so they become strings. */
function finite(value: number): number | string {
  return Number.isFinite(value) ? value : String(value);
}

/** Returns a 64-bit integer as a number, or as a decimal string if a number would not be exact. */
function wide(high: number, low: number): number | string {
  const value = high * 0x1_0000_0000 + low;
  return Number.isSafeInteger(value) ? value : String(BigInt(high) * 0x1_0000_0000n + BigInt(low));
}
