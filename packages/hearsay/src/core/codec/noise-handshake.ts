/**
 * The handshake `Noise_NNpsk0_25519_AESGCM_SHA256`.
 *
 *     -> psk, e
 *     <- e, ee
 *
 * The names are those of the specification, so that the two can be read side by side.
 * @see The Noise Protocol Framework, revision 34, sections 5 and 9
 * @module
 */
import { DecodeError } from "../kernel/index.ts";
import { TAG_BYTES } from "./aead.ts";
import { joined, NO_BYTES } from "./field.ts";
import { NOISE_KEY_BYTES } from "./noise-primitives.ts";
import type { NoiseCipher, NoiseKeyPair, NoisePrimitives } from "./noise-primitives.ts";
import { encodeUtf8 } from "./utf8.ts";

/** The name is exactly as long as a hash, so it is used without being hashed. */
const PROTOCOL_NAME = "Noise_NNpsk0_25519_AESGCM_SHA256";

/** The size of each of the two handshake messages, excluding any payload. */
export const HANDSHAKE_MESSAGE_BYTES: number = NOISE_KEY_BYTES + TAG_BYTES;

/** The keys of a connection, one for each direction. */
export interface NoiseCiphers {
  readonly sending: NoiseCipher;
  readonly receiving: NoiseCipher;
}

/**
 * The initiator calls `write`, `read` and `split`, in that order. The responder calls `read`,
 * `write` and `split`.
 */
export class NoiseHandshake {
  readonly #primitives: NoisePrimitives;
  #ck: Uint8Array;
  #h: Uint8Array;
  #k: Uint8Array = NO_BYTES;
  #e: NoiseKeyPair | undefined;
  #re: Uint8Array | undefined;
  #isInitiator = false;

  constructor(primitives: NoisePrimitives, prologue: Uint8Array, psk: Uint8Array) {
    this.#primitives = primitives;
    this.#ck = this.#h = encodeUtf8(PROTOCOL_NAME);
    this.#mixHash(prologue);
    // This is MixKeyAndHash. Its third output is not computed, because the token `e` would replace
    // it before any use.
    const [ck, hash] = hkdf(primitives, this.#ck, psk);
    this.#ck = ck;
    this.#mixHash(hash);
  }

  /** @throws DecodeError if the initiator's public key is invalid */
  write(payload: Uint8Array = NO_BYTES): Uint8Array {
    this.#isInitiator = this.#re === undefined;
    this.#e = this.#primitives.keyPair();
    this.#mixEphemeral(this.#e.publicKey);
    const message = new Uint8Array(HANDSHAKE_MESSAGE_BYTES + payload.length);
    message.set(this.#e.publicKey);
    this.#primitives.cipher(this.#k).encrypt(0, this.#h, payload, message, NOISE_KEY_BYTES);
    this.#mixHash(message.subarray(NOISE_KEY_BYTES));
    return message;
  }

  /**
   * Returns the payload. After an error, the handshake must not be used again.
   * @throws DecodeError
   */
  read(message: Uint8Array): Uint8Array {
    if (message.length < HANDSHAKE_MESSAGE_BYTES) {
      throw new DecodeError("truncated", `a handshake message of only ${message.length} bytes`);
    }
    this.#re = message.subarray(0, NOISE_KEY_BYTES);
    this.#mixEphemeral(this.#re);
    const ciphertext = message.subarray(NOISE_KEY_BYTES);
    const payload = this.#primitives.cipher(this.#k).decrypt(0, this.#h, ciphertext);
    if (payload === undefined) throw new DecodeError("undecryptable", "a forged handshake message");
    this.#mixHash(ciphertext);
    return payload;
  }

  split(): NoiseCiphers {
    const primitives = this.#primitives;
    const [first, second] = hkdf(primitives, this.#ck, NO_BYTES);
    const [sending, receiving] = this.#isInitiator ? [first, second] : [second, first];
    return { sending: primitives.cipher(sending), receiving: primitives.cipher(receiving) };
  }

  /** Processes the token `e`, and in the second message also the token `ee`. */
  #mixEphemeral(publicKey: Uint8Array): void {
    this.#mixHash(publicKey);
    this.#mixKey(publicKey);
    if (this.#e === undefined || this.#re === undefined) return;
    const shared = this.#e.dh(this.#re);
    if (shared === undefined) throw new DecodeError("malformed", "an invalid public key");
    this.#mixKey(shared);
  }

  #mixHash(data: Uint8Array): void {
    this.#h = this.#primitives.hash(joined([this.#h, data]));
  }

  #mixKey(material: Uint8Array): void {
    [this.#ck, this.#k] = hkdf(this.#primitives, this.#ck, material);
  }
}

/** Returns the first two output blocks of HKDF (RFC 5869). Noise leaves `info` empty. */
export function hkdf(
  primitives: NoisePrimitives,
  salt: Uint8Array,
  material: Uint8Array,
  info: Uint8Array = NO_BYTES,
): [Uint8Array, Uint8Array] {
  const key = primitives.hmac(salt, material);
  const first = primitives.hmac(key, joined([info, Uint8Array.of(1)]));
  return [first, primitives.hmac(key, joined([first, info, Uint8Array.of(2)]))];
}
