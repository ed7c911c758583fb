/**
 * The one place where a random number generator is seeded from the operating system.
 * @module
 */
import crypto from "node:crypto";
import { Sfc32 } from "../../core/kernel/index.ts";

/** An unpredictable source of randomness, seeded with 96 bits from the operating system. */
export function entropyRng(): Sfc32 {
  const seed = crypto.randomBytes(12);
  return new Sfc32(seed.readUInt32LE(0), seed.readUInt32LE(4), seed.readUInt32LE(8));
}
