/**
 * @module
 */

/** Returns a function that calls `make` the first time, and returns the same result afterwards. */
export function once<T>(make: () => T): () => T {
  let made: { readonly value: T } | undefined;
  return () => (made ??= { value: make() }).value;
}
