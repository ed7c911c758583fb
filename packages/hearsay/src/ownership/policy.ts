/**
 * Decides which sides of a cut network may act.
 *
 *     agreed members    ann bob cem dan eve          the last list, made by a side that may act
 *     this side sees    ann bob     dan              3 of 5: a majority, so it acts
 *     the other side            cem     eve          2 of 5: it names no owners
 *
 * A member that does not answer does not count as present, which shows soon after a suspicion. So a
 * side that is cut off stops, and the others take over its keys only later, when they have declared
 * it dead.
 * @see docs/ownership.md
 * @module
 */

/**
 * Which sides act: all, the one with the majority of the agreed members, the one with the oldest
 * member, none, or each with at least `quorum` members.
 */
export type RingPolicy = "all" | "majority" | "oldest" | "none" | { readonly quorum: number };

/** Why this side may not act. */
export type SideRefusal =
  /** The members have not agreed on a list yet. */
  | "notAgreed"
  /** Fewer members than the quorum. */
  | "noQuorum"
  /** Not more than half of the agreed members. */
  | "minority"
  /** The oldest member is on another side. */
  | "withoutOldest"
  /** An agreed member is missing. */
  | "memberMissing";

/** The members as this side sees them. */
export interface Sides {
  /** Alive, and reachable. */
  readonly present: ReadonlySet<string>;
  /** Members that left on purpose, or were removed by an operator. */
  readonly left: ReadonlySet<string>;
  /** Dead, or out of reach. */
  readonly absent: ReadonlySet<string>;
  /** The agreed members, the oldest first; `undefined` if none are known. */
  readonly agreed: readonly string[] | undefined;
}

export interface Refused<Why> {
  readonly why: Why;
  /** The reason, for people to read. */
  readonly words: string;
}

/** Whether a policy needs the list of agreed members. */
export function needsAgreement(policy: RingPolicy): boolean {
  return policy === "majority" || policy === "oldest" || policy === "none";
}

/** Why this side may not act; `undefined` if it may. */
export function judgeSide(
  policy: RingPolicy,
  { present, left, agreed }: Sides,
): Refused<SideRefusal> | undefined {
  if (policy === "all") return undefined;
  if (typeof policy === "object") {
    const { quorum } = policy;
    if (present.size >= quorum) return undefined;
    const words = `this node sees ${present.size} members, and the quorum is ${quorum}`;
    return { why: "noQuorum", words };
  }
  if (agreed === undefined) {
    const words = "the members have not agreed yet on who belongs to the ring";
    return { why: "notAgreed", words };
  }
  const voters = agreed.filter((name) => !left.has(name));
  const missing = voters.filter((name) => !present.has(name));
  if (missing.length === 0) return undefined;
  const seen = voters.length - missing.length;
  const facts = `this node sees ${seen} of ${voters.length} agreed members, without ${listed(missing)}`;
  const [oldest] = voters;
  const hasOldest = oldest !== missing[0];
  switch (policy) {
    case "majority": {
      // Of two halves, the one with the oldest member acts.
      const isMost = 2 * seen > voters.length || (2 * seen === voters.length && hasOldest);
      return isMost ? undefined : { why: "minority", words: facts };
    }
    case "oldest": {
      // The oldest member does not act alone, except in a ring of two: if it has crashed, the
      // others would wait for ever.
      const isPair = voters.length === 2;
      const isWhole = hasOldest ? seen > 1 || isPair : missing.length === 1 && seen > 1;
      return isWhole ? undefined : { why: "withoutOldest", words: facts };
    }
    case "none":
      return { why: "memberMissing", words: facts };
  }
}

/**
 * Whether this side may write the next list. Before there is one, the policy judges by all members
 * that this node has ever seen, so that a network which is cut meanwhile does not get two lists.
 */
export function mayAgree(policy: RingPolicy, sides: Sides): boolean {
  const { present, absent, agreed = [...present, ...absent].sort() } = sides;
  return judgeSide(policy, { ...sides, agreed }) === undefined;
}

/**
 * The next list, after the members of a side that may act have not changed for a while: the agreed
 * members that are present, the oldest first, and then the new ones. `undefined` if it is the same.
 */
export function nextAgreed({ present, agreed = [] }: Sides): readonly string[] | undefined {
  const known = new Set(agreed);
  const newcomers = [...present].filter((name) => !known.has(name)).sort();
  const next = [...agreed.filter((name) => present.has(name)), ...newcomers];
  const isSame = next.length === agreed.length && newcomers.length === 0;
  return isSame ? undefined : next;
}

const MOST_LISTED = 5;

function listed(names: readonly string[]): string {
  const shown = names.slice(0, MOST_LISTED).join(", ");
  return names.length > MOST_LISTED ? `${shown} and ${names.length - MOST_LISTED} more` : shown;
}
