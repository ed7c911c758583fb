/**
 * Estimates the memory that a key and its value take in a `KeyTable`. The estimate is the same in
 * every JavaScript engine.
 * @module
 */
import { GARBAGE_SHARE } from "./key-arena.ts";
import { PACKED_VALUE_BYTES } from "./key-table.ts";

/**
 * The fixed overhead of a key: its slot, its buckets, its serial number, the record header, and an
 * entry in the prefix index.
 */
const KEY_BYTES = 68;
/** The overhead of a large value: its array, its buffer, and its entry in a `Map`. */
const ARRAY_BYTES = 256;

/**
 * Returns the estimated bytes of a key and of a value with the given `length`. A character of the
 * key takes up to two bytes.
 */
export function packedWeight(key: string, length: number): number {
  const isLarge = length > PACKED_VALUE_BYTES;
  const value = isLarge ? ARRAY_BYTES + length : Math.ceil((1 + GARBAGE_SHARE) * length);
  return KEY_BYTES + 2 * key.length + value;
}
