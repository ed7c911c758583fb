/**
 * Calculates the warm-up that the topic benchmarks need. Publishers and subscribers keep recent
 * messages in a log, which allocates memory until it is full, and reuses that memory afterwards.
 * @module
 */

/**
 * These are the defaults of `topics.repair` in `createNode`. The log of a gossip node does not
 * exceed them either.
 */
const MAX_COUNT = 16_384;
const MAX_BYTES = 16 << 20;

/**
 * Returns how many messages of this size it takes to fill a log and replace all earlier messages in
 * it.
 * @param {number} bytes
 * @returns {number}
 */
export function messagesToFillLogs(bytes) {
  return Math.min(MAX_COUNT, Math.ceil(MAX_BYTES / bytes));
}
