/**
 * The contract of an arbiter: a store outside the cluster that prevents split brain. It decides
 * which side of a partition may act.
 * @see docs/advanced/arbiters.md
 * @module
 */
import type { AbortOptions } from "./waiting.ts";

/** The record that an arbiter stores under a name. */
export interface ArbiterRecord {
  /** A version that differs from all earlier versions of this record. */
  readonly version: string;
  readonly value: string;
}

/**
 * A store of named strings with compare-and-swap. Both methods must be linearizable, so neither a
 * cache nor a lagging replica may answer them. A name is any string of up to 256 bytes, and a value
 * is up to 64 KiB of ASCII. A call that rejects may still have taken effect.
 */
export interface Arbiter {
  /** Returns the record with this name, or `undefined` if there is none. */
  read(name: string, options?: AbortOptions): Promise<ArbiterRecord | undefined>;
  /**
   * Stores `value` if the record still has `version`. Without a version, stores `value` only if
   * there is no record.
   * @returns the new version, or `undefined` if the condition failed and nothing was stored
   */
  swap(
    name: string,
    version: string | undefined,
    value: string,
    options?: AbortOptions,
  ): Promise<string | undefined>;
}
