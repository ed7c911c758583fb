/**
 * A target is one entry for bytes from outside.
 * @module
 */
import { DecodeError } from "hearsay/kernel";
import type { Shape } from "./mutator.ts";

export interface Target {
  /** For files and commands. */
  readonly name: string;
  /** What it reads, in a few words. */
  readonly reads: string;
  readonly shape: Shape;
  /** Real inputs, and inputs that once caused an error. */
  seeds(): readonly Uint8Array[] | Promise<readonly Uint8Array[]>;
  /**
   * Reads the input. It may refuse it. What it throws is a finding: an error that is not the
   * decoder's own, or a broken promise.
   */
  run(input: Uint8Array): void | Promise<void>;
  /** The longest time for one input, in ms. @default 250 */
  readonly maxMs?: number;
  /** The most bytes by which one input may grow the memory. @default 16 MiB */
  readonly maxBytes?: number;
}

/** An input has broken a promise of the code. */
export class BrokenPromise extends Error {
  override readonly name = "BrokenPromise";
}

export function promise(isKept: boolean, what: string): asserts isKept {
  if (!isKept) throw new BrokenPromise(what);
}

/**
 * Why the decoder refuses the input; `undefined` if it accepts it. Any other error is a finding,
 * and is thrown.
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
