/**
 * Compares and freezes messages as plain data.
 * @module
 */
import { isBytes } from "../../../hearsay/src/core/kernel/index.ts";

/**
 * Whether two plain values are deeply equal. A field that is `undefined` equals a missing field.
 */
export function isSame(a: unknown, b: unknown): boolean {
  if (Object.is(a, b)) return true;
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return false;
  if (isBytes(a)) {
    return isBytes(b) && a.length === b.length && a.every((byte, i) => byte === b[i]);
  }
  if (a instanceof Map || a instanceof Set) {
    return a.constructor === b.constructor && isSame([...(a as never)], [...(b as never)]);
  }
  const keys = new Set([...Object.keys(a), ...Object.keys(b)]);
  for (const key of keys) if (!isSame(a[key as never], b[key as never])) return false;
  return Array.isArray(a) === Array.isArray(b);
}

/** Freezes a message recursively, except for byte arrays, which cannot be frozen. */
export function freeze(value: unknown): void {
  if (typeof value !== "object" || value === null) return;
  if (ArrayBuffer.isView(value) || Object.isFrozen(value)) return;
  Object.freeze(value);
  for (const field of Object.values(value)) freeze(field);
}
