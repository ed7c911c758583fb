/**
 * The file format of snapshots: a base, followed by a log of later changes.
 *
 *     base      "hsmap\n" 2 │ head │ rows │ rows │ … │ end
 *     segment   "hsmap\n" 3 │ changes │ changes │ … │ commit          any number of segments
 *
 *     record    length (4 bytes) │ CRC-32 (4) │ kind (1) │ body
 *
 * Each `rows` record is a self-contained delta, so a damaged record loses only its own rows. A
 * `changes` record lists removed keys, followed by such a delta, and replaces all earlier rows of
 * its keys. The `end` and `commit` records hold the causal context of the whole value. That context
 * is used only if no record is damaged, because otherwise a lost row would look like a deleted row.
 *
 * A last segment without a `commit` record was interrupted by a crash, and is ignored.
 *
 * Format 1 is a base without a head, format 2 is a base, and format 3 is a base with a log. A base
 * of a newer format is refused.
 * @see docs/protocols/maps.md#the-log
 * @module
 */
import { encodeUtf8, int, list, record, text } from "../../core/codec/index.ts";
import type { Crc32, Field } from "../../core/codec/index.ts";
import type { Row } from "./delta-crdt.ts";
import type { CrdtLimits } from "./limits.ts";
import type { ValueField } from "./values.ts";

/** The format of a snapshot without a log, which `snapshotPieces` writes. */
export const SNAPSHOT_FORMAT = 2;
/** The format of a snapshot with a log. */
export const LOG_FORMAT = 3;

/** Data about the whole snapshot. */
export interface SnapshotHead {
  /** The name of the saved value, so that a renamed file is detected. */
  readonly of: string;
  /** The time at which the snapshot was written, in ms since 1970 by the writer's clock. */
  readonly writtenAtMs: number;
}

/** Everything needed to write and read a snapshot. */
export interface SnapshotForm<V> {
  readonly value: ValueField<V>;
  readonly limits: CrdtLimits;
  /** The checksum function. @default a table-driven implementation in JavaScript */
  readonly crc32?: Crc32 | undefined;
  /** Decides for each row that is read whether to keep it in memory. @default all rows are kept */
  readonly keeps?: ((row: Row<V>) => boolean) | undefined;
}

export const MAGIC: Uint8Array = encodeUtf8("hsmap\n");
/** The size of a record's header, which holds the length, the CRC and the kind. */
export const RECORD_HEAD_BYTES = 9;
/**
 * A record ends when it has this many rows, or this many bytes of values. Encoding one record takes
 * about 1 ms.
 */
export const RECORD = { rows: 256, bytes: 262_144 } as const;
/**
 * The length of the name in a snapshot, in bytes. A snapshot with a longer name counts as damaged.
 * The limit is far above the length of a map's name.
 */
const MAX_HEAD_TEXT = 4096;

export type RecordKind = "head" | "rows" | "end" | "changes" | "commit";
export const RECORD_KINDS: readonly RecordKind[] = ["head", "rows", "end", "changes", "commit"];

export const HEAD: Field<SnapshotHead> = record<SnapshotHead>({
  of: text(MAX_HEAD_TEXT),
  writtenAtMs: int(0, Number.MAX_SAFE_INTEGER),
});

/** Returns the encoding of the removed keys in a `changes` record. */
export function keysField({ maxKeyBytes }: CrdtLimits): Field<readonly string[]> {
  return list(text(maxKeyBytes), RECORD.rows);
}
