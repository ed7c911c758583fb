/**
 * AES-GCM and nonces, implemented with `node:crypto`.
 * @module
 */
import crypto from "node:crypto";
import type { CipherGCMTypes, KeyObject } from "node:crypto";
import { NONCE_BYTES, TAG_BYTES } from "../../core/codec/index.ts";
import type { Aead, AeadKey, NonceSource } from "../../core/codec/index.ts";
import { HearsayError } from "../../core/kernel/index.ts";

/** 64 bits of the hash are enough to distinguish the keys of a keyring. */
const FINGERPRINT_DIGITS = 16;

export const nodeAead: Aead = { importKey: (bytes) => new AesGcmKey(bytes) };

class AesGcmKey implements AeadKey {
  readonly fingerprint: string;
  readonly #algorithm: CipherGCMTypes;
  readonly #key: KeyObject;

  constructor(bytes: Uint8Array) {
    const { createHash, createSecretKey } = crypto;
    this.fingerprint = createHash("sha256")
      .update(bytes)
      .digest("hex")
      .slice(0, FINGERPRINT_DIGITS);
    this.#algorithm = `aes-${(8 * bytes.length) as 128 | 192 | 256}-gcm`;
    this.#key = createSecretKey(bytes);
    // A runtime without AES-256-GCM cannot encrypt at all, which the node's start reports.
    if (this.#algorithm === "aes-256-gcm") return;
    try {
      // Deno has no AES-192-GCM, so every message would fail.
      crypto.createCipheriv(this.#algorithm, this.#key, new Uint8Array(NONCE_BYTES));
    } catch (cause) {
      const message = `a key of ${bytes.length} bytes needs ${this.#algorithm}, which this runtime lacks. Use a key of 32 bytes on all nodes`;
      throw new HearsayError("ERR_KEY", message, { cause, received: `${bytes.length} bytes` });
    }
  }

  seal(buffer: Uint8Array, start: number, end: number, aad: Uint8Array): void {
    const nonce = buffer.subarray(start - NONCE_BYTES, start);
    const cipher = crypto.createCipheriv(this.#algorithm, this.#key, nonce);
    if (aad.length > 0) cipher.setAAD(aad);
    // Node.js cannot encrypt in place. With GCM, `update` returns all of the ciphertext, and
    // `final` returns nothing.
    buffer.set(cipher.update(buffer.subarray(start, end)), start);
    cipher.final();
    buffer.set(cipher.getAuthTag(), end);
  }

  open(bytes: Uint8Array, start: number, end: number, aad: Uint8Array): Uint8Array | undefined {
    const nonce = bytes.subarray(start - NONCE_BYTES, start);
    const decipher = crypto.createDecipheriv(this.#algorithm, this.#key, nonce);
    if (aad.length > 0) decipher.setAAD(aad);
    decipher.setAuthTag(bytes.subarray(end, end + TAG_BYTES));
    const plain = decipher.update(bytes.subarray(start, end));
    try {
      decipher.final();
    } catch {
      // `final` throws only for a wrong tag.
      return undefined;
    }
    return plain;
  }
}

/**
 * Nonces that count up from a random 96-bit start. Two processes repeat a nonce only if their
 * ranges overlap.
 * @see docs/internals/encryption.md
 */
export class CountingNonces implements NonceSource {
  /**
   * The start is chosen on first use, so that a start-up snapshot of the process does not contain
   * it.
   */
  #next: Uint8Array | undefined;

  write(target: Uint8Array, at: number): void {
    const next = (this.#next ??= crypto.randomFillSync(new Uint8Array(NONCE_BYTES)));
    target.set(next, at);
    for (let i = NONCE_BYTES - 1; i >= 0; i--) {
      next[i] = (next[i] as number) + 1;
      if (next[i] !== 0) return;
    }
  }
}
