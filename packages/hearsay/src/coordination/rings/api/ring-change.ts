/**
 * The answers of a ring at one moment, and the change between two such moments that watchers get.
 * @module
 */
import { ownerIn, sameView } from "../../../cluster/ownership/index.ts";
import type { CurrentOwners, OwnerView, PlacedMember } from "../../../cluster/ownership/index.ts";

/** The owner of a key before and after a change. */
export interface KeyMove {
  /** The previous owner, or `undefined` if this node assigned no owner before the change. */
  readonly from: string | undefined;
  /** The new owner, or `undefined` if this node now assigns no owner. */
  readonly to: string | undefined;
}

/** A change of the owners or the preference lists of a ring. */
export interface RingChange {
  readonly type: "moved";
  readonly ring: string;
  /** The members that became able to own keys with this change. */
  readonly joined: readonly string[];
  /** The members that can no longer own keys. */
  readonly left: readonly string[];
  /**
   * Whether this node now assigns owners. If not, the node must not work on any key, and
   * `ring.owner` throws an error with the reason. With a policy, `ring.owner` also throws for a
   * single key that is still being handed over to this node; another change follows.
   */
  readonly hasOwners: boolean;
  /**
   * Returns the previous and the new owner of a key, or `undefined` if the owner has not changed.
   */
  readonly moveOf: (key: string) => KeyMove | undefined;
}

/** Everything from which a ring answers. This object never changes. */
export interface RingAnswers extends CurrentOwners {
  /** The members of the preference lists, if the ring has such lists. */
  readonly roster: readonly PlacedMember[] | undefined;
}

/** Returns `undefined` if the ring gives the same answers as before. */
export function changeOf(
  ring: string,
  self: string,
  before: RingAnswers,
  now: RingAnswers,
): RingChange | undefined {
  const [was, is] = [limitingViewsOf(before), limitingViewsOf(now)];
  const isSame = was.length === is.length && was.every((view, i) => sameView(view, is[i] ?? view));
  if (isSame && before.roster === now.roster) return undefined;
  const [had, has] = [namesIn(before), namesIn(now)];
  const nameIn = (owned: CurrentOwners, key: string): string | undefined => {
    const owner = ownerIn(owned, self, key);
    return typeof owner === "string" ? owner : undefined;
  };
  const moveOf = (key: string): KeyMove | undefined => {
    const [from, to] = [nameIn(before, key), nameIn(now, key)];
    return from === to ? undefined : { from, to };
  };
  const [joined, left] = [[...has.difference(had)], [...had.difference(has)]];
  return { type: "moved", ring, joined, left, hasOwners: now.view.refusal === undefined, moveOf };
}

/** Returns the current view, and the earlier views that can hold back a key. */
function limitingViewsOf({ view, earlier }: CurrentOwners): OwnerView[] {
  return [view, ...earlier.filter((other) => !sameView(other, view))];
}

function namesIn({ view }: CurrentOwners): Set<string> {
  return new Set(view.owners.candidates.map(({ name }) => name));
}
