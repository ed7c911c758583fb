/**
 * Copies the state of rings, which is plain data.
 * @module
 */

/** Bytes are shared: none are ever changed. */
export function copyOfPlain<T>(value: T): T {
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return value;
  if (Array.isArray(value)) return value.map(copyOfPlain) as T;
  if (value instanceof Set) return new Set(value) as T;
  if (value instanceof Map) return new Map(copyOfPlain([...value])) as T;
  return Object.fromEntries(copyOfPlain(Object.entries(value))) as T;
}
