/**
 * The limits of the agreement protocol.
 * @module
 */
import type { ReplicatedState } from "./replicated-state.ts";

/**
 * The maximum size of the name of a lock or a tick, in bytes. Longer names are refused with
 * `ERR_OPTION`. Every member stores every name.
 */
export const MAX_CLAIM_KEY_BYTES = 512;
/**
 * The maximum number of jobs, locks and ticks of one ring that a node holds or waits for. Further
 * calls are refused with `ERR_QUEUE_FULL`. A node sends all its claims to each new leader.
 */
export const MAX_CLAIMS = 4096;
/**
 * The maximum number of held locks and remembered ticks in one ring. Beyond the limit, jobs and
 * locks wait. A new member receives all grants in one snapshot.
 */
export const MAX_GRANTS = 65_536;
/**
 * The number of remembered ticks and held locks at which a ring forgets expendable ticks, or else
 * refuses new ticks with `ERR_QUEUE_FULL`. The rest of `MAX_GRANTS` is reserved for jobs and locks.
 */
export const MAX_TICKS = 64_000;
/**
 * The maximum size of the tick keys in an arbiter's record, in bytes, which is half the size that
 * an arbiter stores. Beyond the limit, the record lists only the newest ticks, and if it lacks a
 * protected tick, a cluster that takes over the record skips its waiting calls.
 */
export const MAX_RECORDED_TICK_BYTES: number = 32 << 10;
/**
 * The maximum size of the name of a consensus group, in bytes. That name is the name of a ring or a
 * map, with a prefix. Longer names are dropped.
 */
export const MAX_GROUP_BYTES = 256;
/**
 * The maximum number of heartbeats, or of their answers, in one message. A node with more rings
 * sends several messages.
 */
export const MAX_BUNDLED = 1024;
/**
 * The maximum number of updated keys of a map that not all of the map's replicas have stored yet.
 * Beyond the limit, updates with a policy wait. The limit equals `MAX_GRANTS`.
 */
export const MAX_RECORDS = 65_536;
/**
 * The maximum size of the keys and values that `MAX_RECORDS` counts, in bytes. Beyond the limit,
 * updates with a policy wait. A voter with a disk writes these bytes with each change.
 */
export const MAX_RECORD_BYTES: number = 16 << 20;

/** Whether writers must wait for the next checkpoint. */
export function isStateFull(replicated: ReplicatedState): boolean {
  return exceeds(replicated, MAX_RECORDS, MAX_RECORD_BYTES);
}

/**
 * Whether the replicated state has more than `max` records, or more than `maxBytes` bytes of
 * records.
 */
export function exceeds(
  { records, recordBytes }: ReplicatedState,
  max: number,
  maxBytes: number,
): boolean {
  return records.size > max || recordBytes > maxBytes;
}
