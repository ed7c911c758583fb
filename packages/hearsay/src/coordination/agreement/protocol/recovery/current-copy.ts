/**
 * The rule that selects the current copy of a stored map. It applies to elections that are not
 * decided by a quorum of a running ring:
 *
 *     the copy with the most advanced state is current, unless some copy knows of voters that
 *     have continued the ring after that state
 *
 * @see docs/protocols/recovery.md#the-current-copy
 * @module
 */
import { isAhead } from "../replicated-state.ts";
import type { StatePosition } from "../replicated-state.ts";
import type { OfflineState, StoredCopy } from "../wire.ts";

interface CurrentCopy {
  /**
   * The copy whose history the candidate continues, or `undefined` if no copy is ahead of the
   * candidate's replicated state.
   */
  readonly predecessor: StoredCopy | undefined;
  /** The members whose disks have a later state than any of these copies. */
  readonly successors: readonly string[];
}

/**
 * @param own the position of the candidate's replicated state
 * @param offline states whose members must answer before the ring continues
 */
export function currentCopy(
  own: StatePosition,
  copies: readonly StoredCopy[],
  offline: readonly OfflineState[] = [],
): CurrentCopy {
  let predecessor: StoredCopy | undefined;
  for (const copy of copies) {
    // Skip the copies of a rival ring, because a replicated state never changes its history id. The
    // rival's state competes when its ring is opened.
    const isRival = own.historyId !== 0 && own.historyId !== copy.position.historyId;
    if (!isRival && isAhead(copy.position, predecessor?.position ?? own)) predecessor = copy;
  }
  const current = predecessor?.position ?? own;
  const { historyId, term } = current;
  const knowsMore = (copy: StoredCopy): boolean =>
    copy === predecessor || (copy.position.historyId === historyId && copy.successors.term > term);
  const names = copies.filter(knowsMore).flatMap(({ successors }) => successors.names);
  for (const { name, position } of offline) if (isAhead(position, current)) names.push(name);
  return { predecessor, successors: [...new Set(names)] };
}
