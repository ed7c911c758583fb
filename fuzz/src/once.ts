/**
 * @module
 */

/** Runs the function at the first call, and remembers its result. */
export function once<T>(make: () => T): () => T {
  let made: { readonly value: T } | undefined;
  return () => (made ??= { value: make() }).value;
}
