/**
 * Size-limited maps of recently seen members, processes and rings.
 * @module
 */

/**
 * The maximum number of departed members, of exited processes, and of other nodes' rings that the
 * consensus protocol remembers. Beyond the limit, the oldest entry is forgotten.
 */
const MAX_REMEMBERED = 4096;

/** @param needed keys that are never forgotten, and do not count against the limit */
export function keepRecent<Key, Value>(
  memory: Map<Key, Value>,
  key: Key,
  value: Value,
  needed?: ReadonlyMap<Key, unknown>,
): void {
  memory.delete(key);
  memory.set(key, value);
  if (memory.size <= MAX_REMEMBERED + (needed?.size ?? 0)) return;
  for (const [oldest, kept] of memory) {
    memory.delete(oldest);
    if (needed?.has(oldest) !== true) return;
    // Move a needed key to the end of the map, so that the next call does not have to skip it
    // again.
    memory.set(oldest, kept);
  }
}
