/**
 * The file format of snapshots: a base, and a log of the changes since.
 *
 *     base      "hsmap\n" 2 │ head │ rows │ rows │ … │ end
 *     segment   "hsmap\n" 3 │ changes │ changes │ … │ commit          any number of segments
 *
 *     record    length (4 bytes) │ CRC-32 (4) │ kind (1) │ body
 *
 * Each record of rows is a delta of its own, so a damaged record costs only its own rows. A record of changes lists removed keys, followed
 * by such a delta; it replaces all earlier rows of its keys. `end` and `commit` have the context of the whole value. That context counts
 * only if no record is damaged: otherwise a lost row would look like a deleted row.
 *
 * A last segment without its commit was interrupted by a crash, and is ignored.
 *
 * Format 1 is a base without a head, format 2 is a base, and format 3 is a base with a log. A base of a newer format is refused.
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
  /** Ms since 1970, by the clock of its writer. */
  readonly writtenAtMs: number;
}

/** Everything needed to write and read a snapshot. */
export interface SnapshotForm<V> {
  readonly value: ValueField<V>;
  readonly limits: CrdtLimits;
  /** @default a table in JavaScript */
  readonly crc32?: Crc32 | undefined;
  /** Decides for each row that is read whether to keep it in memory. @default all do */
  readonly keeps?: ((row: Row<V>) => boolean) | undefined;
}

export const MAGIC: Uint8Array = encodeUtf8("hsmap\n");
/** Length, CRC and kind. */
export const RECORD_HEAD_BYTES = 9;
/** A record ends after this many rows, or bytes of values. Encoding one takes about 1 ms. */
export const RECORD = { rows: 256, bytes: 262_144 } as const;
/**
 * Bytes of the name in a snapshot. A longer one counts as damaged. The limit is far above the name
 * of a map.
 */
const MAX_HEAD_TEXT = 4096;

export type RecordKind = "head" | "rows" | "end" | "changes" | "commit";
export const RECORD_KINDS: readonly RecordKind[] = ["head", "rows", "end", "changes", "commit"];

export const HEAD: Field<SnapshotHead> = record<SnapshotHead>({
  of: text(MAX_HEAD_TEXT),
  writtenAtMs: int(0, Number.MAX_SAFE_INTEGER),
});

/** The removed keys of a record of changes. */
export function keysField({ maxKeyBytes }: CrdtLimits): Field<readonly string[]> {
  return list(text(maxKeyBytes), RECORD.rows);
}
