/**
 * The key sets of the directory's rows. Most members run the same program, so rows with the same
 * few keys share one set.
 *
 * Invariant: a set of at most `MAX_SHARED_KEYS` keys is never changed, and a larger set belongs to
 * one row.
 * @module
 */
import { LazyMap } from "../../core/kernel/index.ts";

const MAX_SHARED_KEYS = 32;
/** Beyond this number, the known sets are forgotten. Their rows keep them. */
const MAX_KNOWN_SETS = 64;

export class KeySets {
  private readonly known = new LazyMap<string, Set<string>>();

  /** Returns the set that replaces `keys` in its row. */
  change(keys: Set<string>, closed: readonly string[], opened: readonly string[]): Set<string> {
    if (closed.length + opened.length === 0) return keys;
    const next = keys.size > MAX_SHARED_KEYS ? keys : new Set(keys);
    for (const key of closed) next.delete(key);
    for (const key of opened) next.add(key);
    if (next.size > MAX_SHARED_KEYS) return next;
    const id = JSON.stringify([...next]);
    const known = this.known.get(id);
    if (known !== undefined) return known;
    if (this.known.size >= MAX_KNOWN_SETS) this.known.clear();
    this.known.set(id, next);
    return next;
  }
}
