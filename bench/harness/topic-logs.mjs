/**
 * The warm-up of the topic benchmarks. Publishers and subscribers keep recent messages in a log,
 * which allocates memory until it is full, and reuses that memory afterwards.
 * @module
 */

/** The defaults of `topics.repair` in `createNode`. The log of a gossip node is no larger. */
const MAX_COUNT = 16_384;
const MAX_BYTES = 16 << 20;

/**
 * How many messages of this size fill a log, and replace all earlier messages in it.
 * @param {number} bytes
 * @returns {number}
 */
export function messagesToFillLogs(bytes) {
  return Math.min(MAX_COUNT, Math.ceil(MAX_BYTES / bytes));
}
