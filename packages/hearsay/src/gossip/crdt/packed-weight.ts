/**
 * The memory that a key and its value take in a `KeyTable`, as an estimate that is the same in every engine.
 * @module
 */
import { GARBAGE_SHARE } from "./key-arena.ts";
import { PACKED_VALUE_BYTES } from "./key-table.ts";

/** The slot, its buckets, its serial number, the header of the record, and an entry in the prefix index. */
const KEY_BYTES = 68;
/** The array of a large value, its buffer, and its entry in a `Map`. */
const ARRAY_BYTES = 256;

/** `length` is that of the value. A character takes up to two bytes. @internal */
export function packedWeight(key: string, length: number): number {
  const isLarge = length > PACKED_VALUE_BYTES;
  const value = isLarge ? ARRAY_BYTES + length : Math.ceil((1 + GARBAGE_SHARE) * length);
  return KEY_BYTES + 2 * key.length + value;
}
