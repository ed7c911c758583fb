/**
 * Creates the generator from which all random numbers of a simulation are derived.
 * @module
 */
import { optionError, Sfc32 } from "../../../hearsay/src/core/kernel/index.ts";

/** @throws HearsayError `ERR_OPTION` */
export function rngOfSeed(seed: number): Sfc32 {
  if (Number.isInteger(seed) && seed >= 0 && seed <= 0xffff_ffff) return new Sfc32(seed);
  throw optionError("seed", "a whole number in 0..2**32-1", seed);
}
