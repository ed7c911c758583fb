/**
 * Standard base64 with padding, as Serf writes keys (RFC 4648 §4). Strict: one text for each value.
 * @module
 */
import { Slab } from "../kernel/index.ts";
import { decodeUtf8, encodeUtf8 } from "./utf8.ts";

const ALPHABET = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
/** Tables, because updates of maps carry whole values in base64. */
const CODES = /* @__PURE__ */ encodeUtf8(`${ALPHABET}=`);
const DIGITS = /* @__PURE__ */ Uint8Array.from({ length: 128 }, (_, code) => CODES.indexOf(code));
const TEXTS = /* @__PURE__ */ new Slab();

export function encodeBase64(bytes: Uint8Array): string {
  const { length } = bytes;
  const codes = TEXTS.room(4 * Math.ceil(length / 3));
  for (let at = 0, to = 0; at < length;) {
    // Bytes beyond the end are undefined, which the bit operators take for 0.
    const bits = (bytes[at++]! << 16) | (bytes[at++]! << 8) | bytes[at++]!;
    codes[to++] = CODES[bits >>> 18]!;
    codes[to++] = CODES[(bits >>> 12) & 63]!;
    codes[to++] = CODES[(bits >>> 6) & 63]!;
    codes[to++] = CODES[bits & 63]!;
  }
  return decodeUtf8(codes.fill(CODES[64]!, Math.ceil((4 * length) / 3)));
}

/** The bytes, or `undefined` if `text` is not canonical base64. */
export function decodeBase64(text: string): Uint8Array | undefined {
  return decodeBase64In(undefined, text);
}

/** The same in a slab, for bytes that are not kept. @internal */
export function decodeBase64In(slab: Slab | undefined, text: string): Uint8Array | undefined {
  // Bits that no byte needs must be zero, or two texts would be one key.
  if (text.length % 4 !== 0 || !/^[A-Za-z\d+/]*(?:[AQgw]==|[AEIMQUYcgkosw048]=)?$/.test(text))
    return undefined;
  const size = (text.length / 4) * 3 - (text.endsWith("==") ? 2 : +text.endsWith("="));
  const bytes = slab?.room(size) ?? new Uint8Array(size);
  for (let at = 0, to = 0; at < text.length;) {
    const high = (DIGITS[text.charCodeAt(at++)]! << 6) | DIGITS[text.charCodeAt(at++)]!;
    const low = (DIGITS[text.charCodeAt(at++)]! << 6) | (DIGITS[text.charCodeAt(at++)]! & 63);
    // The array drops what the padding would put beyond its end.
    bytes[to++] = high >>> 4;
    bytes[to++] = (high << 4) | (low >>> 8);
    bytes[to++] = low;
  }
  return bytes;
}
