/**
 * The primitives of the Noise handshake, implemented with `node:crypto`.
 * @module
 */
import crypto from "node:crypto";
import type { KeyObject, webcrypto } from "node:crypto";
import { freeSpent } from "../../core/kernel/index.ts";
import { NONCE_BYTES, TAG_BYTES } from "../../core/codec/index.ts";
import type { NoiseCipher, NoiseKeyPair, NoisePrimitives } from "../../core/codec/index.ts";
import { withAlgorithm } from "./essentials.ts";

export const nodeNoise: NoisePrimitives = {
  keyPair,
  hash: (data) => crypto.createHash("sha256").update(data).digest(),
  hmac: (key, data) => crypto.createHmac("sha256", key).update(data).digest(),
  cipher: (key) => new AesGcm(key),
};

/**
 * Returns the primitives for one node, which checks at start-up that the platform supports them.
 */
export function checkedNoise(): NoisePrimitives {
  let isSupported = false;
  return {
    ...nodeNoise,
    checkSupport() {
      if (!isSupported) runAlgorithms();
      isSupported = true;
    },
  };
}

/**
 * Runs each algorithm once, because OpenSSL can list an algorithm that its active provider refuses.
 */
function runAlgorithms(): void {
  const secret = withAlgorithm("X25519", () => {
    const pair = keyPair();
    const shared = pair.dh(pair.publicKey);
    if (shared === undefined) throw new Error("the key agreement failed");
    return shared;
  });
  const empty = new Uint8Array();
  const key = withAlgorithm("HMAC-SHA256", () => nodeNoise.hmac(secret, empty));
  withAlgorithm("AES-GCM", () =>
    new AesGcm(key).encrypt(0, empty, empty, new Uint8Array(TAG_BYTES), 0),
  );
}

/** The Node.js types have no overload for a key pair in which only one key is encoded. */
type Generate = (
  type: string,
  options: object,
) => { publicKey: webcrypto.JsonWebKey; privateKey: KeyObject };

/**
 * The public key is encoded as JWK, which OpenSSL 3 reads many times faster than DER. It is encoded
 * during generation, because exporting a generated key later can deadlock with the garbage
 * collector.
 */
function keyPair(): NoiseKeyPair {
  const generate = crypto.generateKeyPairSync as unknown as Generate;
  const { publicKey, privateKey } = generate("x25519", { publicKeyEncoding: { format: "jwk" } });
  return keyPairOf(privateKey, Buffer.from(publicKey.x as string, "base64url"));
}

export function keyPairOf(privateKey: KeyObject, publicKey: Uint8Array): NoiseKeyPair {
  return {
    publicKey,
    dh(otherKey) {
      const { createPublicKey, diffieHellman } = crypto;
      const key = { kty: "OKP", crv: "X25519", x: Buffer.from(otherKey).toString("base64url") };
      try {
        return diffieHellman({ privateKey, publicKey: createPublicKey({ key, format: "jwk" }) });
      } catch {
        // The peer's key is a low-order point, for which the result would be zero.
        return undefined;
      }
    },
  };
}

const TWO_32 = 0x1_0000_0000;
/** One buffer can be shared, because OpenSSL copies the nonce on each call. */
const nonce = /* @__PURE__ */ Buffer.alloc(NONCE_BYTES);

function nonceOf(count: number): Buffer {
  nonce.writeUInt32BE(Math.floor(count / TWO_32), 4);
  nonce.writeUInt32BE(count % TWO_32, 8);
  return nonce;
}

class AesGcm implements NoiseCipher {
  readonly #key: KeyObject;

  constructor(key: Uint8Array) {
    this.#key = crypto.createSecretKey(key);
  }

  encrypt(count: number, ad: Uint8Array, plain: Uint8Array, target: Uint8Array, at: number): void {
    const cipher = crypto.createCipheriv("aes-256-gcm", this.#key, nonceOf(count));
    if (ad.length > 0) cipher.setAAD(ad);
    const sealed = cipher.update(plain);
    target.set(sealed, at);
    freeSpent(sealed);
    cipher.final();
    target.set(cipher.getAuthTag(), at + plain.length);
  }

  decrypt(count: number, ad: Uint8Array, message: Uint8Array): Uint8Array | undefined {
    const end = message.length - TAG_BYTES;
    const decipher = crypto.createDecipheriv("aes-256-gcm", this.#key, nonceOf(count));
    if (ad.length > 0) decipher.setAAD(ad);
    decipher.setAuthTag(message.subarray(end));
    const plain = decipher.update(message.subarray(0, end));
    try {
      decipher.final();
    } catch {
      // `final` throws only for a wrong tag.
      return undefined;
    }
    // Subarrays of a plain `Uint8Array` are cheaper to create than those of a `Buffer`.
    return new Uint8Array(plain.buffer, plain.byteOffset, plain.length);
  }
}
