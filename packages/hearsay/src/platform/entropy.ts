/**
 * The one place where randomness comes from the machine.
 * @module
 */
import { Sfc32 } from "../core/kernel/index.ts";
import { crypto } from "./builtins.ts";

/** A source that cannot be predicted from outside: 96 bits of seed from the system. */
export function entropyRng(): Sfc32 {
  const seed = crypto().randomBytes(12);
  return new Sfc32(seed.readUInt32LE(0), seed.readUInt32LE(4), seed.readUInt32LE(8));
}
