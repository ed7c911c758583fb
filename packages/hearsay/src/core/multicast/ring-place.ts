/**
 * The ring of hashed member names. The hash function is part of the protocol, because a multicast
 * would miss members if nodes used different functions.
 * @module
 */

/**
 * The number of positions on the ring. With 48 bits, only about one in a billion clusters of 500
 * members has two members at the same position.
 */
export const WHOLE_RING = 0x1_0000_0000_0000;

/** Returns the position of a member on the ring. */
export function ringPlaceOf(name: string): number {
  return (hashOf(name, 0x811c_9dc5) >>> 16) * 0x1_0000_0000 + hashOf(name, 0x9e37_79b9);
}

/**
 * Computes FNV-1a over the UTF-16 code units, and then applies the finalizer of MurmurHash3,
 * because names often differ only in their last digit.
 */
function hashOf(name: string, seed: number): number {
  let hash = seed;
  for (let i = 0; i < name.length; i++) hash = Math.imul(hash ^ name.charCodeAt(i), 0x0100_0193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85eb_ca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2_ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}
