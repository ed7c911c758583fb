/**
 * The limits of agreement.
 * @module
 */
import type { Ledger } from "./ledger.ts";

/**
 * Bytes of the name of a lock or a tick. Longer ones are refused with `ERR_OPTION`. Each member
 * stores each name.
 */
export const MAX_CLAIM_KEY_BYTES = 512;
/**
 * Jobs, locks and ticks of one ring that a node holds or waits for. More are refused with
 * `ERR_QUEUE_FULL`. A node sends all its claims to each new coordinator.
 */
export const MAX_CLAIMS = 4096;
/**
 * Locks that are held and ticks that are remembered in one ring. Beyond it, the oldest tick is
 * forgotten, or else claims wait. A new member gets all of them in one snapshot.
 */
export const MAX_GRANTS = 65_536;
/**
 * Bytes of the keys of ticks in an arbiter's record. Beyond it, the record lists only the newest
 * ticks, and a cluster that takes it over skips its waiting calls. Half of what an arbiter stores.
 */
export const MAX_RECORDED_TICK_BYTES: number = 32 << 10;
/**
 * Bytes of the name under which members agree: that of a ring, or one that the library makes.
 * Longer ones are dropped. Room for a ring's or a map's name with a prefix.
 */
export const MAX_GROUP_BYTES = 256;
/**
 * Updated keys of a map that wait until all its owners have stored them. Beyond it, updates with a
 * policy wait. The same as `MAX_GRANTS`.
 */
export const MAX_RECORDS = 65_536;
/**
 * Bytes of these keys and their values. Beyond it, updates with a policy wait. A voter with a disk
 * writes them with each change.
 */
export const MAX_RECORD_BYTES: number = 16 << 20;

/** Whether writers must wait for the next checkpoint. */
export function isLedgerFull(ledger: Ledger): boolean {
  return exceeds(ledger, MAX_RECORDS, MAX_RECORD_BYTES);
}

/** Whether the ledger has more records, or more bytes in them, than this. */
export function exceeds({ records }: Ledger, max: number, maxBytes: number): boolean {
  if (records.size > max) return true;
  let bytes = 0;
  for (const { length } of records.values()) bytes += length;
  return bytes > maxBytes;
}
