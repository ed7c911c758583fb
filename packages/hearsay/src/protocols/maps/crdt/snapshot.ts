/**
 * A replicated value on a disk: what a process finds of it after a crash.
 *
 *     ┌──────────┬────────┬─────────────────┬─────────────────┬───┬─────────────────┐
 *     │ "hsmap\n"│ format │ record: head    │ record: rows    │ … │ record: end     │
 *     └──────────┴────────┴─────────────────┴─────────────────┴───┴─────────────────┘
 *       6 bytes    1        │
 *                           └─ length (4 bytes)  CRC-32 (4)  kind (1)  what it says
 *
 * Each record of rows is a delta of its own, and its context is the dots of its rows. So a damaged
 * record costs its own rows and no others. The context of the whole comes last and counts only if
 * every record before it is whole: otherwise a lost row would pass for one that was deleted.
 *
 * Format 1 has no head. A format newer than this program is refused completely.
 * @module
 */
import {
  crc32 as tableCrc32,
  encodeUtf8,
  int,
  Reader,
  record,
  text,
  Writer,
} from "../../../core/codec/index.ts";
import type { Crc32, Field } from "../../../core/codec/index.ts";
import { DecodeError } from "../../../core/kernel/index.ts";
import { NO_DELTA } from "./delta-crdt.ts";
import type { Delta, Row } from "./delta-crdt.ts";
import { DotSet } from "./dots.ts";
import type { CrdtLimits } from "./limits.ts";
import type { ValueField } from "./values.ts";
import { deltaField } from "./wire.ts";

/** The version of the snapshots that this version writes. */
export const SNAPSHOT_FORMAT = 2;

/** Data about the whole snapshot. */
export interface SnapshotHead {
  /** What it is a snapshot of: a file under another's name is not taken for it. */
  readonly of: string;
  /** Ms since 1970, by the clock of its writer. */
  readonly writtenAtMs: number;
}

export interface Snapshot<V> {
  readonly format: number;
  /** Nothing in format 1. */
  readonly head: SnapshotHead | undefined;
  /** What could be read. */
  readonly saved: Delta<V>;
  /** The damage in words; nothing for an intact snapshot. */
  readonly damage: string | undefined;
}

/** Everything needed to write and read a snapshot. */
export interface SnapshotForm<V> {
  readonly value: ValueField<V>;
  readonly limits: CrdtLimits;
  /** @default a table in JavaScript */
  readonly crc32?: Crc32 | undefined;
  /** Sees each row that is read, and decides whether it stays in memory. @default all do */
  readonly keeps?: ((row: Row<V>) => boolean) | undefined;
}

const MAGIC = encodeUtf8("hsmap\n");
/** Length, CRC and kind, as in the diagram above. */
const RECORD_HEAD_BYTES = 9;
/** A record ends after so many rows, or bytes of values. Making one takes about 1 ms. */
const RECORD = { rows: 256, bytes: 256 << 10 } as const;
/**
 * Bytes of one record of a snapshot. A longer one counts as damaged. 16 times 256 of the largest
 * values.
 */
const MAX_RECORD_BYTES = 268_435_456;
/** Bytes of the name in a snapshot. A longer one counts as damaged. Far above the name of a map. */
const MAX_HEAD_TEXT = 4096;

type RecordKind = "head" | "rows" | "end";
const KINDS: readonly RecordKind[] = ["head", "rows", "end"];

const HEAD = record<SnapshotHead>({
  of: text(MAX_HEAD_TEXT),
  writtenAtMs: int(0, Number.MAX_SAFE_INTEGER),
});

/** The bytes of a snapshot, piece by piece, so that other work can run in between. */
export function* snapshotPieces<V>(
  saved: Delta<V>,
  head: SnapshotHead,
  form: SnapshotForm<V>,
): Generator<Uint8Array> {
  const delta = deltaField(form.value, form.limits);
  const { crc32 = tableCrc32 } = form;
  yield new Uint8Array([...MAGIC, SNAPSHOT_FORMAT]);
  yield recordOf("head", HEAD, head, crc32);
  const field = form.value(form.limits.maxValueBytes);
  for (let next = 0; next < saved.rows.length;) {
    const first = next;
    const end = Math.min(first + RECORD.rows, saved.rows.length);
    for (let bytes = 0; next < end && bytes < RECORD.bytes; next++) {
      const value = saved.rows[next]?.value;
      if (value !== undefined) bytes += field.sizeOf(value);
    }
    const rows = saved.rows.slice(first, next);
    yield recordOf("rows", delta, { context: DotSet.of(rows).toRuns(), rows, floor: 0 }, crc32);
  }
  const { context, floor } = saved;
  yield recordOf("end", delta, { context, rows: [], floor }, crc32);
}

/**
 * Reads the intact part of a snapshot. Bytes that are no snapshot count as damage.
 * @throws DecodeError `unsupported` for a format that is newer than this program
 */
export function readSnapshot<V>(bytes: Uint8Array, form: SnapshotForm<V>): Snapshot<V> {
  const isOurs = MAGIC.every((byte, i) => bytes[i] === byte);
  const format = bytes[MAGIC.length];
  if (!isOurs || format === undefined || format === 0) {
    return { format: 0, head: undefined, saved: NO_DELTA, damage: "this is no snapshot" };
  }
  if (format > SNAPSHOT_FORMAT) {
    const message = `format ${format} is newer than this program, which reads up to ${SNAPSHOT_FORMAT}`;
    throw new DecodeError("unsupported", message);
  }
  const reading = new Reading(bytes, MAGIC.length + 1, form);
  return { format, ...reading.run() };
}

/** A record that is whole. */
interface Found {
  readonly kind: RecordKind;
  readonly body: Uint8Array;
  /** Where the next one begins. */
  readonly end: number;
}

/**
 * Bytes of a damaged snapshot that are searched for the next intact record. After them, the rest of
 * the file counts as damaged. It bounds the time for a file of garbage.
 */
const MAX_SEARCHED_BYTES = 1 << 26;

class Reading<V> {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  readonly #crc32: Crc32;
  readonly #delta: Field<Delta<V>>;
  readonly #keeps: (row: Row<V>) => boolean;
  readonly #rows: Row<V>[] = [];
  readonly #context = new DotSet();
  #at: number;
  #floor = 0;
  #head: SnapshotHead | undefined;
  #damage: string | undefined;
  #searched = 0;

  constructor(
    bytes: Uint8Array,
    at: number,
    { value, limits, crc32 = tableCrc32, keeps = () => true }: SnapshotForm<V>,
  ) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.#at = at;
    this.#crc32 = crc32;
    this.#keeps = keeps;
    this.#delta = deltaField(value, limits);
  }

  run(): Omit<Snapshot<V>, "format"> {
    for (let isOver = false; !isOver;) {
      const found = this.#next();
      if (found === undefined) break;
      isOver = found.kind === "end";
      try {
        this.#read(found);
      } catch (error) {
        if (!(error instanceof DecodeError)) throw error;
        this.#damage ??= `the record at byte ${this.#at} cannot be read: ${error.message}`;
      }
      this.#at = found.end;
      if (isOver && found.end < this.#bytes.length) this.#damage ??= "there is more behind its end";
    }
    const saved = { context: this.#context.toRuns(), rows: this.#rows, floor: this.#floor };
    return { head: this.#head, saved, damage: this.#damage };
  }

  /** @throws DecodeError */
  #read({ kind, body }: Found): void {
    const reader = new Reader(body, 1);
    if (kind === "head") {
      this.#head = HEAD.read(reader);
      return;
    }
    const { rows, context, floor } = this.#delta.read(reader);
    if (kind === "end" && this.#damage !== undefined) return;
    for (const row of rows) if (this.#keeps(row)) this.#rows.push(row);
    this.#context.addAll(DotSet.from(context));
    this.#floor = Math.max(this.#floor, floor);
  }

  /** The record here, or the next one that is whole. */
  #next(): Found | undefined {
    const here = this.#recordAt(this.#at);
    if (typeof here === "object") return here;
    this.#damage ??= `the record at byte ${this.#at} is ${here}`;
    const byLength = this.#recordAt(this.#at + RECORD_HEAD_BYTES + this.#lengthAt(this.#at));
    if (typeof byLength === "object") return byLength;
    this.#searched = 0;
    for (let at = this.#at + 1; at + RECORD_HEAD_BYTES <= this.#bytes.length; at++) {
      const found = this.#recordAt(at);
      if (typeof found === "object") return found;
      if (this.#searched > MAX_SEARCHED_BYTES) break;
    }
    return undefined;
  }

  #recordAt(at: number): Found | "cut off" | "not as it was written" {
    const length = this.#lengthAt(at);
    const end = at + RECORD_HEAD_BYTES + length;
    if (end > this.#bytes.length) return "cut off";
    const kind = KINDS[this.#bytes[at + RECORD_HEAD_BYTES - 1] as number];
    if (kind === undefined || length > MAX_RECORD_BYTES) return "not as it was written";
    const body = this.#bytes.subarray(at + RECORD_HEAD_BYTES - 1, end);
    this.#searched += body.length;
    if (this.#crc32(body) !== this.#view.getUint32(at + 4)) return "not as it was written";
    return { kind, body, end };
  }

  /** Infinity behind the end. */
  #lengthAt(at: number): number {
    return at + RECORD_HEAD_BYTES > this.#bytes.length ? Infinity : this.#view.getUint32(at);
  }
}

/** What two snapshots of one value have together. */
export function joinSaved<V>(older: Delta<V>, newer: Delta<V>): Delta<V> {
  const context = DotSet.from(older.context);
  context.addAll(DotSet.from(newer.context));
  return {
    context: context.toRuns(),
    rows: [...older.rows, ...newer.rows],
    floor: Math.max(older.floor, newer.floor),
  };
}

function recordOf<T>(kind: RecordKind, field: Field<T>, value: T, crc32: Crc32): Uint8Array {
  const length = field.sizeOf(value);
  const bytes = new Uint8Array(RECORD_HEAD_BYTES + length);
  const writer = new Writer(bytes, RECORD_HEAD_BYTES);
  field.write(writer, value);
  bytes[RECORD_HEAD_BYTES - 1] = KINDS.indexOf(kind);
  const head = new Writer(bytes);
  head.uint32(length);
  head.uint32(crc32(bytes.subarray(RECORD_HEAD_BYTES - 1)));
  return bytes;
}
