/**
 * Finds what JSON would lose silently.
 *
 *     { when: new Date(), seats: new Map() }      when: a text      seats: {}      ─▶ "value.seats is a Map"
 *
 * `undefined`, functions and symbols are left out of objects as always.
 * @module
 */

/** Built-in objects of which JSON keeps nothing, or nothing that could be read back. */
const LOST = [Map, Set, WeakMap, WeakSet, Promise, RegExp, ArrayBuffer] as const;

/** The lost value and its path; `undefined` if nothing is lost. */
export function lostInJson(value: unknown, path = "value"): string | undefined {
  return isPlain(value) ? undefined : findLost(value, path);
}

/** Whether it is made of plain objects, arrays, texts and finite numbers alone, as most values are. That needs no paths. */
function isPlain(value: unknown): boolean {
  if (typeof value === "number") return Number.isFinite(value);
  if (typeof value !== "object") return typeof value !== "bigint";
  if (value === null || hasOwnForm(value)) return true;
  if (Array.isArray(value)) return value.every(isPlain);
  return Object.getPrototypeOf(value) === Object.prototype && Object.values(value).every(isPlain);
}

function findLost(value: unknown, path: string): string | undefined {
  if (typeof value === "number" && !Number.isFinite(value)) return `${path} is ${value}`;
  if (typeof value === "bigint") return `${path} is a bigint`;
  if (typeof value !== "object" || value === null || hasOwnForm(value)) return undefined;
  const lost = LOST.find((type) => value instanceof type);
  if (lost !== undefined) return `${path} is a ${lost.name}`;
  if (ArrayBuffer.isView(value)) return `${path} is a ${value.constructor.name}`;
  if (Array.isArray(value)) {
    return firstLost(value.entries(), (i) => `${path}[${i}]`);
  }
  return firstLost(Object.entries(value), (key) => pathOf(path, key));
}

function firstLost<K>(
  entries: Iterable<readonly [K, unknown]>,
  nameOf: (key: K) => string,
): string | undefined {
  for (const [key, value] of entries) {
    if (typeof value === "string" || typeof value === "boolean") continue;
    const lost = findLost(value, nameOf(key));
    if (lost !== undefined) return lost;
  }
  return undefined;
}

/** A Date, a Buffer, or an object of the application with its own `toJSON`. */
function hasOwnForm(value: object): boolean {
  return "toJSON" in value && typeof value.toJSON === "function";
}

function pathOf(path: string, key: string): string {
  return /^[A-Za-z_$][\w$]*$/.test(key) ? `${path}.${key}` : `${path}[${JSON.stringify(key)}]`;
}
