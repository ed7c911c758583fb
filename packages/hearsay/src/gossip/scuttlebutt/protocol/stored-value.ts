/**
 * The form in which a node stores the value of a key.
 *
 * Each node stores the values of all members, and most values are short. A `Uint8Array` takes 200
 * bytes in addition to its contents, and a string 16, so a short value is stored as a string with
 * one character for each byte.
 * @module
 */

/** The `length` is the number of bytes in both forms. */
export type StoredValue = Uint8Array | string;

/** Each read copies a string, so longer values remain bytes. */
const MAX_STRING_BYTES = 32;

export function toStored(bytes: Uint8Array | undefined): StoredValue | undefined {
  if (bytes === undefined || bytes.length > MAX_STRING_BYTES) return bytes;
  return Reflect.apply(String.fromCharCode, undefined, bytes) as string;
}

export function toBytes(value: StoredValue): Uint8Array;
export function toBytes(value: StoredValue | undefined): Uint8Array | undefined;
export function toBytes(value: StoredValue | undefined): Uint8Array | undefined {
  if (typeof value !== "string") return value;
  const bytes = new Uint8Array(value.length);
  for (let i = 0; i < value.length; i++) bytes[i] = value.charCodeAt(i);
  return bytes;
}
