/**
 * Deltas and contexts on the wire, as fields that a message of any protocol may have.
 *
 *     context   [[replica, [gap, length − 1, gap, length − 1, …]], …]        runs, each from the end of the one before
 *     delta     [context, floor, [[key, index of replica, number, order, value or nil, …], …]]        see `RowField`
 *     rows      [[key, replica, number, order, value or nil, …], …]                                   without a context
 *
 * A row names its replica by its place in the context, where it must be. Runs in the wrong order cannot be
 * written down; numbers that run over, rows outside the context and more of anything than the limits allow
 * are malformed.
 * @module
 */
import { int, list, optional, record, text } from "../codec/index.ts";
import type { Field, Reader, Writer } from "../codec/index.ts";
import { DecodeError } from "../kernel/index.ts";
import type { Delta, Row } from "./delta-crdt.ts";
import { isInRuns } from "./dots.ts";
import type { DotRuns } from "./dots.ts";
import type { CrdtLimits } from "./limits.ts";
import { RowField } from "./row-field.ts";
import type { WireRow } from "./row-field.ts";
import type { ValueField } from "./values.ts";

/** Rows of one message of a comparison. A message with more is invalid (`tooMany`). The default of `maxEntries`. */
const MAX_ROWS = 1 << 20;

interface WireRuns {
  readonly replica: string;
  readonly numbers: readonly number[];
}

interface WireDelta<V> {
  readonly context: DotRuns;
  readonly floor: number;
  /** Each with the place of its replica in the context. */
  readonly rows: readonly WireRow<V, number>[];
}

/** The context of a replica. */
export function contextField(limits: CrdtLimits): Field<DotRuns> {
  const { maxEntries, maxKeyBytes, maxReplicas, maxRuns } = limits;
  const runs = record<WireRuns>({
    replica: text(maxKeyBytes),
    numbers: list(count(), 2 * (maxRuns + maxEntries)),
  });
  return converted(list(runs, maxReplicas), {
    write: (context: DotRuns) =>
      context.map(([replica, numbers]) => ({ replica, numbers: toGaps(numbers) })),
    read: (rows: readonly WireRuns[]) =>
      rows.map(({ replica, numbers }) => [replica, fromGaps(numbers)] as const),
  });
}

/** A delta of a type with such values: `bool` for sets, `() => int()` for counters. */
export function deltaField<V>(value: ValueField<V>, limits: CrdtLimits): Field<Delta<V>> {
  const row = rowField(value, limits, int(0, limits.maxReplicas - 1));
  const delta = record<WireDelta<V>>({
    context: contextField(limits),
    floor: count(),
    rows: list(row, limits.maxDeltaRows),
  });
  return converted(delta, { write: toWire, read: fromWire });
}

function toWire<V>({ context, floor, rows }: Delta<V>): WireDelta<V> {
  const places =
    context.length === 1 ? undefined : new Map(context.map(([replica], place) => [replica, place]));
  const wireRows = rows.map((row) => wireRowOf(row, places?.get(row.replica) ?? 0));
  return { context, floor, rows: wireRows };
}

function fromWire<V>({ context, floor, rows }: WireDelta<V>): Delta<V> {
  const dotted = rows.map((row): Row<V> => {
    const { writer, number } = row;
    const [replica, runs] = context[writer] ?? ["", []];
    if (!isInRuns(runs, number)) {
      throw new DecodeError("malformed", `row ${number} of ${replica} is not in its context`);
    }
    return rowOf(row, replica);
  });
  return { context, floor, rows: dotted };
}

/** Rows that stand for themselves, each with the name of its replica. */
export function rowsField<V>(value: ValueField<V>, limits: CrdtLimits): Field<readonly Row<V>[]> {
  const row = rowField(value, limits, text(limits.maxKeyBytes));
  return converted(list(row, MAX_ROWS), {
    write: (rows: readonly Row<V>[]) => rows.map((one) => wireRowOf(one, one.replica)),
    read: (rows: readonly WireRow<V, string>[]) => rows.map((one) => rowOf(one, one.writer)),
  });
}

function rowField<V, W>(
  value: ValueField<V>,
  { maxKeyBytes, maxValueBytes }: CrdtLimits,
  writer: Field<W>,
): RowField<V, W> {
  return new RowField(maxKeyBytes, writer, optional(value(maxValueBytes)), optional(count()));
}

function wireRowOf<V, W>(row: Row<V>, writer: W): WireRow<V, W> {
  const { key, number, order, value, arrived, expires, absorbed } = row;
  return { key, writer, number, order, value, arrived, expires, absorbed };
}

/** Nearly all rows arrive when they are written, and have no more than five properties. */
function rowOf<V>(wireRow: WireRow<V, unknown>, replica: string): Row<V> {
  const { key, number, order, value, arrived, expires, absorbed } = wireRow;
  const row = { key, replica, number, order, value };
  if (absorbed !== undefined) return { ...row, arrived, expires, absorbed };
  return arrived === undefined && expires === undefined ? row : { ...row, arrived, expires };
}

function toGaps(runs: readonly number[]): number[] {
  const gaps: number[] = [];
  for (let i = 0, end = 0; i < runs.length; i += 2) {
    const first = runs[i] as number;
    const last = runs[i + 1] as number;
    gaps.push(first - end - 1, last - first);
    end = last + 1;
  }
  return gaps;
}

function fromGaps(gaps: readonly number[]): number[] {
  if (gaps.length % 2 !== 0) throw new DecodeError("malformed", "a run without an end");
  const runs: number[] = [];
  for (let i = 0, end = 0; i < gaps.length; i += 2) {
    const first = end + (gaps[i] as number) + 1;
    const last = first + (gaps[i + 1] as number);
    if (last >= Number.MAX_SAFE_INTEGER) throw new DecodeError("outOfRange", "a run without end");
    runs.push(first, last);
    end = last + 1;
  }
  return runs;
}

/** An integer that is never negative. */
function count(): Field<number> {
  return int(0, Number.MAX_SAFE_INTEGER);
}

interface Conversion<A, B> {
  write(value: A): B;
  /** @throws DecodeError */
  read(value: B): A;
}

/** A field for another form of what `field` carries. What was measured is written next, and so it is converted once. */
function converted<A, B>(field: Field<B>, { read, write }: Conversion<A, B>): Field<A> {
  let measured: { readonly value: A; readonly form: B } | undefined;
  return {
    zero: read(field.zero),
    mandatory: field.mandatory,
    read: (reader: Reader) => read(field.read(reader)),
    write: (writer: Writer, value: A) => {
      const form = measured?.value === value ? measured.form : write(value);
      measured = undefined;
      field.write(writer, form);
    },
    sizeOf: (value: A) => {
      const form = write(value);
      measured = { value, form };
      return field.sizeOf(form);
    },
    isEmpty: (value: A) => field.isEmpty(write(value)),
  };
}
