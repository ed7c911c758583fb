/**
 * The limits of agreement.
 * @module
 */
import type { ReplicatedState } from "./replicated-state.ts";

/**
 * Bytes of the name of a lock or a tick. Longer ones are refused with `ERR_OPTION`. Each member
 * stores each name.
 */
export const MAX_CLAIM_KEY_BYTES = 512;
/**
 * Jobs, locks and ticks of one ring that a node holds or waits for. More are refused with
 * `ERR_QUEUE_FULL`. A node sends all its claims to each new leader.
 */
export const MAX_CLAIMS = 4096;
/**
 * Held locks and remembered ticks in one ring. Beyond the limit, jobs and locks
 * wait. A new member gets all of them in one snapshot.
 */
export const MAX_GRANTS = 65_536;
/**
 * Remembered ticks and held locks at which a ring refuses new ticks with `ERR_QUEUE_FULL`. The rest
 * of `MAX_GRANTS` is reserved for jobs and locks.
 */
export const MAX_TICKS = 64_000;
/**
 * Bytes of the keys of ticks in an arbiter's record, which is half of what an arbiter stores.
 * Beyond the limit, the record lists only the newest ticks, and a cluster that takes the record
 * over skips its waiting calls.
 */
export const MAX_RECORDED_TICK_BYTES: number = 32 << 10;
/**
 * Bytes of the name of a consensus group: the name of a ring or a map, with a prefix. Longer names
 * are dropped.
 */
export const MAX_GROUP_BYTES = 256;
/**
 * Updated keys of a map that are not yet stored by all of the map's owners. Beyond the limit,
 * updates with a policy wait. The limit equals `MAX_GRANTS`.
 */
export const MAX_RECORDS = 65_536;
/**
 * Bytes of the keys and values that `MAX_RECORDS` counts. Beyond the limit, updates with a policy
 * wait. A voter with a disk writes these bytes with each change.
 */
export const MAX_RECORD_BYTES: number = 16 << 20;

/** Whether writers must wait for the next checkpoint. */
export function isStateFull(replicated: ReplicatedState): boolean {
  return exceeds(replicated, MAX_RECORDS, MAX_RECORD_BYTES);
}

/** Whether the replicated state has more records, or more bytes in them, than this. */
export function exceeds(
  { records, recordBytes }: ReplicatedState,
  max: number,
  maxBytes: number,
): boolean {
  return records.size > max || recordBytes > maxBytes;
}
