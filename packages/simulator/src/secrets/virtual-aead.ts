/**
 * A cipher for the simulator. Like a real cipher, it distinguishes keys and detects modified bytes,
 * but it provides no security.
 *
 *     ciphertext = plaintext ⊕ stream(key, nonce)
 *     tag        = sum(key, nonce, aad, ciphertext), four words of 32 bits
 *
 * The core contains no ciphers, because the runtime provides them. This cipher is much faster than
 * a real one, and produces the same bytes in every JavaScript engine.
 * @module
 */
import { NONCE_BYTES, TAG_BYTES } from "../../../hearsay/src/core/codec/index.ts";
import type { Aead, AeadKey, NonceSource } from "../../../hearsay/src/core/codec/index.ts";

/**
 * These three constants are FNV's 32-bit prime, a multiplier of MurmurHash3, and 2³² divided by the
 * golden ratio.
 */
const PRIME = 0x0100_0193;
const OTHER_PRIME = 0x85eb_ca6b;
const GOLDEN = 0x9e37_79b9;
const WORD_BYTES = 4;

/** The simulator's cipher. Never use it to protect data. */
export const virtualAead: Aead = { importKey: (bytes) => new VirtualKey(bytes) };

class VirtualKey implements AeadKey {
  readonly fingerprint: string;
  readonly #first: number;
  readonly #second: number;

  constructor(bytes: Uint8Array) {
    this.#first = sum(bytes, 0, bytes.length, GOLDEN, PRIME);
    this.#second = sum(bytes, 0, bytes.length, 1, OTHER_PRIME);
    this.fingerprint = hex(this.#first) + hex(this.#second);
  }

  seal(buffer: Uint8Array, start: number, end: number, aad: Uint8Array): void {
    this.#stream(buffer, start, end, buffer, start);
    this.#tag(buffer, start, end, aad, (at, byte) => {
      buffer[end + at] = byte;
      return true;
    });
  }

  open(bytes: Uint8Array, start: number, end: number, aad: Uint8Array): Uint8Array | undefined {
    const isSound = this.#tag(bytes, start, end, aad, (at, byte) => bytes[end + at] === byte);
    if (!isSound) return undefined;
    const plain = new Uint8Array(end - start);
    this.#stream(bytes, start, end, plain, 0);
    return plain;
  }

  /** Encrypts or decrypts `from[start, end)` into `to`. */
  #stream(from: Uint8Array, start: number, end: number, to: Uint8Array, at: number): void {
    const state = sum(from, start - NONCE_BYTES, start, this.#first, PRIME);
    let word = 0;
    for (let i = 0; i < end - start; i++) {
      if (i % WORD_BYTES === 0) word = mix(state + Math.imul(i + 1, GOLDEN));
      else word >>>= 8;
      to[at + i] = (from[start + i] as number) ^ (word & 0xff);
    }
  }

  /**
   * Passes each byte of the tag to `visit`, and stops when `visit` returns false. Returns whether
   * `visit` accepted all bytes.
   */
  #tag(
    bytes: Uint8Array,
    start: number,
    end: number,
    aad: Uint8Array,
    visit: (at: number, byte: number) => boolean,
  ): boolean {
    const first = sum(aad, 0, aad.length, this.#first, PRIME);
    const second = sum(aad, 0, aad.length, this.#second, OTHER_PRIME);
    const a = sum(bytes, start - NONCE_BYTES, end, first, PRIME);
    const b = sum(bytes, start - NONCE_BYTES, end, second, OTHER_PRIME);
    const words = [mix(a), mix(b), mix(a + b), mix(a ^ Math.imul(b, GOLDEN))];
    for (let at = 0; at < TAG_BYTES; at++) {
      const word = words[at >> 2] as number;
      if (!visit(at, (word >>> (8 * (at % WORD_BYTES))) & 0xff)) return false;
    }
    return true;
  }
}

/**
 * A source of sequential nonces. They include the number of their owner, so two nodes never use the
 * same nonce.
 */
export class CountedNonces implements NonceSource {
  readonly #owner: number;
  #count = 0;

  constructor(owner: number) {
    this.#owner = owner;
  }

  write(target: Uint8Array, at: number): void {
    const view = new DataView(target.buffer, target.byteOffset + at, NONCE_BYTES);
    view.setUint32(0, this.#owner);
    view.setUint32(4, 0);
    view.setUint32(8, ++this.#count);
  }
}

/**
 * Returns a 32-byte hash. It distinguishes different inputs, but is not cryptographically secure.
 */
export function virtualHash(data: Uint8Array): Uint8Array {
  const digest = new DataView(new ArrayBuffer(8 * WORD_BYTES));
  for (let lane = 0; lane < 8; lane++) {
    const prime = lane % 2 === 0 ? PRIME : OTHER_PRIME;
    digest.setUint32(WORD_BYTES * lane, sum(data, 0, data.length, mix(lane + GOLDEN), prime));
  }
  return new Uint8Array(digest.buffer);
}

/** The FNV checksum of `bytes[start, end)`, continued from `first`. */
function sum(bytes: Uint8Array, start: number, end: number, first: number, prime: number): number {
  let total = first;
  for (let i = start; i < end; i++) total = Math.imul(total ^ (bytes[i] as number), prime);
  return mix(total + end - start);
}

function mix(bits: number): number {
  let x = bits | 0;
  x = Math.imul(x ^ (x >>> 16), 0x7feb_352d);
  x = Math.imul(x ^ (x >>> 15), 0x846c_a68b);
  return (x ^ (x >>> 16)) >>> 0;
}

function hex(word: number): string {
  return word.toString(16).padStart(8, "0");
}
