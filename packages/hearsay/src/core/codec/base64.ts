/**
 * Standard base64 with padding (RFC 4648 §4), the format in which Serf writes keys. Decoding is
 * strict, so each value has exactly one valid encoding.
 * @module
 */
import { Slab } from "../kernel/index.ts";
import { decodeUtf8, encodeUtf8 } from "./utf8.ts";

const ALPHABET = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
/** Lookup tables are used for speed, because map updates carry whole values in base64. */
const CODES = /* @__PURE__ */ encodeUtf8(`${ALPHABET}=`);
const DIGITS = /* @__PURE__ */ Uint8Array.from({ length: 128 }, (_, code) => CODES.indexOf(code));
const TEXTS = /* @__PURE__ */ new Slab();

export function encodeBase64(bytes: Uint8Array): string {
  const { length } = bytes;
  const codes = TEXTS.room(4 * Math.ceil(length / 3));
  for (let at = 0, to = 0; at < length;) {
    // Bytes beyond the end are `undefined`, which the bitwise operators treat as 0.
    const bits = (bytes[at++]! << 16) | (bytes[at++]! << 8) | bytes[at++]!;
    codes[to++] = CODES[bits >>> 18]!;
    codes[to++] = CODES[(bits >>> 12) & 63]!;
    codes[to++] = CODES[(bits >>> 6) & 63]!;
    codes[to++] = CODES[bits & 63]!;
  }
  return decodeUtf8(codes.fill(CODES[64]!, Math.ceil((4 * length) / 3)));
}

/** Returns the decoded bytes, or `undefined` if `text` is not canonical base64. */
export function decodeBase64(text: string): Uint8Array | undefined {
  return decodeBase64In(undefined, text);
}

/**
 * Like `decodeBase64`, but allocates the result in a slab. Use it for bytes that are not retained.
 */
export function decodeBase64In(slab: Slab | undefined, text: string): Uint8Array | undefined {
  // Unused trailing bits must be zero, because otherwise two different strings would decode to the
  // same key.
  if (text.length % 4 !== 0 || !/^[A-Za-z\d+/]*(?:[AQgw]==|[AEIMQUYcgkosw048]=)?$/.test(text))
    return undefined;
  const size = (text.length / 4) * 3 - (text.endsWith("==") ? 2 : +text.endsWith("="));
  const bytes = slab?.room(size) ?? new Uint8Array(size);
  for (let at = 0, to = 0; at < text.length;) {
    const high = (DIGITS[text.charCodeAt(at++)]! << 6) | DIGITS[text.charCodeAt(at++)]!;
    const low = (DIGITS[text.charCodeAt(at++)]! << 6) | (DIGITS[text.charCodeAt(at++)]! & 63);
    // The bytes that padding produces fall beyond the end of the array, which ignores such writes.
    bytes[to++] = high >>> 4;
    bytes[to++] = (high << 4) | (low >>> 8);
    bytes[to++] = low;
  }
  return bytes;
}
