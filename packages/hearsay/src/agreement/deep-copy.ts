/**
 * Copies the state of rings, which is plain data.
 * @module
 */

/** Bytes are shared: none are ever changed. */
export function deepCopy<T>(value: T): T {
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return value;
  if (Array.isArray(value)) return value.map(deepCopy) as T;
  if (value instanceof Set) return new Set(value) as T;
  if (value instanceof Map) {
    const map = new Map<unknown, unknown>();
    for (const [key, entry] of value) map.set(key, deepCopy(entry));
    return map as T;
  }
  const copy = { ...value } as Record<string, unknown>;
  for (const key of Object.keys(copy)) {
    const field = copy[key];
    if (typeof field === "object") copy[key] = deepCopy(field);
  }
  return copy as T;
}
