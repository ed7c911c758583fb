/**
 * The interfaces that encryption needs from the host: a cipher, and a source of nonces.
 *
 *     ┌────────────┬───────────────────────┬──────────┐
 *     │ nonce (12) │ plaintext, ciphertext │ tag (16) │      one stretch of a buffer
 *     └────────────┴───────────────────────┴──────────┘
 *                  ▲ start                 ▲ end
 *
 * @module
 */

/** Length of an AES-GCM nonce: memberlist's `nonceSize`. */
export const NONCE_BYTES = 12;

/** Length of an AES-GCM tag: memberlist's `tagSize`. */
export const TAG_BYTES = 16;

/** AES-GCM, by the length of the key: 16, 24 or 32 bytes for AES-128, -192 or -256. */
export interface Aead {
  /** A key ready for use. The bytes are copied. */
  importKey(bytes: Uint8Array): AeadKey;
}

/** An imported key. Its methods are synchronous. */
export interface AeadKey {
  /** Identifies a key without revealing it: the first 16 hex digits of its SHA-256. */
  readonly fingerprint: string;
  /**
   * Encrypts `buffer[start, end)` in place. The nonce is in the 12 bytes before, and the tag goes
   * into the 16 bytes after. `aad` is authenticated, but not sent.
   */
  seal(buffer: Uint8Array, start: number, end: number, aad: Uint8Array): void;
  /** The plaintext of `bytes[start, end)`, its nonce before and its tag behind it; `undefined` if forged. */
  open(bytes: Uint8Array, start: number, end: number, aad: Uint8Array): Uint8Array | undefined;
}

/** Twelve bytes at a time. A nonce must never be used twice with one key, by any node. */
export interface NonceSource {
  /** Writes a fresh nonce into `target[at, at + 12)`. */
  write(target: Uint8Array, at: number): void;
}
