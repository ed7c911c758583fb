/**
 * The simulator's primitives for the Noise handshake. The real handshake code runs on them with the
 * same results in every JavaScript engine, but they provide no security.
 * @module
 */
import { NOISE_KEY_BYTES, NONCE_BYTES, TAG_BYTES } from "../../../hearsay/src/core/codec/index.ts";
import type {
  NoiseCipher,
  NoisePrimitives,
  NonceSource,
} from "../../../hearsay/src/core/codec/index.ts";
import { virtualAead, virtualHash } from "./virtual-aead.ts";

const TWO_32 = 0x1_0000_0000;

/** @param nonces makes each key pair unique */
export function virtualNoise(nonces: NonceSource): NoisePrimitives {
  return {
    keyPair() {
      const seed = new Uint8Array(NONCE_BYTES);
      nonces.write(seed, 0);
      const publicKey = virtualHash(seed);
      // Addition is commutative, so both sides derive the same secret, as with Diffie-Hellman.
      return { publicKey, dh: (other) => publicKey.map((byte, i) => byte + (other[i] as number)) };
    },
    hash: virtualHash,
    hmac(key, data) {
      const both = new Uint8Array(NOISE_KEY_BYTES + data.length);
      both.set(key);
      both.set(data, NOISE_KEY_BYTES);
      return virtualHash(both);
    },
    cipher,
  };
}

function cipher(bytes: Uint8Array): NoiseCipher {
  const key = virtualAead.importKey(bytes);
  return {
    encrypt(count, ad, plain, target, at) {
      const buffer = withNonce(count, plain, TAG_BYTES);
      key.seal(buffer, NONCE_BYTES, NONCE_BYTES + plain.length, ad);
      target.set(buffer.subarray(NONCE_BYTES), at);
    },
    decrypt(count, ad, message) {
      const buffer = withNonce(count, message, 0);
      return key.open(buffer, NONCE_BYTES, buffer.length - TAG_BYTES, ad);
    },
  };
}

function withNonce(count: number, bytes: Uint8Array, extraBytes: number): Uint8Array {
  const buffer = new Uint8Array(NONCE_BYTES + bytes.length + extraBytes);
  const view = new DataView(buffer.buffer);
  view.setUint32(4, Math.floor(count / TWO_32));
  view.setUint32(8, count % TWO_32);
  buffer.set(bytes, NONCE_BYTES);
  return buffer;
}
