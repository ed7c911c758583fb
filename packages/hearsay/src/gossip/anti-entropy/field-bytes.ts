/**
 * Values of a field as bytes, and back.
 * @module
 */
import { Reader, Writer } from "../../core/codec/index.ts";
import type { Field } from "../../core/codec/index.ts";
import type { Slab } from "../../core/kernel/index.ts";

export function writeField<T>(field: Field<T>, value: T, slab?: Slab): Uint8Array {
  const size = field.sizeOf(value);
  const writer = new Writer(slab?.room(size) ?? new Uint8Array(size));
  field.write(writer, value);
  return writer.bytes;
}

/** Like `writeField`, but prefixes the encoded value with the type byte `tag`. */
export function writeTagged<T>(tag: number, field: Field<T>, value: T): Uint8Array {
  const writer = new Writer(new Uint8Array(1 + field.sizeOf(value)));
  writer.uint8(tag);
  field.write(writer, value);
  return writer.bytes;
}

/** Decodes a value of `field`. @throws DecodeError */
export function readField<T>(field: Field<T>, bytes: Uint8Array): T {
  return field.read(new Reader(bytes));
}
