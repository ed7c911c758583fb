/**
 * Options of the stores for Keyv, unstorage and bentocache.
 * @module
 */
import { option, optionError, optionTable } from "hearsay/internal";
import type { OptionTable } from "hearsay/internal";

/** Options of a store that all instances share. */
export interface SharedStoreOptions {
  /**
   * Instances with the same name share their values. A string of 1 to 48 bytes.
   * @default "cache"
   */
  readonly name?: string | undefined;
  /**
   * The memory for values on each instance, in bytes, at least 1024. Above this limit, the values
   * that were written first are evicted. Use the same value on every instance.
   * @default 33554432, 32 MiB
   */
  readonly maxBytes?: number | undefined;
}

/** Options of a store that can keep its values in the node's database. */
export interface DurableStoreOptions extends SharedStoreOptions {
  /**
   * Whether a write resolves only after its commit in the node's `database`. A durable store never
   * evicts, so it takes no `maxBytes`. An empty durable store rejects its calls with `ERR_OPTION`
   * if only other instances have an in-memory store of the same name.
   * @default false
   */
  readonly durable?: boolean | undefined;
}

export interface ResolvedStoreOptions {
  readonly name: string;
  /** The size limit, or `undefined` if the program has not set one. */
  readonly maxBytes: number | undefined;
  readonly durable?: boolean;
}

/**
 * The default size, which is half of the memory that a node's maps may use in a container of 512
 * MiB.
 */
const DEFAULT_BYTES = 32 << 20;

/**
 * The length of a store's name, in bytes. A longer name is rejected with `ERR_OPTION`. Together
 * with the adapter's name, the store's name must fit into the name of a map.
 */
const MAX_NAME_BYTES = 48;

type CacheOptions = Omit<ResolvedStoreOptions, "durable">;

/** @internal */
export const STORE_OPTIONS: OptionTable<CacheOptions> = optionTable<CacheOptions>(
  {
    name: option.rule(
      `text of 1 to ${MAX_NAME_BYTES} bytes`,
      (name) =>
        typeof name === "string" && name !== "" && Buffer.byteLength(name) <= MAX_NAME_BYTES,
      "cache",
    ),
    maxBytes: option.integer(1024, Number.MAX_SAFE_INTEGER, undefined),
  },
  { needsObject: true },
);

/** @internal */
export const DURABLE_STORE_OPTIONS: OptionTable<ResolvedStoreOptions> =
  optionTable<ResolvedStoreOptions>(
    { ...STORE_OPTIONS.rows, durable: option.boolean(false) },
    { needsObject: true, check: checkDurable },
  );

/** @throws HearsayError `ERR_OPTION` if a durable store has a `maxBytes` */
export function checkDurable({ durable, maxBytes }: ResolvedStoreOptions): void {
  if (!durable || maxBytes === undefined) return;
  const expected =
    "no value, because a durable store never evicts; the node's maps.maxBytes limits its size";
  throw optionError("maxBytes", expected, maxBytes);
}

/** The size above which a store evicts. */
export function maxBytesOf({ durable, maxBytes = DEFAULT_BYTES }: ResolvedStoreOptions): number {
  return durable ? Infinity : maxBytes;
}

/**
 * A durable store has its own map: in a shared map, an instance without the option would evict
 * durable values.
 */
export function mapNameOf(kind: string, name: string, isDurable = false): string {
  return `${kind}${isDurable ? "!" : ""} ${name}`;
}
