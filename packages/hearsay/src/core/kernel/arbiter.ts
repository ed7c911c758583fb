/**
 * The contract of an arbiter: a store outside the cluster that prevents split brain. It decides
 * which side of a partition may act.
 * @see docs/arbiters.md
 * @module
 */
import type { AbortOptions } from "./waiting.ts";

/** The record that an arbiter stores under a name. */
export interface ArbiterRecord {
  /** Differs from all earlier versions of this name. */
  readonly version: string;
  readonly value: string;
}

/**
 * Texts under names, with compare-and-swap. Both calls must be linearizable: no cache and no replica that lags may answer them. A
 * name has up to 256 bytes of any text, a value up to 64 KiB of ASCII. A call that rejects may have taken effect.
 */
export interface Arbiter {
  /** The record of a name; `undefined` if it has none. */
  read(name: string, options?: AbortOptions): Promise<ArbiterRecord | undefined>;
  /**
   * Stores `value` if the record still has `version`, or, without a version, if there is no record.
   * @returns the new version; `undefined` if the record has another one, and nothing was stored
   */
  swap(
    name: string,
    version: string | undefined,
    value: string,
    options?: AbortOptions,
  ): Promise<string | undefined>;
}
