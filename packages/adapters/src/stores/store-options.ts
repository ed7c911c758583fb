/**
 * Options of the stores for Keyv, unstorage and bentocache.
 * @module
 */
import { checkInteger, checkNames, optionError } from "hearsay/kernel";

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

const STORE_OPTIONS: Readonly<Record<keyof SharedStoreOptions, true>> = {
  name: true,
  maxBytes: true,
};
/** With the name of its adapter, it fits into the name of a map. */
const MAX_NAME_BYTES = 48;
/** Half of what the maps of a node may take in a container of 512 MiB. */
const DEFAULT_BYTES: number = 32 << 20;

/**
 * `further` has the options that the adapter reads by itself.
 * @throws HearsayError `ERR_OPTION`
 */
export function resolveStoreOptions(
  options: SharedStoreOptions,
  further: object = {},
): ResolvedStoreOptions {
  if (typeof options !== "object" || options === null) {
    throw optionError("options", "an object", options);
  }
  checkNames(options, { ...STORE_OPTIONS, ...further });
  const { name = "cache", maxBytes = DEFAULT_BYTES } = options;
  if (typeof name !== "string" || name === "" || Buffer.byteLength(name) > MAX_NAME_BYTES) {
    throw optionError("name", `text of 1 to ${MAX_NAME_BYTES} bytes`, name);
  }
  checkInteger("maxBytes", maxBytes, 1024, Number.MAX_SAFE_INTEGER);
  return { name, maxBytes };
}
