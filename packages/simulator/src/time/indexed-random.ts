/**
 * Random numbers that are addressed by an index. The same index always gives the same number,
 * regardless of which other indexes were used before.
 *
 * For example, `random.unit(17)` is the number for the seventeenth datagram, whether or not the
 * first sixteen datagrams needed a number.
 *
 * With a sequential generator, disabling a fault would change all later decisions. Indexed numbers
 * also cost nothing when they are not needed.
 * @see Salmon et al. 2011, Parallel random numbers: as easy as 1, 2, 3
 * @module
 */
import type { Rng } from "../../../hearsay/src/core/kernel/index.ts";

const TWO_32 = 4_294_967_296;

export class IndexedRandom {
  readonly #first: number;
  readonly #second: number;

  constructor(rng: Rng) {
    this.#first = rng.below(TWO_32);
    this.#second = rng.below(TWO_32);
  }

  /**
   * Returns a uniform number in `[0, 1)`. `aspect` distinguishes several decisions for the same
   * index.
   */
  unit(number: number, aspect = 0): number {
    const low = mix((number | 0) ^ this.#first);
    const high = Math.floor(number / TWO_32);
    return mix(mix(low + this.#second + high) ^ Math.imul(aspect, 0x9e37_79b9)) / TWO_32;
  }

  /** Returns a uniform whole number in `[0, bound)`. */
  below(bound: number, number: number, aspect = 0): number {
    return Math.floor(this.unit(number, aspect) * bound);
  }
}

/**
 * Mixes 32 bits so that each output bit depends on all input bits. The constants come from Wellons'
 * search for integer hash functions.
 */
function mix(bits: number): number {
  let x = bits;
  x = Math.imul(x ^ (x >>> 16), 0x7feb_352d);
  x = Math.imul(x ^ (x >>> 15), 0x846c_a68b);
  return (x ^ (x >>> 16)) >>> 0;
}
