/**
 * The limits on the size of one replicated value.
 * @module
 */
import { checkNames, option, optionTable } from "../../core/kernel/index.ts";
import type { OptionTable } from "../../core/kernel/index.ts";

export interface CrdtLimits {
  /**
   * The maximum number of keys, elements, or replicas of a `PNCounter`, including tombstones.
   * Further local entries are rejected with `ERR_QUEUE_FULL`, and received entries as
   * `tooManyEntries`.
   * @default 1048576
   */
  readonly maxEntries: number;
  /**
   * The maximum length of a key, element or replica name, in UTF-8 bytes. A longer string is
   * rejected with `ERR_OPTION`, or as `tooLarge` if it is received.
   * @default 1024
   */
  readonly maxKeyBytes: number;
  /**
   * The maximum size of an encoded value in bytes. A larger value is rejected with
   * `ERR_MESSAGE_TOO_LARGE`, or as `tooLarge` if it is received.
   * @default 65536
   */
  readonly maxValueBytes: number;
  /**
   * The maximum number of replicas that have ever written. A delta that exceeds it is rejected
   * (`tooManyReplicas`). The maps of a node accept any number of replicas, and remember the most
   * recent writers.
   * @default 16384
   */
  readonly maxReplicas: number;
  /**
   * The maximum number of ranges of seen writes, over all replicas; each gap adds a range. A delta
   * that exceeds it is rejected (`tooManyRuns`).
   * @default 131072
   */
  readonly maxRuns: number;
  /**
   * The maximum number of rows in one delta. Remaining rows follow in the next delta, and a
   * received delta with more rows is rejected (`tooMany`).
   * @default 16384
   */
  readonly maxDeltaRows: number;
}

/**
 * The defaults are far above ordinary use, so that they only bound the memory that a faulty peer
 * can take.
 */
export const CRDT_OPTIONS: OptionTable<CrdtLimits> = optionTable<CrdtLimits>(
  {
    maxEntries: option.integer(1, 1 << 30, 1_048_576),
    maxKeyBytes: option.integer(1, 65_535, 1024),
    maxValueBytes: option.integer(1, 1 << 30, 65_536),
    maxReplicas: option.integer(1, 1 << 30, 16_384),
    maxRuns: option.integer(1, 1 << 30, 131_072),
    maxDeltaRows: option.integer(1, 1 << 30, 16_384),
  },
  { group: "limits", isQualified: true },
);

/** The defaults of `CrdtLimits`. */
export const CRDT_DEFAULTS: CrdtLimits = CRDT_OPTIONS.defaults;

/**
 * How far a replica's sequence number or a version may be ahead of the known value. Greater numbers
 * are refused (`leap`), so that a faulty node cannot exhaust the numbers. Even a replica that was
 * offline for a long time has missed fewer than 2³² writes, and the safe integers allow two million
 * jumps of that size.
 */
export const MAX_LEAP = 4_294_967_296;

/**
 * Validates the limits and fills in the defaults.
 * @throws HearsayError `ERR_OPTION`
 */
export function resolveCrdtLimits(limits: Partial<CrdtLimits> = {}): CrdtLimits {
  // Check the names separately, so that the error for an unknown limit omits the group prefix.
  checkNames(limits ?? {}, CRDT_DEFAULTS);
  return CRDT_OPTIONS.resolve(limits);
}
