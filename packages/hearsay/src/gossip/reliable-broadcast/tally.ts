/**
 * Tallies, which are fingerprints of sets that can be added and subtracted. A tally consists of a
 * count and a sum of 48-bit hashes.
 * @module
 */
import { HASHER } from "../../core/kernel/index.ts";

export interface Tally {
  readonly count: number;
  readonly hash: number;
}

/** The exclusive upper bound of hashes. */
export const HASHES = 0x1_0000_0000_0000;

export const NO_TALLY: Tally = { count: 0, hash: 0 };

export function hashOfText(text: string): number {
  return hashOf(HASHER.begin(0).text(text));
}

export function hashOfPair(a: number, b: number): number {
  return hashOf(HASHER.begin(0).number(a).number(b));
}

export function addHashes(a: number, b: number): number {
  const sum = a + b;
  return sum >= HASHES ? sum - HASHES : sum;
}

export function subtractHashes(a: number, b: number): number {
  return a >= b ? a - b : a - b + HASHES;
}

export function plus(a: Tally, b: Tally): Tally {
  return { count: wrapped(a.count + b.count), hash: addHashes(a.hash, b.hash) };
}

export function minus(a: Tally, b: Tally): Tally {
  return { count: wrapped(a.count - b.count), hash: subtractHashes(a.hash, b.hash) };
}

/**
 * Compares by a total order in which a set is less than its supersets. Returns 0 for equal tallies.
 */
export function compareTallies(a: Tally, b: Tally): number {
  return a.count - b.count || a.hash - b.hash;
}

/**
 * A node can adopt an arbitrary tally from a peer, so counts wrap around to stay in the range that
 * the wire format allows.
 */
function wrapped(count: number): number {
  if (count > HASHES) return count - 2 * HASHES;
  return count < -HASHES ? count + 2 * HASHES : count;
}

function hashOf({ high, low }: typeof HASHER): number {
  return high * 0x1_0000 + (low >>> 16);
}
