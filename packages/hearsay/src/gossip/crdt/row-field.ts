/**
 * The wire encoding of a row, with a hand-written encoder and decoder.
 *
 *     [key, writer, number, order, value or nil,
 *      arrived or nil, expires or nil, absorbed or nil, isDisposable]
 *
 * The last four fields are omitted from the end if they are empty.
 *
 * The bytes equal those of a `record` with these fields. Encoding rows dominates the CPU time of
 * maps, and this code is twice as fast as a `record`.
 * @module
 */
import {
  bool,
  int,
  list,
  optional,
  readInt,
  readKey,
  record,
  text,
} from "../../core/codec/index.ts";
import type { Field, Reader, Writer } from "../../core/codec/index.ts";
import type { AbsorbedSum } from "./delta-crdt.ts";

/** A row with its writer, given as a replica's name or as an index into a context. */
export interface WireRow<V, W> {
  readonly key: string;
  readonly writer: W;
  readonly number: number;
  readonly order: number;
  readonly value: V | undefined;
  readonly arrived: number | undefined;
  readonly expires: number | undefined;
  readonly absorbed: readonly AbsorbedSum[] | undefined;
  readonly isDisposable: boolean | undefined;
}

/**
 * The number of absorbed sums in a row of a counter. Only the oldest format has such sums, and it
 * never has more than this many. A row with more is invalid (`tooMany`).
 */
const MAX_ABSORBED_SUMS = 16;
/** The msgpack headers of arrays with five, seven and nine elements. */
const [SHORTEST, EXPIRING, DISPOSABLE] = [0x95, 0x97, 0x99];
const FLAG: Field<boolean | undefined> = /* @__PURE__ */ optional(/* @__PURE__ */ bool());
const NUMBER: Field<number> = /* @__PURE__ */ int(1, Number.MAX_SAFE_INTEGER);
const COUNT: Field<number> = /* @__PURE__ */ int(0, Number.MAX_SAFE_INTEGER);

export class RowField<V, W> implements Field<WireRow<V, W>> {
  readonly zero: WireRow<V, W>;
  readonly mandatory = false;
  readonly #maxKeyBytes: number;
  readonly #key: Field<string>;
  readonly #writer: Field<W>;
  readonly #value: Field<V | undefined>;
  readonly #time: Field<number | undefined>;
  readonly #absorbed: Field<readonly AbsorbedSum[] | undefined>;
  /** The generic encoding, which handles rows with absorbed sums and rows from later versions. */
  readonly #table: Field<WireRow<V, W>>;

  constructor(
    maxKeyBytes: number,
    writer: Field<W>,
    value: Field<V | undefined>,
    time: Field<number | undefined>,
  ) {
    const key = text(maxKeyBytes);
    const sum = record<AbsorbedSum>({ replica: key, number: NUMBER, arrived: COUNT });
    const absorbed = optional(list(sum, MAX_ABSORBED_SUMS));
    this.#table = record<WireRow<V, W>>(
      {
        key,
        writer,
        number: NUMBER,
        order: COUNT,
        value,
        arrived: time,
        expires: time,
        absorbed,
        isDisposable: FLAG,
      },
      4,
    );
    this.#absorbed = absorbed;
    this.#maxKeyBytes = maxKeyBytes;
    this.#key = key;
    this.#writer = writer;
    this.#value = value;
    this.#time = time;
    this.zero = this.#table.zero;
  }

  read(reader: Reader): WireRow<V, W> {
    const head = reader.at < reader.end ? (reader.bytes[reader.at] as number) : 0;
    if (head < SHORTEST || head > DISPOSABLE) return this.#table.read(reader);
    reader.at++;
    const key = readKey(reader, this.#maxKeyBytes);
    const writer = this.#writer.read(reader);
    const number = readInt(reader, 1, Number.MAX_SAFE_INTEGER);
    const order = readInt(reader, 0, Number.MAX_SAFE_INTEGER);
    const value = this.#value.read(reader);
    const arrived = head > SHORTEST ? this.#time.read(reader) : undefined;
    const expires = head >= EXPIRING ? this.#time.read(reader) : undefined;
    const absorbed = head > EXPIRING ? this.#absorbed.read(reader) : undefined;
    const isDisposable = head === DISPOSABLE ? FLAG.read(reader) : undefined;
    return { key, writer, number, order, value, arrived, expires, absorbed, isDisposable };
  }

  write(writer: Writer, row: WireRow<V, W>): void {
    if (row.absorbed !== undefined) return this.#table.write(writer, row);
    const { arrived, expires } = row;
    const head = headOf(row);
    writer.uint8(head);
    this.#key.write(writer, row.key);
    this.#writer.write(writer, row.writer);
    NUMBER.write(writer, row.number);
    COUNT.write(writer, row.order);
    this.#value.write(writer, row.value);
    if (head > SHORTEST) this.#time.write(writer, arrived);
    if (head >= EXPIRING) this.#time.write(writer, expires);
    if (head !== DISPOSABLE) return;
    this.#absorbed.write(writer, undefined);
    FLAG.write(writer, true);
  }

  sizeOf(row: WireRow<V, W>): number {
    if (row.absorbed !== undefined) return this.#table.sizeOf(row);
    const head = headOf(row);
    const { key, writer, number, order, value, arrived, expires } = row;
    let size = 1 + this.#key.sizeOf(key) + this.#writer.sizeOf(writer) + this.#value.sizeOf(value);
    size += NUMBER.sizeOf(number) + COUNT.sizeOf(order);
    if (head > SHORTEST) size += this.#time.sizeOf(arrived);
    if (head >= EXPIRING) size += this.#time.sizeOf(expires);
    return head === DISPOSABLE ? size + 2 : size;
  }

  isEmpty(): boolean {
    return false;
  }
}

function headOf({ arrived, expires, isDisposable }: WireRow<unknown, unknown>): number {
  if (isDisposable === true) return DISPOSABLE;
  if (expires !== undefined) return EXPIRING;
  return arrived === undefined ? SHORTEST : SHORTEST + 1;
}
