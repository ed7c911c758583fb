/**
 * Fingerprints are 64-bit hashes of strings, bytes or whole sets, stored as two 32-bit lanes.
 *
 *     "key" ─▶ high: the key's position among all keys   low: tells apart keys at one position
 *     set   ─▶ the sum of its members' fingerprints, with each lane modulo 2³²
 *
 * Adding a member to a set or removing it therefore takes one addition. Two different inputs have
 * the same sum with a probability of 1 in 2⁶⁴. The sums are not cryptographic: a writer can craft
 * entries with any sum, and so hide them from a comparison until the next change.
 * @module
 */

export interface Fingerprint {
  readonly high: number;
  readonly low: number;
}

const [PRIME_1, PRIME_2, PRIME_3, PRIME_4] = [2654435761, 1597334677, 2246822507, 3266489909];

/** An incremental hasher, into which numbers, strings and bytes are mixed one after another. */
export class Hasher {
  #high = 0;
  #low = 0;

  begin(seed: number): this {
    this.#high = 0xdeadbeef ^ seed;
    this.#low = 0x41c6ce57 ^ seed;
    return this;
  }

  /** Mixes in a 32-bit integer. */
  word(word: number): this {
    this.#high = Math.imul(this.#high ^ word, PRIME_1);
    this.#low = Math.imul(this.#low ^ word, PRIME_2);
    // Fold the high bits into the low bits, because multiplication alone carries a difference only
    // toward the high bits.
    this.#high ^= this.#high >>> 15;
    this.#low ^= this.#low >>> 13;
    return this;
  }

  /** Mixes in a safe integer or a fractional number. */
  number(value: number): this {
    const high = Math.floor(value / 0x1_0000_0000);
    return this.word(high | 0).word((value - high * 0x1_0000_0000) | 0);
  }

  text(text: string): this {
    // This loop inlines `word` for each character. Until the engine has optimized the code, the
    // calls and field accesses would account for a third of the cost of a row.
    let high = this.#high;
    let low = this.#low;
    for (let i = 0; i < text.length; i++) {
      const word = text.charCodeAt(i);
      high = Math.imul(high ^ word, PRIME_1);
      low = Math.imul(low ^ word, PRIME_2);
      high ^= high >>> 15;
      low ^= low >>> 13;
    }
    this.#high = high;
    this.#low = low;
    return this.word(text.length);
  }

  bytes(bytes: Uint8Array): this {
    for (const byte of bytes) this.word(byte);
    return this.word(bytes.length);
  }

  get high(): number {
    return finish(this.#high, this.#low);
  }

  get low(): number {
    return finish(this.#low, this.#high);
  }

  end(): Fingerprint {
    return { high: this.high, low: this.low };
  }
}

/** One object serves all callers, because hashing is never interrupted. */
export const HASHER: Hasher = /* @__PURE__ */ new Hasher();

/** The fingerprint of bytes. */
export function fingerprintOf(bytes: Uint8Array): Fingerprint {
  return HASHER.begin(0).bytes(bytes).end();
}

/** Whether two fingerprints are equal. */
export function sameFingerprint(a: Fingerprint, b: Fingerprint): boolean {
  return a.high === b.high && a.low === b.low;
}

/** Mixes every input bit into all output bits, like the finalizer of MurmurHash3. */
function finish(a: number, b: number): number {
  let mixed = Math.imul(a ^ (a >>> 16), PRIME_3);
  mixed ^= Math.imul(b ^ (b >>> 13), PRIME_4);
  mixed = Math.imul(mixed ^ (mixed >>> 16), PRIME_3);
  return (mixed ^ (mixed >>> 13)) >>> 0;
}
