/**
 * Standard base64 with padding (RFC 4648 §4), the format in which Serf writes keys. Decoding is
 * strict, so each value has exactly one valid encoding.
 * @module
 */
import type { Slab } from "../kernel/index.ts";

/** Unused trailing bits must be zero, or two different strings would decode to the same key. */
const STRICT = { lastChunkHandling: "strict" } as const;

export function encodeBase64(bytes: Uint8Array): string {
  return bytes.toBase64();
}

/** Returns the decoded bytes, or `undefined` if `text` is not canonical base64. */
export function decodeBase64(text: string): Uint8Array | undefined {
  return decodeBase64In(undefined, text);
}

/**
 * Like `decodeBase64`, but allocates the result in a slab. Use it for bytes that are not retained.
 */
export function decodeBase64In(slab: Slab | undefined, text: string): Uint8Array | undefined {
  if (text.length % 4 !== 0) return undefined;
  const size = (text.length / 4) * 3 - (text.endsWith("==") ? 2 : +text.endsWith("="));
  const bytes = slab?.room(size) ?? new Uint8Array(size);
  try {
    const { read, written } = bytes.setFromBase64(text, STRICT);
    // The decoder skips white space, and then writes fewer bytes.
    return read === text.length && written === size ? bytes : undefined;
  } catch {
    return undefined;
  }
}
