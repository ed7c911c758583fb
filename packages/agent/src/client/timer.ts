/**
 * Timeouts that do not mistake a pause of this process for an unresponsive agent.
 * @module
 */

/** The delay that lets received data reach its reader, which can then cancel the timeout. */
const READ_MS = 100;

/**
 * Calls `onTimeout` after `ms`. When a paused process continues, Node.js runs its timers before it
 * reads what has arrived meanwhile. The callback therefore waits for a second, short timer.
 * @returns a function that cancels the timeout
 */
export function afterPendingReads(ms: number, onTimeout: () => void): () => void {
  let timer = setTimeout(() => (timer = setTimeout(onTimeout, READ_MS)), ms);
  return () => clearTimeout(timer);
}
