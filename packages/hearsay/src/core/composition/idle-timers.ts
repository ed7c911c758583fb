/**
 * Saves wake-ups for timers that are not cancelled when their work is done, because a busy link
 * would then set and cancel its timer for each frame.
 * @module
 */
import type { Deadlines } from "../kernel/index.ts";

/** Removes and returns the earliest timer if it has nothing to do, whether or not it is due. */
export function takeIdle<Key>(
  timers: Deadlines<Key>,
  isIdle: (key: Key) => boolean,
): Key | undefined {
  const at = timers.next;
  const key = timers.takeDue(at);
  if (key === undefined || isIdle(key)) return key;
  timers.set(key, at);
  return undefined;
}
