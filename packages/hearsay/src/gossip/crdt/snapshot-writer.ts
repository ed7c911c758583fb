/**
 * Encodes the base of a snapshot, and the segments of its log, one record at a time.
 * @see snapshot-records.ts for the format
 * @module
 */
import { crc32 as tableCrc32, Writer } from "../../core/codec/index.ts";
import type { Crc32, Field } from "../../core/codec/index.ts";
import type { Delta, Row } from "./delta-crdt.ts";
import { DotSet } from "./dots.ts";
import {
  HEAD,
  keysField,
  RECORD_KINDS,
  LOG_FORMAT,
  MAGIC,
  RECORD,
  RECORD_HEAD_BYTES,
  SNAPSHOT_FORMAT,
} from "./snapshot-records.ts";
import type { RecordKind, SnapshotForm, SnapshotHead } from "./snapshot-records.ts";
import { deltaField } from "./wire.ts";

/**
 * The writes that a replica has seen. Capture them before reading the rows, so that they include no
 * write whose row is missing.
 */
type Seen = Omit<Delta<unknown>, "rows">;

/** Yields the bytes of a base. `rows` is read lazily, as the pieces are requested. */
export function* basePieces<V>(
  rows: Iterable<Row<V>>,
  { context, floor }: Seen,
  head: SnapshotHead,
  form: SnapshotForm<V>,
): Generator<Uint8Array> {
  const batch = new Batch(form);
  yield new Uint8Array([...MAGIC, SNAPSHOT_FORMAT]);
  yield recordOf("head", [partOf(HEAD, head)], form.crc32);
  for (const row of rows) {
    batch.add(row);
    if (batch.isFull) yield batch.take("rows");
  }
  if (!batch.isEmpty) yield batch.take("rows");
  yield recordOf("end", [partOf(batch.delta, { context, rows: [], floor })], form.crc32);
}

/**
 * Yields the bytes of a segment that replaces the rows of these keys. `rowsAt` is called lazily, as
 * the pieces are requested.
 */
export function* segmentPieces<V>(
  keys: Iterable<string>,
  rowsAt: (key: string) => readonly Row<V>[],
  { context, floor }: Seen,
  form: SnapshotForm<V>,
): Generator<Uint8Array> {
  const batch = new Batch(form);
  yield new Uint8Array([...MAGIC, LOG_FORMAT]);
  for (const key of keys) {
    const rows = rowsAt(key);
    if (rows.length === 0) batch.removed.push(key);
    // All rows of a key go into one record, because a record replaces the key's earlier rows.
    for (const row of rows) batch.add(row);
    if (batch.isFull) yield batch.take("changes");
  }
  if (!batch.isEmpty) yield batch.take("changes");
  yield recordOf("commit", [partOf(batch.delta, { context, rows: [], floor })], form.crc32);
}

/** The contents of the next record. */
class Batch<V> {
  readonly delta: Field<Delta<V>>;
  removed: string[] = [];
  readonly #form: SnapshotForm<V>;
  readonly #value: Pick<Field<V>, "sizeOf">;
  #rows: Row<V>[] = [];
  #bytes = 0;

  constructor(form: SnapshotForm<V>) {
    this.delta = deltaField(form.value, form.limits);
    this.#form = form;
    this.#value = form.value(form.limits.maxValueBytes);
  }

  get isEmpty(): boolean {
    return this.#rows.length + this.removed.length === 0;
  }

  get isFull(): boolean {
    return this.#rows.length + this.removed.length >= RECORD.rows || this.#bytes >= RECORD.bytes;
  }

  add(row: Row<V>): void {
    this.#rows.push(row);
    if (row.value !== undefined) this.#bytes += this.#value.sizeOf(row.value);
  }

  take(kind: "rows" | "changes"): Uint8Array {
    const rows = this.#rows;
    const parts = [partOf(this.delta, { context: DotSet.of(rows).toRuns(), rows, floor: 0 })];
    if (kind === "changes") parts.unshift(partOf(keysField(this.#form.limits), this.removed));
    [this.#rows, this.removed, this.#bytes] = [[], [], 0];
    return recordOf(kind, parts, this.#form.crc32);
  }
}

interface Part {
  readonly size: number;
  write(writer: Writer): void;
}

function partOf<T>(field: Field<T>, value: T): Part {
  return { size: field.sizeOf(value), write: (writer) => field.write(writer, value) };
}

function recordOf(kind: RecordKind, parts: readonly Part[], crc32: Crc32 = tableCrc32): Uint8Array {
  const length = parts.reduce((sum, { size }) => sum + size, 0);
  const bytes = new Uint8Array(RECORD_HEAD_BYTES + length);
  const writer = new Writer(bytes, RECORD_HEAD_BYTES);
  for (const part of parts) part.write(writer);
  bytes[RECORD_HEAD_BYTES - 1] = RECORD_KINDS.indexOf(kind);
  const head = new Writer(bytes);
  head.uint32(length);
  head.uint32(crc32(bytes.subarray(RECORD_HEAD_BYTES - 1)));
  return bytes;
}
