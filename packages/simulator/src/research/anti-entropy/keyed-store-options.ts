/**
 * Options of keyed stores.
 * @module
 */
import type { Field } from "../../../../hearsay/src/core/codec/index.ts";
import {
  checkOptions,
  DAY_MS,
  MINUTE_MS,
  option,
  optionTable,
} from "../../../../hearsay/src/core/kernel/index.ts";
import type { OptionTable, Rng } from "../../../../hearsay/src/core/kernel/index.ts";
import type { ValueField } from "../../../../hearsay/src/gossip/crdt/index.ts";
import { MAX_SITES } from "./entry.ts";
import { checkName } from "./keyed-arguments.ts";

/** Limits of a `KeyedStore`. */
export interface KeyedStoreLimits {
  /**
   * The maximum number of keys, including death certificates. Beyond it, local writes fail with
   * `ERR_QUEUE_FULL`, and received entries are dropped as `tooManyEntries`.
   * @default 4194304
   */
  readonly maxEntries: number;
  /**
   * The maximum size of an encoded value in bytes. Larger local writes fail with
   * `ERR_MESSAGE_TOO_LARGE`, and larger received values are invalid (`tooLarge`).
   * @default 65536
   */
  readonly maxValueBytes: number;
  /**
   * The maximum number of nodes that have ever written. Writes from further nodes are rejected
   * (`tooManyOrigins`).
   * @default 65536
   */
  readonly maxOrigins: number;
  /**
   * The maximum number of dormant death certificates. Beyond it, the oldest certificate is removed.
   * @default 65536
   */
  readonly maxDormant: number;
  /** The maximum depth of the Merkle tree. At this depth, leaves hold more keys. @default 20 */
  readonly maxDepth: number;
}

/**
 * The defaults allow experiments with millions of keys, with four keys in each leaf of the Merkle
 * tree.
 */
export const KEYED_STORE_LIMIT_OPTIONS: OptionTable<KeyedStoreLimits> =
  optionTable<KeyedStoreLimits>(
    {
      maxEntries: option.integer(1, 1 << 30, 4_194_304),
      maxValueBytes: option.integer(1, 1 << 24, 65_536),
      maxOrigins: option.integer(1, 1 << 24, 65_536),
      maxDormant: option.integer(1, 1 << 24, 65_536),
      maxDepth: option.integer(4, 24, 20),
    },
    { group: "limits", isQualified: true },
  );

/** The defaults of `KeyedStoreLimits`. */
export const KEYED_STORE_LIMITS: KeyedStoreLimits = KEYED_STORE_LIMIT_OPTIONS.defaults;

export interface KeyedStoreOptions<V> {
  /**
   * This node's name, which is recorded in its writes. The option can also be given as `replica`,
   * which is the name that CRDTs use.
   */
  readonly origin: string;
  /**
   * The codec for values, such as `text` or `text(100)`. An encoded value may have at most
   * `maxValueBytes`.
   * @default bytes
   */
  readonly value?: Field<V> | ValueField<V>;
  /** Limits that differ from the defaults. */
  readonly limits?: Partial<KeyedStoreLimits>;
  /**
   * How long every node remembers a deletion. It should exceed the time that a deletion needs to
   * reach all nodes.
   * @default one day
   */
  readonly activeMs?: number;
  /** How much longer the retention sites remember a deletion. @default 30 days */
  readonly dormantMs?: number;
  /**
   * The number of retention sites for each deletion. A dormant certificate is lost only if all of
   * its sites are lost.
   * @default 4
   */
  readonly retentionSites?: number;
  /**
   * Returns the names of random other nodes to serve as retention sites.
   * @default none, so no dormant certificates are kept
   */
  readonly drawSites?: (count: number, rng: Rng) => readonly string[];
  /**
   * The maximum clock skew in milliseconds. Writes that are further in the future are rejected.
   * @default 60,000
   */
  readonly maxAheadMs?: number;
}

/** Durations are limited to a century, so that stamps remain safe integers. */
const LONGEST_MS = 100 * 365 * DAY_MS;

export type KeyedStoreConfig = Required<
  Omit<KeyedStoreOptions<unknown>, "origin" | "value" | "limits">
> & {
  readonly limits: KeyedStoreLimits;
};

/**
 * The two lifetimes of a certificate, and the retention sites, come from Demers et al. 1987,
 * section 2.1.
 */
export const KEYED_STORE_OPTIONS: OptionTable<KeyedStoreConfig> = optionTable<KeyedStoreConfig>({
  activeMs: option.integer(1, LONGEST_MS, DAY_MS),
  dormantMs: option.integer(0, LONGEST_MS, 30 * DAY_MS),
  retentionSites: option.integer(0, MAX_SITES, 4),
  drawSites: option.unchecked<KeyedStoreConfig["drawSites"]>("a function", () => []),
  maxAheadMs: option.integer(0, LONGEST_MS, MINUTE_MS),
  limits: option.orNull(option.table(KEYED_STORE_LIMIT_OPTIONS)),
});

/** @throws HearsayError `ERR_OPTION` */
export function resolveKeyedStoreOptions<V>(options: KeyedStoreOptions<V>): KeyedStoreConfig {
  const { origin, value: _, ...others } = options;
  checkName("origin", origin);
  checkOptions(options, { origin: true, value: true, ...KEYED_STORE_OPTIONS.rows });
  return KEYED_STORE_OPTIONS.resolve(others);
}

/** @throws HearsayError `ERR_OPTION` */
export function resolveKeyedStoreLimits(partial?: Partial<KeyedStoreLimits>): KeyedStoreLimits {
  return KEYED_STORE_LIMIT_OPTIONS.resolve(partial ?? undefined);
}
