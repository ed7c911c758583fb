/**
 * The limits of agreement.
 * @module
 */

/** Bytes of the name of a lock or a tick. Longer ones are refused with `ERR_OPTION`. */
export const MAX_CLAIM_KEY_BYTES = 512;
/** Jobs, locks and ticks of one ring that a node holds or waits for. More are refused with `ERR_QUEUE_FULL`. */
export const MAX_CLAIMS = 4096;
/** Locks that are held and ticks that are remembered in one ring. Beyond it, the oldest tick is forgotten, or else claims wait. */
export const MAX_GRANTS = 65_536;
/** Bytes of the name under which members agree: that of a ring, or one that the library makes. Longer ones are dropped. */
export const MAX_GROUP_BYTES = 256;
/** Updated keys of a map that wait until all its owners have stored them. Beyond it, updates with a policy wait. */
export const MAX_RECORDS = 65_536;
/** Bytes of these keys and their values. Beyond it, updates with a policy wait. */
export const MAX_RECORD_BYTES: number = 16 << 20;
