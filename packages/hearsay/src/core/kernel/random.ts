/**
 * Seeded random numbers, which are the only source of randomness that the state machines use.
 * @module
 */
import { invariant } from "./errors.ts";

/** A seedable source of randomness. */
export interface Rng {
  /** Returns a uniformly distributed integer in `[0, bound)`. `bound` must be in `1..2**32`. */
  below(bound: number): number;
  /** Returns a uniformly distributed number in `[0, 1)`, with 32 bits of precision. */
  unit(): number;
  /** Returns a new generator that is independent of later draws from this generator. */
  fork(): Rng;
}

/** The state of an `Sfc32`. */
export type SavedRng = readonly [a: number, b: number, c: number, counter: number];

/**
 * The number of outputs that are discarded after seeding, so that similar seeds diverge. Changing
 * this number changes every seeded run.
 */
const WARM_UP_ROUNDS = 12;
const TWO_32 = 4294967296;

/**
 * The sfc32 generator by Chris Doty-Humphrey (PractRand), with 128 bits of state. It gives the same
 * sequence in every JavaScript engine, because it uses only 32-bit integer operations.
 */
export class Sfc32 implements Rng {
  #a: number;
  #b: number;
  #c: number;
  #counter = 1;

  /** Seeds the generator with up to 96 bits. The same seeds always give the same sequence. */
  constructor(seed: number, seed2 = 0, seed3 = 0) {
    this.#a = seed | 0;
    this.#b = seed2 | 0;
    this.#c = seed3 | 0;
    for (let i = 0; i < WARM_UP_ROUNDS; i++) this.#next();
  }

  below(bound: number): number {
    const isSound = bound >= 1 && bound <= TWO_32;
    if (!isSound) invariant(false, `below(${bound}): bound must be in 1..2**32`);
    // Values above the last whole multiple of `bound` would bias the result toward small numbers,
    // so they are drawn again. For numbers of more than 31 bits, division is fast and the remainder
    // operator is slow. Both are exact below 2**53.
    const limit = Math.floor(TWO_32 / bound) * bound;
    let value = this.#next();
    while (value >= limit) value = this.#next();
    // `>>> 0` keeps the result an integer. Otherwise engines store it, and every field that
    // receives it, as a double.
    return (value - Math.floor(value / bound) * bound) >>> 0;
  }

  unit(): number {
    return this.#next() / TWO_32;
  }

  /** Returns the whole state: four 32-bit integers. */
  save(): SavedRng {
    return [this.#a, this.#b, this.#c, this.#counter];
  }

  /** Restores a saved state. */
  restore([a, b, c, counter]: SavedRng): void {
    this.#a = a;
    this.#b = b;
    this.#c = c;
    this.#counter = counter;
  }

  fork(): Sfc32 {
    return new Sfc32(this.#next(), this.#next(), this.#next());
  }

  /** The next 32 bits, unsigned. */
  #next(): number {
    const sum = (((this.#a + this.#b) | 0) + this.#counter) | 0;
    this.#counter = (this.#counter + 1) | 0;
    this.#a = this.#b ^ (this.#b >>> 9);
    this.#b = (this.#c + (this.#c << 3)) | 0;
    this.#c = (((this.#c << 21) | (this.#c >>> 11)) + sum) | 0;
    return sum >>> 0;
  }
}

/** An array or a typed array. */
interface Sortable<T> {
  readonly length: number;
  [index: number]: T;
}

/** Puts `items` into a uniformly random order, in place (Fisher and Yates). */
export function shuffle<T>(items: Sortable<T>, rng: Rng): void {
  for (let i = items.length - 1; i > 0; i--) {
    const j = rng.below(i + 1);
    const held = items[i] as T;
    items[i] = items[j] as T;
    items[j] = held;
  }
}
