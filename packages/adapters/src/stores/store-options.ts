/**
 * Options of the stores for Keyv, unstorage and bentocache.
 * @module
 */
import { option, optionTable } from "hearsay/kernel";
import type { OptionTable } from "hearsay/kernel";

/** Options of a store that all instances share. */
export interface SharedStoreOptions {
  /** Instances with the same name share their values. Text of 1 to 48 bytes. @default "cache" */
  readonly name?: string | undefined;
  /**
   * Bytes of memory for the values, at each instance. Beyond them, the values that were written first are evicted. The same on all
   * instances. At least 1024. @default 33554432, 32 MiB
   */
  readonly maxBytes?: number | undefined;
}

export interface ResolvedStoreOptions {
  readonly name: string;
  readonly maxBytes: number;
}

/** With the name of its adapter, it fits into the name of a map. */
const MAX_NAME_BYTES = 48;

export const STORE_OPTIONS: OptionTable<ResolvedStoreOptions> = optionTable<ResolvedStoreOptions>(
  {
    name: option.rule(
      `text of 1 to ${MAX_NAME_BYTES} bytes`,
      (name) =>
        typeof name === "string" && name !== "" && Buffer.byteLength(name) <= MAX_NAME_BYTES,
      "cache",
    ),
    // Half of what the maps of a node may take in a container of 512 MiB.
    maxBytes: option.integer(1024, Number.MAX_SAFE_INTEGER, 32 << 20),
  },
  { needsObject: true },
);
