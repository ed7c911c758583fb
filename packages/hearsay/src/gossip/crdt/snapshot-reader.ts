/**
 * Validates a snapshot in short steps, and locates its current rows. The rows stay encoded, because
 * keeping a million row objects would cost more than decoding them twice: the garbage collector
 * would have to copy the objects.
 * @see snapshot-records.ts for the format
 * @module
 */
import { crc32 as tableCrc32, Reader } from "../../core/codec/index.ts";
import type { Crc32, Field } from "../../core/codec/index.ts";
import { DecodeError } from "../../core/kernel/index.ts";
import type { Delta, Row } from "./delta-crdt.ts";
import type { DotRuns } from "./dots.ts";
import {
  HEAD,
  keysField,
  RECORD_KINDS,
  LOG_FORMAT,
  MAGIC,
  RECORD_HEAD_BYTES,
  SNAPSHOT_FORMAT,
} from "./snapshot-records.ts";
import type { RecordKind, SnapshotForm, SnapshotHead } from "./snapshot-records.ts";
import { deltaField } from "./wire.ts";

/** An encoded delta that is known to be valid. */
export interface SnapshotPage {
  readonly bytes: Uint8Array;
  /** The indexes of the rows to ignore. */
  readonly skipped: readonly number[];
}

/** The intact part of a snapshot. */
export interface SnapshotIndex {
  readonly format: number;
  readonly head: SnapshotHead | undefined;
  readonly pages: readonly SnapshotPage[];
  /** The number of rows in the pages, excluding skipped rows. */
  readonly rowCount: number;
  /** The causal context, which is empty if the snapshot is damaged. */
  readonly context: DotRuns;
  readonly floor: number;
  readonly damage: string | undefined;
}

/**
 * The size of one snapshot record in bytes, which is 16 times the size of 256 maximum-size values.
 * A longer record counts as damaged.
 */
const MAX_RECORD_BYTES = 268_435_456;
/**
 * The number of bytes of a damaged snapshot that are searched for the next intact record. Beyond
 * the limit, the rest of the file counts as damaged. The limit bounds the time spent on a file full
 * of garbage.
 */
const MAX_SEARCHED_BYTES = 1 << 26;
/**
 * The work budget of one step, about 2 ms, measured in bytes to check. `ROW_WORK` is the equivalent
 * cost of decoding a row, and `OFFSET_WORK` is the cost of trying one offset in a search.
 */
const STEP_WORK = 1 << 20;
const ROW_WORK = 384;
const OFFSET_WORK = 16;
/** Until this many rows have been decoded, each step decodes only one record. */
const COLD_ROWS = 8192;

/**
 * Builds the index of a snapshot, and yields after each step. Bytes that are not a snapshot are
 * reported as damage.
 * @throws DecodeError `unsupported` for a format that is newer than this program
 */
export function* indexSnapshot<V>(
  bytes: Uint8Array,
  form: SnapshotForm<V>,
): Generator<void, SnapshotIndex> {
  const isOurs = MAGIC.every((byte, i) => bytes[i] === byte);
  const format = bytes[MAGIC.length];
  if (!isOurs || format === undefined || format === 0) {
    const damage = "the file is not a snapshot";
    return { format: 0, head: undefined, pages: [], rowCount: 0, context: [], floor: 0, damage };
  }
  if (format > SNAPSHOT_FORMAT) {
    const message = `format ${format} is newer than this program, which reads up to ${SNAPSHOT_FORMAT}`;
    throw new DecodeError("unsupported", message);
  }
  return yield* new Indexer(bytes, form).run(format);
}

/** Decodes the rows of a page, excluding skipped rows. */
export function rowsOfPage<V>(
  { bytes, skipped }: SnapshotPage,
  delta: Field<Delta<V>>,
): readonly Row<V>[] {
  const { rows } = delta.read(new Reader(bytes));
  if (skipped.length === 0) return rows;
  const positions = new Set(skipped);
  return rows.filter((_, i) => !positions.has(i));
}

/** An intact record. */
interface Found {
  readonly kind: RecordKind;
  readonly at: number;
  readonly end: number;
}

const SEGMENT_START = [...MAGIC, LOG_FORMAT];

class Indexer<V> {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  readonly #crc32: Crc32;
  readonly #delta: Field<Delta<V>>;
  readonly #keys: Field<readonly string[]>;
  readonly #keeps: (row: Row<V>) => boolean;
  /** The keys whose rows are replaced by a later record. */
  readonly #replaced = new Set<string>();
  readonly #pages: SnapshotPage[] = [];
  #rowCount = 0;
  #head: SnapshotHead | undefined;
  #seen: Delta<V> | undefined;
  #damage: string | undefined;
  #work = 0;
  #pausedAt = 0;

  constructor(
    bytes: Uint8Array,
    { value, limits, crc32 = tableCrc32, keeps = () => true }: SnapshotForm<V>,
  ) {
    // Views of a `Buffer` are more expensive to create than views of a plain `Uint8Array`.
    this.#bytes = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.#crc32 = crc32;
    this.#keeps = keeps;
    this.#delta = deltaField(value, limits);
    this.#keys = keysField(limits);
  }

  *run(baseFormat: number): Generator<void, SnapshotIndex> {
    const records = yield* this.#records();
    // Read the newest record first, because it replaces the older rows of its keys.
    for (const found of records.toReversed()) {
      try {
        this.#read(found);
      } catch (error) {
        if (!(error instanceof DecodeError)) throw error;
        this.#damage ??= `the record at byte ${found.at} cannot be read: ${error.message}`;
      }
      if (this.#isDue()) yield;
    }
    const damage = this.#damage;
    const { context = [], floor = 0 } = (damage === undefined && this.#seen) || {};
    const format = records.at(-1)?.kind === "commit" ? LOG_FORMAT : baseFormat;
    const pages = this.#pages.toReversed();
    return { format, head: this.#head, pages, rowCount: this.#rowCount, context, floor, damage };
  }

  /** Returns the intact records, excluding the records of an interrupted last segment. */
  *#records(): Generator<void, Found[]> {
    const { length } = this.#bytes;
    const records: Found[] = [];
    let committed = 0;
    for (let at = MAGIC.length + 1; ;) {
      if (committed > 0 && committed === records.length) {
        const start = this.#bytes.subarray(at, at + SEGMENT_START.length);
        if (!start.every((byte, i) => byte === SEGMENT_START[i])) {
          this.#damage ??= "there is data after its end";
        } else if ((at += start.length) === length) return records;
      }
      const here = this.#recordAt(at);
      const found = typeof here === "object" ? here : yield* this.#search(at);
      if (typeof here === "string") {
        const isLast = committed > 0 && here === "cut off" && found === undefined;
        if (isLast && !this.#hasWrongLength(at)) return records.slice(0, committed);
        this.#damage ??= `the record at byte ${at} is ${here}`;
      }
      if (found === undefined) return records;
      records.push(found);
      if (found.kind === "end" || found.kind === "commit") committed = records.length;
      at = found.end;
      if (this.#isDue()) yield;
    }
  }

  /** @throws DecodeError */
  #read({ kind, at, end }: Found): void {
    const body = this.#bytes.subarray(at + RECORD_HEAD_BYTES, end);
    const reader = new Reader(body);
    if (kind === "head") {
      this.#head = HEAD.read(reader);
      return;
    }
    if (kind === "commit" && this.#seen !== undefined) return;
    const removed = kind === "changes" ? this.#keys.read(reader) : [];
    const bytes = body.subarray(reader.at);
    const delta = this.#delta.read(reader);
    const { rows } = delta;
    this.#work += body.length + ROW_WORK * (rows.length + removed.length);
    if (kind === "end" || kind === "commit") this.#seen ??= delta;
    const replaced = this.#replaced;
    const skipped: number[] = [];
    for (let i = 0; i < rows.length; i++) {
      const row = rows[i] as Row<V>;
      if ((replaced.size > 0 && replaced.has(row.key)) || !this.#keeps(row)) skipped.push(i);
    }
    if (skipped.length < rows.length) this.#pages.push({ bytes, skipped });
    this.#rowCount += rows.length - skipped.length;
    if (kind !== "changes") return;
    for (const key of removed) replaced.add(key);
    for (const { key } of rows) replaced.add(key);
  }

  /** Finds the next intact record after the damaged record at offset `from`. */
  *#search(from: number): Generator<void, Found | undefined> {
    const byLength = this.#recordAt(from + RECORD_HEAD_BYTES + this.#lengthAt(from));
    if (typeof byLength === "object") return byLength;
    let searched = 0;
    for (let at = from + 1; at + RECORD_HEAD_BYTES <= this.#bytes.length; at++) {
      const before = this.#work;
      const found = this.#recordAt(at);
      if (typeof found === "object") return found;
      searched += this.#work - before;
      if (searched > MAX_SEARCHED_BYTES) break;
      this.#work += OFFSET_WORK;
      if (this.#isDue()) yield;
    }
    return undefined;
  }

  #recordAt(at: number): Found | "cut off" | "corrupted" {
    const length = this.#lengthAt(at);
    const end = at + RECORD_HEAD_BYTES + length;
    if (end > this.#bytes.length) return "cut off";
    const kind = RECORD_KINDS[this.#bytes[at + RECORD_HEAD_BYTES - 1] as number];
    const isIntact = kind !== undefined && length <= MAX_RECORD_BYTES && this.#matches(at, end);
    return isIntact ? { kind, at, end } : "corrupted";
  }

  /**
   * Whether the last record only appears truncated because its length field is wrong, although all
   * of its bytes are present.
   */
  #hasWrongLength(at: number): boolean {
    const { length } = this.#bytes;
    return at + RECORD_HEAD_BYTES <= length && this.#matches(at, length);
  }

  #matches(at: number, end: number): boolean {
    this.#work += end - at;
    const checked = this.#bytes.subarray(at + RECORD_HEAD_BYTES - 1, end);
    return this.#crc32(checked) === this.#view.getUint32(at + 4);
  }

  /**
   * Returns the length of the record at an offset, or `Infinity` if its header extends past the
   * end.
   */
  #lengthAt(at: number): number {
    return at + RECORD_HEAD_BYTES > this.#bytes.length ? Infinity : this.#view.getUint32(at);
  }

  /** Whether the current step has used up its work budget. */
  #isDue(): boolean {
    // The first rows take much longer, because V8 has not compiled the code yet.
    const isCold = this.#rowCount > 0 && this.#rowCount < COLD_ROWS;
    if (!isCold && this.#work - this.#pausedAt < STEP_WORK) return false;
    this.#pausedAt = this.#work;
    return true;
  }
}
