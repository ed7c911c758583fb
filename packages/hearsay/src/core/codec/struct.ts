/**
 * Encodes records in two wire layouts that are built from the same field descriptions.
 *
 *     struct   86 "Addr" … "Incarnation" … "Meta" …    memberlist: a map with keys in byte order
 *     record   93 … … …                                hearsay: an array in the order of the table
 *
 * Decoding is as tolerant as in Go. A struct may arrive with its fields in any order, or as an
 * array. Unknown fields are skipped, and missing fields are read as their zero values. New fields
 * can therefore be appended to a record.
 * @module
 */
import { DecodeError, invariant, optionError } from "../kernel/index.ts";
import { checkField, NO_BYTES } from "./field.ts";
import type { Field } from "./field.ts";
import { lazily } from "./lazy-field.ts";
import * as read from "./msgpack-read.ts";
import * as write from "./msgpack-write.ts";
import type { Reader } from "./reader.ts";
import { encodeUtf8 } from "./utf8.ts";
import type { Writer } from "./writer.ts";

/** A field and its exact name on the wire. */
export interface NamedField<T> {
  readonly name: string;
  readonly field: Field<T>;
  /** Whether an empty value is omitted on the wire. */
  readonly omitEmpty: boolean;
}

/** The fields of `T` under their wire names, in the order in which Go declares them. */
export type StructTable<T> = { readonly [K in Exclude<keyof T, "type">]-?: NamedField<T[K]> };

/** The fields of `T`, in the order in which they are written. */
export type RecordTable<T> = { readonly [K in Exclude<keyof T, "type">]-?: Field<T[K]> };

/** A field that is always written. */
export function named<T>(name: string, field: Field<T>): NamedField<T> {
  return { name, field, omitEmpty: false };
}

/** A field that is left out when empty, as Go's `omitempty` does. */
export function omittable<T>(name: string, field: Field<T>): NamedField<T> {
  return { name, field, omitEmpty: true };
}

/** A map of named fields: memberlist's layout. */
export function struct<T extends object>(table: StructTable<T>): Field<T> {
  return lazily(() => new StructField<T>(undefined, namedSlots(table)));
}

/**
 * An array of fields: the layout of hearsay's messages.
 * @param added trailing fields that later versions added, which are omitted when empty
 */
export function record<T extends object>(table: RecordTable<T>, added = 0): Field<T> {
  checkTable(table);
  return lazily(() => new RecordField<T>(undefined, slots(table), added));
}

/** The description of a field in either layout: its property name and its encoding. */
export interface Slot {
  readonly property: string;
  readonly field: Field<unknown>;
  readonly omitEmpty: boolean;
  /** The wire name with its msgpack header. It is empty in a record. */
  readonly key: Uint8Array;
}

type Values = Record<string, unknown>;

/** The maximum number of fields of a struct. Each needs one bit of a 31-bit mask. */
const MAX_FIELDS = 31;

/** The maximum number of entries of a received struct. Memberlist's structs have fewer than ten. */
export const MAX_STRUCT_ENTRIES = 1024;

/** Tables are compiled on first use, which is too late to report a mistake. */
export function checkTable(table: object): void {
  if (typeof table !== "object" || table === null) {
    throw optionError("fields", "an object such as { key: text(64) }", table);
  }
  for (const [property, field] of Object.entries(table)) checkField(property, field);
}

export function slots<T>(table: RecordTable<T>): Slot[] {
  const fields = table as Readonly<Record<string, Field<unknown>>>;
  return Object.entries(fields).map(([property, field]) => {
    return { property, field, omitEmpty: false, key: NO_BYTES };
  });
}

export function namedSlots<T>(table: StructTable<T>): Slot[] {
  const fields = table as Readonly<Record<string, NamedField<unknown>>>;
  return Object.entries(fields).map(([property, { name, field, omitEmpty }]) => {
    return { property, field, omitEmpty, key: structKey(name) };
  });
}

/** The name of a field with its msgpack header. */
export function structKey(name: string): Uint8Array {
  const text = encodeUtf8(name);
  invariant(text.length < 32, `the wire name ${name} is too long for a short header`);
  return new Uint8Array([0xa0 | text.length, ...text]);
}

/** The base class of both layouts. It implements reading and builds the zero value. */
abstract class SlotField<T extends object> implements Field<T> {
  readonly zero: T;
  readonly mandatory: boolean;
  protected readonly declared: readonly Slot[];
  /** Bit `i` is set when a value without `declared[i]` is malformed. */
  readonly #mandatory: number;
  readonly #type: string | undefined;

  constructor(type: string | undefined, declared: readonly Slot[]) {
    invariant(declared.length <= MAX_FIELDS, `a struct of ${declared.length} fields`);
    const zero: Values = type === undefined ? {} : { type };
    let mandatory = 0;
    for (const [i, { property, field }] of declared.entries()) {
      zero[property] = field.zero;
      if (field.mandatory) mandatory |= 1 << i;
    }
    this.zero = zero as T;
    this.declared = declared;
    this.#type = type;
    this.#mandatory = mandatory;
    this.mandatory = mandatory !== 0;
  }

  read(reader: Reader): T {
    const isArray = reader.at < reader.end && read.isArray(reader.bytes[reader.at] as number);
    // Copying the zero value costs as much as reading the fields. Skip the copy for an array,
    // because reading an array sets every field.
    const value: Values = isArray ? {} : { ...(this.zero as Values) };
    let seen = 0;
    if (isArray) seen = this.#readArray(reader, value);
    else if (!read.readNil(reader)) seen = this.readMap(reader, value);
    if ((seen & this.#mandatory) !== this.#mandatory) {
      throw new DecodeError("malformed", "a required field is missing");
    }
    return value as T;
  }

  abstract write(writer: Writer, value: T): void;
  abstract sizeOf(value: T): number;

  isEmpty(): boolean {
    return false;
  }

  /**
   * Reads the entries of a map into `values`. Returns a bit set of the fields that were present.
   */
  protected abstract readMap(reader: Reader, values: Values): number;

  #readArray(reader: Reader, values: Values): number {
    const { declared } = this;
    const count = read.readArrayHeader(reader, MAX_STRUCT_ENTRIES);
    const known = Math.min(count, declared.length);
    if (this.#type !== undefined) values["type"] = this.#type;
    for (let i = 0; i < declared.length; i++) {
      const { property, field } = declared[i] as Slot;
      try {
        values[property] = i < known ? field.read(reader) : field.zero;
      } catch (error) {
        if (error instanceof DecodeError) {
          error.field = error.field === undefined ? property : `${property}.${error.field}`;
        }
        throw error;
      }
    }
    for (let i = known; i < count; i++) read.skipValue(reader);
    return (1 << known) - 1;
  }
}

export class StructField<T extends object> extends SlotField<T> {
  readonly #sorted: readonly Slot[];
  /** For each slot in `#sorted`, the bit that corresponds to its index in `declared`. */
  readonly #bits: readonly number[];
  readonly #fixedSize: number;

  constructor(type: string | undefined, declared: readonly Slot[]) {
    super(type, declared);
    this.#sorted = declared.toSorted((a, b) => compareKeys(a.key, b.key));
    this.#bits = this.#sorted.map((slot) => 1 << declared.indexOf(slot));
    this.#fixedSize = declared.reduce(
      (sum, slot) => sum + (slot.omitEmpty ? 0 : slot.key.length),
      0,
    );
  }

  write(writer: Writer, value: T): void {
    const values = value as unknown as Values;
    const header = writer.at;
    let count = 0;
    write.writeMapHeader(writer, this.#sorted.length);
    for (const { property, key, field, omitEmpty } of this.#sorted) {
      const one = values[property];
      if (omitEmpty && field.isEmpty(one)) continue;
      writer.raw(key);
      field.write(writer, one);
      count++;
    }
    this.#patchCount(writer, header, count);
  }

  sizeOf(value: T): number {
    const values = value as unknown as Values;
    let size = write.containerHeaderSize(this.#sorted.length) + this.#fixedSize;
    for (const { property, key, field, omitEmpty } of this.declared) {
      const one = values[property];
      if (!omitEmpty) size += field.sizeOf(one);
      else if (!field.isEmpty(one)) size += key.length + field.sizeOf(one);
    }
    return size;
  }

  protected readMap(reader: Reader, values: Values): number {
    const sorted = this.#sorted;
    let seen = 0;
    let next = 0;
    for (let left = read.readMapHeader(reader, MAX_STRUCT_ENTRIES); left > 0; left--) {
      const at = this.#findKey(reader, next);
      if (at < 0) {
        read.skipValue(reader);
        continue;
      }
      const { property, field } = sorted[at] as Slot;
      values[property] = field.read(reader);
      seen |= this.#bits[at] as number;
      next = at + 1;
    }
    return seen;
  }

  /**
   * Reads a key, and returns its index in `#sorted` or -1. Peers usually send sorted keys, so the
   * search starts after the previous one.
   */
  #findKey(reader: Reader, next: number): number {
    const sorted = this.#sorted;
    for (let i = 0; i < sorted.length; i++) {
      const at = next + i < sorted.length ? next + i : next + i - sorted.length;
      if (passKey(reader, (sorted[at] as Slot).key)) return at;
    }
    // No key matched in the short form, so the name is unknown or is encoded as str8, str16 or bin.
    const length = read.readRawHeader(reader, Infinity);
    if (length < 0) throw new DecodeError("malformed", "a field without a name");
    const start = reader.at;
    reader.skip(length);
    return sorted.findIndex(({ key }) => {
      return key.length === length + 1 && startsWith(reader.bytes, start, key, 1);
    });
  }

  /**
   * Corrects the count in the map header, which was written before empty fields were omitted. The
   * size of the header does not change.
   */
  #patchCount(writer: Writer, header: number, count: number): void {
    if (count === this.#sorted.length) return;
    if (this.#sorted.length < 16) writer.bytes[header] = 0x80 | count;
    else {
      writer.bytes[header + 1] = count >>> 8;
      writer.bytes[header + 2] = count;
    }
  }
}

export class RecordField<T extends object> extends SlotField<T> {
  /** The number of fields that are always written. */
  readonly #minFields: number;

  constructor(type: string | undefined, declared: readonly Slot[], added = 0) {
    super(type, declared);
    this.#minFields = declared.length - added;
  }

  write(writer: Writer, value: T): void {
    const values = value as unknown as Values;
    const count = this.#countOf(values);
    write.writeArrayHeader(writer, count);
    for (let i = 0; i < count; i++) {
      const { property, field } = this.declared[i] as Slot;
      field.write(writer, values[property]);
    }
  }

  sizeOf(value: T): number {
    const values = value as unknown as Values;
    const count = this.#countOf(values);
    let size = write.containerHeaderSize(count);
    for (let i = 0; i < count; i++) {
      const { property, field } = this.declared[i] as Slot;
      size += field.sizeOf(values[property]);
    }
    return size;
  }

  /**
   * Returns the number of fields to write. Empty trailing fields that later versions added are
   * omitted.
   */
  #countOf(values: Values): number {
    let count = this.declared.length;
    for (; count > this.#minFields; count--) {
      const { property, field } = this.declared[count - 1] as Slot;
      if (!field.isEmpty(values[property])) break;
    }
    return count;
  }

  protected readMap(): number {
    throw new DecodeError("malformed", "expected an array of fields");
  }
}

/** Consumes `key` if the next bytes equal it. */
export function passKey(reader: Reader, key: Uint8Array): boolean {
  if (reader.at + key.length > reader.end || !startsWith(reader.bytes, reader.at, key, 0))
    return false;
  reader.at += key.length;
  return true;
}

function startsWith(bytes: Uint8Array, at: number, key: Uint8Array, from: number): boolean {
  for (let i = from; i < key.length; i++) {
    if (bytes[at + i - from] !== key[i]) return false;
  }
  return true;
}

/** Compares two keys by the bytes of their names, ignoring the header that encodes the length. */
function compareKeys(a: Uint8Array, b: Uint8Array): number {
  const end = Math.min(a.length, b.length);
  for (let i = 1; i < end; i++) {
    const difference = (a[i] as number) - (b[i] as number);
    if (difference !== 0) return difference;
  }
  return a.length - b.length;
}
