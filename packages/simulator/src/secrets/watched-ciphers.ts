/**
 * Ciphers that report the key and the nonce of everything that they encrypt.
 * @module
 */
import { encodeBase64, NONCE_BYTES } from "../../../hearsay/src/core/codec/index.ts";
import type { Aead, NoisePrimitives } from "../../../hearsay/src/core/codec/index.ts";

/**
 * Called for each encryption. `key` is the whole key in base64, because the 64-bit fingerprints of
 * virtual keys could collide.
 */
export type OnEncrypted = (key: string, nonce: Uint8Array) => void;

/**
 * Wraps the cipher that encrypts with a cluster key: datagrams, offers, and streams in the old
 * format.
 */
export function watchedAead(aead: Aead, onEncrypted: OnEncrypted): Aead {
  return {
    importKey(bytes) {
      const [key, name] = [aead.importKey(bytes), encodeBase64(bytes)];
      return {
        fingerprint: key.fingerprint,
        open: (message, start, end, aad) => key.open(message, start, end, aad),
        seal(buffer, start, end, aad) {
          onEncrypted(name, buffer.subarray(start - NONCE_BYTES, start));
          key.seal(buffer, start, end, aad);
        },
      };
    },
  };
}

/** Wraps the Noise ciphers, which encrypt handshake messages and transport messages. */
export function watchedNoise(noise: NoisePrimitives, onEncrypted: OnEncrypted): NoisePrimitives {
  return {
    ...noise,
    cipher(bytes) {
      const [cipher, name] = [noise.cipher(bytes), encodeBase64(bytes)];
      return {
        decrypt: (count, ad, message) => cipher.decrypt(count, ad, message),
        encrypt(count, ad, plain, target, at) {
          const nonce = new Uint8Array(NONCE_BYTES);
          new DataView(nonce.buffer).setBigUint64(4, BigInt(count));
          onEncrypted(name, nonce);
          cipher.encrypt(count, ad, plain, target, at);
        },
      };
    },
  };
}
