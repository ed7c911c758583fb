/**
 * Random numbers by index: the same index gives the same number, whichever others were used before.
 *
 *     random.unit(17)      the number for the seventeenth datagram, whether or not the other sixteen needed one
 *
 * With a sequential source, switching a fault off would change all later decisions. These numbers
 * cost nothing where none is needed.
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

  /** Uniform in `[0, 1)`. `aspect` distinguishes several decisions about the same thing. */
  unit(number: number, aspect = 0): number {
    const low = mix((number | 0) ^ this.#first);
    const high = Math.floor(number / TWO_32);
    return mix(mix(low + this.#second + high) ^ Math.imul(aspect, 0x9e37_79b9)) / TWO_32;
  }

  /** Uniform whole number in `[0, bound)`. */
  below(bound: number, number: number, aspect = 0): number {
    return Math.floor(this.unit(number, aspect) * bound);
  }
}

/** Mixes 32 bits so that each of them depends on all. The constants are from Wellons' search. */
function mix(bits: number): number {
  let x = bits;
  x = Math.imul(x ^ (x >>> 16), 0x7feb_352d);
  x = Math.imul(x ^ (x >>> 15), 0x846c_a68b);
  return (x ^ (x >>> 16)) >>> 0;
}
