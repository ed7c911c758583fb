/**
 * The wire encoding of a row, with a hand-written encoder and decoder.
 *
 *     [key, writer, number, order, value or nil, arrived or nil, expires or nil, absorbed]
 *
 * The last three are left out where they are empty.
 *
 * The bytes equal those of a `record` with these fields. Encoding rows dominates the CPU time of
 * maps, and this code is twice as fast.
 * @module
 */
import { int, list, optional, readInt, readKey, record, text } from "../../core/codec/index.ts";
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
}

/**
 * Absorbed sums in a row of a counter. Only the oldest format has such sums, and never more
 * than this many. A row with more is invalid (`tooMany`).
 */
const MAX_ABSORBED_SUMS = 16;
/** Headers of arrays of five and of seven. */
const [SHORTEST, LONGEST] = [0x95, 0x97];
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
  /** For rows of other lengths: with absorbed sums, or of later versions. */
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
      { key, writer, number: NUMBER, order: COUNT, value, arrived: time, expires: time, absorbed },
      3,
    );
    this.#maxKeyBytes = maxKeyBytes;
    this.#key = key;
    this.#writer = writer;
    this.#value = value;
    this.#time = time;
    this.zero = this.#table.zero;
  }

  read(reader: Reader): WireRow<V, W> {
    const head = reader.at < reader.end ? (reader.bytes[reader.at] as number) : 0;
    if (head < SHORTEST || head > LONGEST) return this.#table.read(reader);
    reader.at++;
    const key = readKey(reader, this.#maxKeyBytes);
    const writer = this.#writer.read(reader);
    const number = readInt(reader, 1, Number.MAX_SAFE_INTEGER);
    const order = readInt(reader, 0, Number.MAX_SAFE_INTEGER);
    const value = this.#value.read(reader);
    const arrived = head > SHORTEST ? this.#time.read(reader) : undefined;
    const expires = head === LONGEST ? this.#time.read(reader) : undefined;
    return { key, writer, number, order, value, arrived, expires, absorbed: undefined };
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
    if (head === LONGEST) this.#time.write(writer, expires);
  }

  sizeOf(row: WireRow<V, W>): number {
    if (row.absorbed !== undefined) return this.#table.sizeOf(row);
    const head = headOf(row);
    const { key, writer, number, order, value, arrived, expires } = row;
    let size = 1 + this.#key.sizeOf(key) + this.#writer.sizeOf(writer) + this.#value.sizeOf(value);
    size += NUMBER.sizeOf(number) + COUNT.sizeOf(order);
    if (head > SHORTEST) size += this.#time.sizeOf(arrived);
    return head === LONGEST ? size + this.#time.sizeOf(expires) : size;
  }

  isEmpty(): boolean {
    return false;
  }
}

function headOf({ arrived, expires }: WireRow<unknown, unknown>): number {
  if (expires !== undefined) return LONGEST;
  return arrived === undefined ? SHORTEST : SHORTEST + 1;
}
