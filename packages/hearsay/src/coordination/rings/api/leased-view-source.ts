/**
 * Provides the view of a ring with a policy. The view consists of the agreed members, and is valid
 * while this node's lease lasts, so each call reads the clock.
 *
 * Invariant: no two nodes own the same key. The node acts for a key only if it owns the key both in
 * the committed view and in the view that it has accepted since. While weights are changing, the
 * node uses the lower of its own two weights, and the higher weight of each other member.
 * @module
 */
import type { Halt, ViewMember } from "../../agreement/protocol/index.ts";
import { ownersAmong } from "../../../cluster/ownership/index.ts";
import type { OwnerView, CurrentOwners } from "../../../cluster/ownership/index.ts";
import type { Group } from "../../agreement/api/group.ts";

/** The inputs from which the cached owners were computed. */
interface Sources {
  readonly accepted: readonly ViewMember[];
  readonly committed: readonly ViewMember[];
  readonly isMember: boolean;
  readonly mayAct: boolean;
}

const NO_MEMBERS: readonly ViewMember[] = [];

export class LeasedViewSource {
  readonly #group: Group;
  readonly #self: string;
  #made: (Sources & { readonly owned: CurrentOwners }) | undefined;
  #isStale = true;

  constructor(group: Group, self: string) {
    this.#group = group;
    this.#self = self;
  }

  /** Returns the same object as long as no key moves. */
  current(): CurrentOwners {
    const { state, mayAct, isMember } = this.#group;
    const accepted = state?.replicated?.members ?? NO_MEMBERS;
    const committed = state?.committed ?? NO_MEMBERS;
    const before = this.#made;
    const isSameView = before?.accepted === accepted && before.committed === committed;
    const isSame = isSameView && before.mayAct === mayAct && before.isMember === isMember;
    if (isSame && !this.#isStale) return before.owned;
    this.#isStale = false;
    const refusal = mayAct ? undefined : this.#group.halt;
    if (isSame && refusal?.words === before.owned.view.refusal?.words) return before.owned;
    const sources = { accepted, committed, isMember, mayAct };
    this.#made = { ...sources, owned: this.#make(sources, refusal) };
    return this.#made.owned;
  }

  expire(): void {
    this.#isStale = true;
  }

  #make({ accepted, committed, isMember }: Sources, refusal: Halt | undefined): CurrentOwners {
    const self = this.#self;
    const openingId = isMember ? this.#group.state?.run : undefined;
    const named = accepted.filter(({ name }) => isMember || name !== self);
    const view = ownersAmong([...new Map(named.map((member) => [member.name, member])).values()]);
    if (refusal !== undefined) return { view: { owners: view.owners, refusal }, earlier: [] };
    const isSettled = accepted.every(({ weight, settledWeight }) => weight === settledWeight);
    const own = accepted.filter(({ name }) => name === self);
    if (accepted === committed && isSettled && own.every((member) => member.run === openingId)) {
      return { view, earlier: [] };
    }
    return {
      view,
      earlier: [...new Set([accepted, committed])].map((one) => safeViewOf(one, self, openingId)),
    };
  }
}

/**
 * Returns a view in which this node owns only keys that no other process can own, not even an
 * earlier process with the same name.
 */
function safeViewOf(
  members: readonly ViewMember[],
  self: string,
  openingId: number | undefined,
): OwnerView {
  const hasOtherOpening = members.some(
    (member) => member.name === self && member.run !== openingId,
  );
  return ownersAmong(
    members.map(({ name, weight, settledWeight }) => {
      if (name !== self) return { name, weight: Math.max(weight, settledWeight) };
      return { name, weight: hasOtherOpening ? 0 : Math.min(weight, settledWeight) };
    }),
  );
}
