/**
 * The text forms of a key: base64, and a fingerprint for places where the key itself must not be
 * shown.
 * @module
 */
import { createHash } from "node:crypto";
import { parseKey } from "hearsay/internal";
import { HearsayError } from "hearsay";

/** The description of a valid key. Error messages show this description, and never the key. */
export const KEY_RULE = "base64 of 16, 24 or 32 bytes, such as `hearsay keygen` prints";

/** The length of a fingerprint, which is the same as in the library. */
const FINGERPRINT_DIGITS = 16;

export function isKey(text: string): boolean {
  try {
    parseKey(text);
    return true;
  } catch (error) {
    if (error instanceof HearsayError) return false;
    throw error;
  }
}

/**
 * Returns a key's fingerprint as the library computes it: the first 16 hex digits of the SHA-256 of
 * the key's bytes.
 */
export function fingerprintOf(key: string): string {
  return createHash("sha256").update(parseKey(key)).digest("hex").slice(0, FINGERPRINT_DIGITS);
}

/**
 * Whether a string has the form of a fingerprint. A key cannot be mistaken for a fingerprint,
 * because the base64 of every key is longer.
 */
export function isFingerprint(text: string): boolean {
  return /^[0-9a-f]{16}$/u.test(text);
}
