/**
 * What merging needs for nodes from before 9fb040c.
 *
 *     c5a98ea          passes a row on without its times, and refuses a delta whose floor is in the future
 *     up to 3613645    adds the sum of a node that leaves to its own, and names that sum in its row as absorbed
 *
 * @module
 */
import { int, list, record } from "../codec/index.ts";
import type { Field } from "../codec/index.ts";
import type { AbsorbedSum, Row } from "./delta-crdt.ts";

/** Absorbed sums in a row of a counter of 3613645, which writes no more. A row with more is invalid (`tooMany`). */
const MAX_ABSORBED_SUMS = 16;

/** Of two copies of one row: whether only the first has kept the time at which it expires. */
export function addsExpiry(row: Row<unknown>, known: Row<unknown>): boolean {
  return row.expires !== undefined && known.expires === undefined;
}

/** The greatest floor that a node of c5a98ea accepts from a replica whose clock has reached `lastStamp`. */
export function acceptedFloor(floor: number, lastStamp: number): number {
  return Math.min(floor, lastStamp);
}

export function absorbedSumsOf(rows: readonly Row<number>[]): AbsorbedSum[] {
  return rows.flatMap(({ absorbed = [] }) => absorbed);
}

export function absorbedField(replica: Field<string>): Field<readonly AbsorbedSum[]> {
  const [number, arrived] = [int(1, Number.MAX_SAFE_INTEGER), int(0, Number.MAX_SAFE_INTEGER)];
  return list(record<AbsorbedSum>({ replica, number, arrived }), MAX_ABSORBED_SUMS);
}
