/**
 * Compares metadata, addresses and versions of members.
 * @module
 */

/** Whether two byte arrays are equal. `undefined` equals an empty one. */
export function equalBytes(a: Uint8Array | undefined, b: Uint8Array): boolean {
  if (a === undefined || a.length !== b.length) return (a?.length ?? 0) === b.length;
  for (let i = 0; i < b.length; i++) {
    if (a[i] !== b[i]) return false;
  }
  return true;
}
