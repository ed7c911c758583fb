/**
 * The interfaces that encryption needs from the host: a cipher, and a source of nonces.
 *
 *     ┌────────────┬───────────────────────┬──────────┐
 *     │ nonce (12) │ plaintext, ciphertext │ tag (16) │      contiguous in one buffer
 *     └────────────┴───────────────────────┴──────────┘
 *                  ▲ start                 ▲ end
 *
 * @module
 */

/** Length of an AES-GCM nonce: memberlist's `nonceSize`. */
export const NONCE_BYTES = 12;

/** Length of an AES-GCM tag: memberlist's `tagSize`. */
export const TAG_BYTES = 16;

/** AES-GCM. The length of the key (16, 24 or 32 bytes) selects AES-128, AES-192 or AES-256. */
export interface Aead {
  /** Imports a key. The bytes are copied. */
  importKey(bytes: Uint8Array): AeadKey;
}

/** An imported key. Its methods are synchronous. */
export interface AeadKey {
  /** Identifies a key without revealing it: the first 16 hex digits of its SHA-256. */
  readonly fingerprint: string;
  /**
   * Encrypts `buffer[start, end)` in place. The nonce is read from the 12 bytes before `start`, and
   * the tag is written to the 16 bytes after `end`. `aad` is authenticated, but not sent.
   */
  seal(buffer: Uint8Array, start: number, end: number, aad: Uint8Array): void;
  /**
   * Decrypts `bytes[start, end)`, which is preceded by its nonce and followed by its tag. Returns
   * `undefined` if authentication fails.
   */
  open(bytes: Uint8Array, start: number, end: number, aad: Uint8Array): Uint8Array | undefined;
}

/** A source of 12-byte nonces. No node may ever use a nonce twice with the same key. */
export interface NonceSource {
  /** Writes a fresh nonce into `target[at, at + 12)`. */
  write(target: Uint8Array, at: number): void;
}
