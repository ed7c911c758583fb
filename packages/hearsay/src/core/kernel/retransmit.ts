/**
 * The retransmit limit of gossip, for all protocols.
 * @module
 */

/**
 * memberlist's `retransmitLimit`, `mult * ceil(log10(n + 1))`. It uses integers, because the last
 * bit of a logarithm differs between engines.
 */
export function retransmitLimit(mult: number, n: number): number {
  // For whole n, ceil(log10(n + 1)) is the count of decimal digits of n, and 0 for 0.
  let digits = 0;
  for (let power = 1; n >= power; power *= 10) digits++;
  return mult * digits;
}
