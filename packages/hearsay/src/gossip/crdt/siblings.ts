/**
 * The concurrent writes (siblings) of one key of an `ORMap`: their wire encoding, and the rules for
 * when one write replaces another.
 * @module
 */
import { int, list, optional, record, text } from "../../core/codec/index.ts";
import { addsExpiry } from "./delta-crdt.ts";
import type { Row } from "./delta-crdt.ts";
import type { Dot } from "./dots.ts";
import { LAST_STAMP, stampMs } from "./hlc.ts";
import { MAX_RECENT_AFTER, numberOf } from "./replaced-writes.ts";
import type { ReplacedWrite } from "./replaced-writes.ts";
import type { ValueField } from "./values.ts";

/** One write of a key. */
export interface Sibling<V> {
  /**
   * The writes of the key that the writer had seen: the greatest sequence number of each replica,
   * sorted by replica.
   */
  readonly after: readonly ReplacedWrite[];
  /** The value, or `undefined` if the write is a deletion. */
  readonly value: V | undefined;
}

export type SiblingRow<V> = Row<Sibling<V>>;

/**
 * The number of concurrent values of one key of an `ORMap`. Further values are refused
 * (`tooManyEntries`) until a node that has seen the existing values sets the key. Each write is
 * compared with all of these values.
 */
export const MAX_SIBLINGS = 256;
/**
 * The number of replicas that one write of an `ORMap` lists. A write that needs more is refused
 * with `ERR_QUEUE_FULL`, or is invalid if received (`tooMany`). Most replicas are dropped from the
 * list once all nodes have seen their writes. The limit is four times `MAX_RECENT_AFTER`.
 */
export const MAX_AFTER = 4096;
/**
 * The length of a replica's name in a row of an `ORMap`, in bytes. A longer name is invalid
 * (`tooLarge`). The limit is the greatest value of `maxKeyBytes`.
 */
const MAX_REPLICA_BYTES = 65_535;

/**
 * The wire encoding of siblings with this value type: `[[[replica, number, at], …], value or nil]`.
 */
export function siblingField<V>(value: ValueField<V>): ValueField<Sibling<V>> {
  const dot = record<ReplacedWrite>(
    {
      replica: text(MAX_REPLICA_BYTES),
      number: int(1, Number.MAX_SAFE_INTEGER),
      at: optional(int(0, Math.ceil(stampMs(LAST_STAMP) / 1000))),
    },
    1,
  );
  return (maxBytes) => {
    return record<Sibling<V>>({ after: list(dot, MAX_AFTER), value: optional(value(maxBytes)) });
  };
}

/** Whether none of the siblings has a value. */
export function isGone<V>(siblings: readonly SiblingRow<V>[]): boolean {
  return siblings.every(({ value }) => value?.value === undefined);
}

/** Whether one row replaces another row of its key, because its writer had seen that row. */
export function takesAway(row: SiblingRow<unknown>, other: SiblingRow<unknown>): boolean {
  if (row.order <= other.order) return false;
  return numberOf(row.value?.after ?? [], other.replica) >= other.number;
}

/** Whether a row lists so many replaced writes that it may have omitted an earlier write. */
export function mayLeaveOut(row: SiblingRow<unknown>, other: SiblingRow<unknown>): boolean {
  return row.order > other.order && row.value?.after.length === MAX_RECENT_AFTER;
}

/** Whether `other` is the same write as `row`, and adds no expiry time to it. */
export function isKnown(row: SiblingRow<unknown>, other: SiblingRow<unknown>): boolean {
  return isSameDot(row, other) && !addsExpiry(other, row);
}

export function isSameDot(a: Dot, b: Dot): boolean {
  return a.number === b.number && a.replica === b.replica;
}

/** Sorts siblings in the same order on every replica. */
export function latestFirst(a: SiblingRow<unknown>, b: SiblingRow<unknown>): number {
  if (a.order !== b.order) return b.order - a.order;
  if (a.replica !== b.replica) return a.replica < b.replica ? -1 : 1;
  return a.number - b.number;
}
