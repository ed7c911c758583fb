/**
 * The ring of hashed names. The hash is part of the protocol: nodes with different ones would leave members out.
 * @module
 */

/** Places on the ring: 48 bits, so that two of 500 members share one once in a billion clusters. */
export const WHOLE_RING = 0x1_0000_0000_0000;

/** The place of a member on the ring. */
export function ringPlaceOf(name: string): number {
  return (hashOf(name, 0x811c_9dc5) >>> 16) * 0x1_0000_0000 + hashOf(name, 0x9e37_79b9);
}

/** FNV-1a over UTF-16 units, then the end of MurmurHash3: names often differ in their last digit only. */
function hashOf(name: string, seed: number): number {
  let hash = seed;
  for (let i = 0; i < name.length; i++) hash = Math.imul(hash ^ name.charCodeAt(i), 0x0100_0193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85eb_ca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2_ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}
