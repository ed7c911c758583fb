/**
 * Writes and reads a whole replicated value as a snapshot.
 * @see snapshot-records.ts for the format
 * @module
 */
import type { Delta } from "./delta-crdt.ts";
import { DotSet } from "./dots.ts";
import { indexSnapshot, rowsOfPage } from "./snapshot-reader.ts";
import type { SnapshotForm, SnapshotHead } from "./snapshot-records.ts";
import { basePieces } from "./snapshot-writer.ts";
import { deltaField } from "./wire.ts";

export { SNAPSHOT_FORMAT } from "./snapshot-records.ts";
export type { SnapshotForm, SnapshotHead } from "./snapshot-records.ts";

/** The result of reading a snapshot. */
export interface Snapshot<V> {
  readonly format: number;
  /** The snapshot's metadata, which is absent in format 1. */
  readonly head: SnapshotHead | undefined;
  /** The part of the state that could be read. */
  readonly saved: Delta<V>;
  /** A description of the damage; absent for an intact snapshot. */
  readonly damage: string | undefined;
}

/** Yields the bytes of a snapshot piece by piece, so that other work can run in between. */
export function snapshotPieces<V>(
  saved: Delta<V>,
  head: SnapshotHead,
  form: SnapshotForm<V>,
): Generator<Uint8Array> {
  return basePieces(saved.rows, saved, head, form);
}

/**
 * Reads the intact part of a snapshot. Bytes that are not a snapshot are reported as damage.
 * @throws DecodeError `unsupported` for a format that is newer than this program
 */
export function readSnapshot<V>(bytes: Uint8Array, form: SnapshotForm<V>): Snapshot<V> {
  const steps = indexSnapshot(bytes, form);
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  const { format, head, pages, context, floor, damage } = step.value;
  const delta = deltaField(form.value, form.limits);
  const rows = pages.flatMap((page) => rowsOfPage(page, delta));
  const seen = DotSet.from(context);
  seen.addDots(rows);
  return { format, head, saved: { context: seen.toRuns(), rows, floor }, damage };
}

/** Merges two snapshots of the same value. */
export function joinSaved<V>(older: Delta<V>, newer: Delta<V>): Delta<V> {
  const context = DotSet.from(older.context);
  context.addAll(DotSet.from(newer.context));
  return {
    context: context.toRuns(),
    rows: [...older.rows, ...newer.rows],
    floor: Math.max(older.floor, newer.floor),
  };
}
