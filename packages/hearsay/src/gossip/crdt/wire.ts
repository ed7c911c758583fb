/**
 * The wire encodings of deltas and contexts, as fields for the messages of any protocol.
 *
 *     context   [[replica, [gap, length − 1, gap, length − 1, …]], …]
 *     delta     [context, floor, [[key, index of replica, number, order, value or nil, …], …]]
 *     rows      [[key, replica, number, order, value or nil, …], …]
 *
 * In a context, each range is encoded relative to the end of the previous range, so the encoding
 * cannot express unsorted ranges. In a delta, a row refers to its replica by an index into the
 * context; see `RowField`. The `rows` encoding has no context. Numbers that overflow, rows outside
 * the context, and lists that exceed the limits are malformed.
 *
 * Every replica encodes or decodes every write to a map, so this code is hand-written. It produces
 * and accepts the same bytes as a `record`.
 * @module
 */
import {
  containerHeaderSize,
  int,
  list,
  MAX_STRUCT_ENTRIES,
  NEVER_EMPTY,
  optional,
  readArrayHeader,
  skipValue,
  text,
  writeArrayHeader,
} from "../../core/codec/index.ts";
import type { Field, Reader } from "../../core/codec/index.ts";
import { DecodeError } from "../../core/kernel/index.ts";
import { NO_DELTA } from "./delta-crdt.ts";
import type { Delta, Row } from "./delta-crdt.ts";
import { isInRuns } from "./run-list.ts";
import type { DotRuns } from "./dots.ts";
import type { CrdtLimits } from "./limits.ts";
import { RowField } from "./row-field.ts";
import type { WireRow } from "./row-field.ts";
import type { ValueField } from "./values.ts";

/**
 * The number of rows in one anti-entropy comparison message. A message with more rows is invalid
 * (`tooMany`). The limit is the default of `maxEntries`.
 */
const MAX_ROWS = 1 << 20;

/** The encoding of a non-negative integer. */
const COUNT: Field<number> = /* @__PURE__ */ int(0, Number.MAX_SAFE_INTEGER);

/** Returns the encoding of a replica's causal context. */
export function contextField(limits: CrdtLimits): Field<DotRuns> {
  const { maxEntries, maxKeyBytes, maxReplicas, maxRuns } = limits;
  const name = text(maxKeyBytes);
  const ofReplica: Field<DotRuns[number]> = {
    ...NEVER_EMPTY,
    zero: ["", []],
    read(reader) {
      const fields = readArrayHeader(reader, MAX_STRUCT_ENTRIES);
      const replica = fields > 0 ? name.read(reader) : "";
      const runs = fields > 1 ? readRuns(reader, 2 * (maxRuns + maxEntries)) : [];
      for (let i = 2; i < fields; i++) skipValue(reader);
      return [replica, runs];
    },
    write(writer, { 0: replica, 1: runs }) {
      writeArrayHeader(writer, 2);
      name.write(writer, replica);
      writeArrayHeader(writer, runs.length);
      for (let i = 0; i < runs.length; i++) COUNT.write(writer, gapAt(runs, i));
    },
    sizeOf({ 0: replica, 1: runs }) {
      let size = 1 + name.sizeOf(replica) + containerHeaderSize(runs.length);
      for (let i = 0; i < runs.length; i++) size += COUNT.sizeOf(gapAt(runs, i));
      return size;
    },
  };
  return list(ofReplica, maxReplicas);
}

/**
 * Returns the encoding of a delta with the given value type. Pass `bool` for sets, and
 * `() => int()` for counters.
 */
export function deltaField<V>(value: ValueField<V>, limits: CrdtLimits): Field<Delta<V>> {
  const contexts = contextField(limits);
  const row = rowField(value, limits, int(0, limits.maxReplicas - 1));
  return {
    ...NEVER_EMPTY,
    zero: NO_DELTA,
    read(reader) {
      const fields = readArrayHeader(reader, MAX_STRUCT_ENTRIES);
      const context = fields > 0 ? contexts.read(reader) : [];
      const floor = fields > 1 ? COUNT.read(reader) : 0;
      const rows: Row<V>[] = [];
      for (
        let left = fields > 2 ? readArrayHeader(reader, limits.maxDeltaRows) : 0;
        left > 0;
        left--
      ) {
        rows.push(rowIn(context, row.read(reader)));
      }
      for (let i = 3; i < fields; i++) skipValue(reader);
      return { context, floor, rows };
    },
    write(writer, { context, floor, rows }) {
      const places = placesIn(context);
      writeArrayHeader(writer, 3);
      contexts.write(writer, context);
      COUNT.write(writer, floor);
      writeArrayHeader(writer, rows.length);
      for (const one of rows) row.write(writer, wireRowOf(one, places?.get(one.replica) ?? 0));
    },
    sizeOf({ context, floor, rows }) {
      const places = placesIn(context);
      let size = 1 + contexts.sizeOf(context) + COUNT.sizeOf(floor);
      for (const one of rows) size += row.sizeOf(wireRowOf(one, places?.get(one.replica) ?? 0));
      return size + containerHeaderSize(rows.length);
    },
  };
}

/** The encoding of rows without a context. Each row has the name of its replica. */
export function rowsField<V>(value: ValueField<V>, limits: CrdtLimits): Field<readonly Row<V>[]> {
  const row = rowField(value, limits, text(limits.maxKeyBytes));
  const named: Field<Row<V>> = {
    ...NEVER_EMPTY,
    zero: rowOf(row.zero, ""),
    read(reader) {
      const one = row.read(reader);
      return rowOf(one, one.writer);
    },
    write: (writer, one) => row.write(writer, wireRowOf(one, one.replica)),
    sizeOf: (one) => row.sizeOf(wireRowOf(one, one.replica)),
  };
  return list(named, MAX_ROWS);
}

/** The greatest integer that msgpack encodes in one byte. */
const LAST_FIXINT = 0x7f;

/**
 * Like `rowsField`, but each replica's name is written only once. Later rows refer to the name by
 * its index.
 */
export function compactRowsField<V>(
  value: ValueField<V>,
  limits: CrdtLimits,
): Field<readonly Row<V>[]> {
  const name = text(limits.maxKeyBytes);
  const row = rowField<V, string | number>(value, limits, {
    ...NEVER_EMPTY,
    zero: "",
    read: (reader) =>
      (reader.bytes[reader.at] ?? 0) <= LAST_FIXINT ? reader.uint8() : name.read(reader),
    write: (writer, one) => (typeof one === "number" ? writer.uint8(one) : name.write(writer, one)),
    sizeOf: (one) => (typeof one === "number" ? 1 : name.sizeOf(one)),
  });
  return {
    ...NEVER_EMPTY,
    zero: [],
    read(reader) {
      const names: string[] = [];
      const rows: Row<V>[] = [];
      for (let left = readArrayHeader(reader, MAX_ROWS); left > 0; left--) {
        const one = row.read(reader);
        if (typeof one.writer === "string") names.push(one.writer);
        const replica = typeof one.writer === "string" ? one.writer : names[one.writer];
        if (replica === undefined) throw new DecodeError("malformed", "a row has no replica");
        rows.push(rowOf(one, replica));
      }
      return rows;
    },
    write(writer, rows) {
      const places = new Map<string, number>();
      writeArrayHeader(writer, rows.length);
      for (const one of rows) row.write(writer, wireRowOf(one, placeOrName(one, places)));
    },
    sizeOf(rows) {
      const places = new Map<string, number>();
      let size = containerHeaderSize(rows.length);
      for (const one of rows) size += row.sizeOf(wireRowOf(one, placeOrName(one, places)));
      return size;
    },
  };
}

function placeOrName({ replica }: Row<unknown>, places: Map<string, number>): string | number {
  const place = places.get(replica);
  if (place === undefined && places.size <= LAST_FIXINT) places.set(replica, places.size);
  return place ?? replica;
}

function placesIn(context: DotRuns): ReadonlyMap<string, number> | undefined {
  return context.length === 1
    ? undefined
    : new Map(context.map(([replica], place) => [replica, place]));
}

/** @throws DecodeError */
function rowIn<V>(context: DotRuns, row: WireRow<V, number>): Row<V> {
  const { 0: replica, 1: runs } = context[row.writer] ?? ["", []];
  if (isInRuns(runs, row.number)) return rowOf(row, replica);
  throw new DecodeError("malformed", `row ${row.number} of ${replica} is not in its context`);
}

function rowField<V, W>(
  value: ValueField<V>,
  { maxKeyBytes, maxValueBytes }: CrdtLimits,
  writer: Field<W>,
): RowField<V, W> {
  return new RowField(maxKeyBytes, writer, optional(value(maxValueBytes)), optional(COUNT));
}

function wireRowOf<V, W>(row: Row<V>, writer: W): WireRow<V, W> {
  const { key, number, order, value, arrived, expires, absorbed, isDisposable } = row;
  return { key, writer, number, order, value, arrived, expires, absorbed, isDisposable };
}

/**
 * Builds a row with as few properties as possible. Nearly all rows arrive as soon as they are
 * written, and need only five properties.
 */
function rowOf<V>(wireRow: WireRow<V, unknown>, replica: string): Row<V> {
  const { key, number, order, value, arrived, expires, absorbed, isDisposable } = wireRow;
  if (isDisposable === true && expires !== undefined)
    return { key, replica, number, order, value, arrived, expires, isDisposable };
  if (absorbed !== undefined)
    return { key, replica, number, order, value, arrived, expires, absorbed };
  return arrived === undefined && expires === undefined
    ? { key, replica, number, order, value }
    : { key, replica, number, order, value, arrived, expires };
}

function gapAt(runs: readonly number[], i: number): number {
  return (runs[i] as number) - minAt(runs, i);
}

/**
 * Returns the least valid value of `runs[i]`. A range cannot end before it begins, and at least one
 * number separates it from the previous range.
 */
function minAt(runs: readonly number[], i: number): number {
  return i === 0 ? 1 : (runs[i - 1] as number) + (i % 2 === 0 ? 2 : 0);
}

/** @throws DecodeError */
function readRuns(reader: Reader, max: number): number[] {
  const count = readArrayHeader(reader, max);
  if (count % 2 === 1) throw new DecodeError("malformed", "a range of sequence numbers has no end");
  const runs: number[] = [];
  for (let i = 0; i < count; i++) {
    const number = minAt(runs, i) + COUNT.read(reader);
    if (number >= Number.MAX_SAFE_INTEGER)
      throw new DecodeError("outOfRange", "a range of sequence numbers exceeds the safe integers");
    runs.push(number);
  }
  return runs;
}
