/**
 * A fuzz target is one entry point for untrusted bytes.
 * @module
 */
import { DecodeError } from "hearsay/kernel";
import type { Shape } from "./mutator.ts";

export interface Target {
  /** The name that is used in file names and on the command line. */
  readonly name: string;
  /** A short description of the input that the target reads. */
  readonly reads: string;
  readonly shape: Shape;
  /** Returns real inputs, and inputs that once caused an error. */
  seeds(): readonly Uint8Array[] | Promise<readonly Uint8Array[]>;
  /**
   * Processes the input, and may reject it. Anything that it throws is a finding: either an error
   * other than the decoder's own, or a violated invariant (`BrokenPromise`).
   */
  run(input: Uint8Array): void | Promise<void>;
  /** The maximum time for one input, in ms. @default 250 */
  readonly maxMs?: number;
  /** The maximum number of bytes by which one input may grow the memory. @default 16 MiB */
  readonly maxBytes?: number;
}

/** The error thrown when an input makes the code violate one of its guarantees. */
export class BrokenPromise extends Error {
  override readonly name = "BrokenPromise";
}

export function promise(isKept: boolean, what: string): asserts isKept {
  if (!isKept) throw new BrokenPromise(what);
}

/**
 * Returns the reason why the decoder rejects the input, or `undefined` if the decoder accepts it.
 * Any other error is a finding, and is rethrown.
 */
export function reasonOf(read: () => void): string | undefined {
  try {
    read();
    return undefined;
  } catch (error) {
    if (error instanceof DecodeError) return error.reason;
    throw error;
  }
}
