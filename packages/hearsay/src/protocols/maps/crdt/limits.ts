/**
 * What one replicated value may hold.
 * @module
 */
import { checkNames, option, optionTable } from "../../../core/kernel/index.ts";
import type { OptionTable } from "../../../core/kernel/index.ts";

export interface CrdtLimits {
  /**
   * Keys, elements, or replicas of a `PNCounter`, with deleted ones that are remembered. More are
   * refused with `ERR_QUEUE_FULL`; those of others are `tooManyEntries`. @default 1048576
   */
  readonly maxEntries: number;
  /**
   * Bytes of a key, an element or a replica's name in UTF-8. Longer ones are refused with
   * `ERR_OPTION`, or invalid if received (`tooLarge`). @default 1024
   */
  readonly maxKeyBytes: number;
  /**
   * Bytes of an encoded value. Larger ones are refused with `ERR_MESSAGE_TOO_LARGE`, or invalid if
   * received (`tooLarge`). @default 65536
   */
  readonly maxValueBytes: number;
  /**
   * Replicas that have ever written. A delta with more is refused (`tooManyReplicas`). A node's
   * maps accept any number, and remember those that wrote last. @default 16384
   */
  readonly maxReplicas: number;
  /**
   * Ranges of seen writes, over all replicas. Each gap adds one. A delta with more is refused
   * (`tooManyRuns`). @default 131072
   */
  readonly maxRuns: number;
  /**
   * Rows of one delta. Others follow in the next. A received delta with more is invalid
   * (`tooMany`). @default 16384
   */
  readonly maxDeltaRows: number;
}

/** The defaults are far above ordinary use, so that they only bound the memory that a faulty peer can take. */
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
 * How far a replica's number or a version may be ahead of the known one. Greater ones are refused
 * (`leap`), so that a liar cannot use up the numbers. A replica that was away for long has missed
 * fewer. 2³² leaves room for two million leaps.
 */
export const MAX_LEAP = 4_294_967_296;

/**
 * Fills in defaults and checks the rules.
 * @throws HearsayError `ERR_OPTION`
 */
export function resolveCrdtLimits(limits: Partial<CrdtLimits> = {}): CrdtLimits {
  // The error for an unknown limit names it without the group.
  checkNames(limits ?? {}, CRDT_DEFAULTS);
  return CRDT_OPTIONS.resolve(limits);
}
