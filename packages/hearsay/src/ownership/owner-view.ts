/**
 * The owners of a ring's keys, as one node sees them at one moment. Its living members are
 * candidates, unless its side of a cut network must not act.
 * @module
 */
import { judgeSide } from "./policy.ts";
import type { Refused, RingPolicy, SideRefusal, Sides } from "./policy.ts";
import { Rendezvous } from "./rendezvous.ts";
import type { WeightedMember } from "./rendezvous.ts";

/** Why a node names no owner for a key. */
export type NoOwnerReason =
  | SideRefusal
  /** It has not joined yet, and others may own the keys. */
  | "notReady"
  /** No living member has the tags of the ring. */
  | "noMembers"
  /**
   * It was paused for so long that others may own its keys, and has not read yet what has happened.
   */
  | "paused"
  /** It has just become the owner, and the earlier one may not know yet. */
  | "handover";

/** The owners that a node sees, or why it names none. This object never changes. */
export interface OwnerView {
  readonly owners: Rendezvous;
  readonly refusal: Refused<NoOwnerReason> | undefined;
}

/** The rules for which members can own keys, and when. */
export interface OwnerRules {
  /** Tags that a member must have, with these values. */
  readonly tags: ReadonlyMap<string, string>;
  /** The tag that has a member's weight. */
  readonly weightTag: string | undefined;
  readonly policy: RingPolicy;
}

/** What a node knows for policies that let only one side act. */
export interface SideKnowledge {
  /** The members on which the ring has agreed, the oldest first. */
  readonly agreed: readonly string[] | undefined;
  /** Living members that do not answer this node. */
  readonly lost: ReadonlySet<string>;
}

/** The facts about a member that a ring uses. */
export interface OwningMember {
  readonly name: string;
  readonly state: "alive" | "suspect" | "dead" | "left";
  readonly tags: ReadonlyMap<string, string>;
}

const NOT_READY: Refused<NoOwnerReason> = {
  why: "notReady",
  words: "this node has not joined its cluster yet: wait for ring.ready()",
};
const NO_MEMBERS: Refused<NoOwnerReason> = {
  why: "noMembers",
  words: "no living member has the tags of the ring",
};
/** The view before the node has joined. */
export const NO_VIEW: OwnerView = { owners: new Rendezvous([]), refusal: NOT_READY };

/** Heavier members get no more than members of this weight, which keeps shares comparable. */
const MOST_WEIGHT = 1_000_000;

/**
 * The members that can own keys. Suspects are included: most of them are alive, and their keys
 * should not move twice.
 */
export function makeView(
  members: readonly OwningMember[],
  rules: OwnerRules,
  known: SideKnowledge,
): OwnerView {
  const candidates: WeightedMember[] = [];
  for (const member of members) {
    if (!isLiving(member) || !hasTags(member, rules)) continue;
    const weight = weightOf(member, rules);
    if (weight > 0) candidates.push({ name: member.name, weight });
  }
  const owners = new Rendezvous(candidates);
  const sides = sidesOf(members, rules, known);
  const refusal = judgeSide(rules.policy, sides) ?? unheardOf(sides);
  return { owners, refusal: refusal ?? (candidates.length === 0 ? NO_MEMBERS : undefined) };
}

/**
 * A node that has just started can know some members only. It would take keys that others own.
 */
function unheardOf({
  present,
  absent,
  left,
  agreed = [],
}: Sides): Refused<SideRefusal> | undefined {
  const some = agreed.find((name) => !present.has(name) && !absent.has(name) && !left.has(name));
  if (some === undefined) return undefined;
  const words = `this node has not heard of ${some} yet, which is an agreed member`;
  return { why: "memberMissing", words };
}

/** Whether two views name the same owners for all keys. */
export function sameView(a: OwnerView, b: OwnerView): boolean {
  const [some, others] = [a.owners.candidates, b.owners.candidates];
  if (a.refusal?.why !== b.refusal?.why || some.length !== others.length) return false;
  return some.every(({ name, weight }, i) => {
    const other = others[i];
    return name === other?.name && weight === other.weight;
  });
}

/** The members that count for the policy, also those of weight 0. */
export function sidesOf(
  members: readonly OwningMember[],
  rules: OwnerRules,
  { agreed, lost }: SideKnowledge,
): Sides {
  const present = new Set<string>();
  const left = new Set<string>();
  const absent = new Set<string>();
  const before = new Set(agreed);
  for (const member of members) {
    const { name, state } = member;
    // One name can be there twice: that of a member which is back.
    for (const names of [present, left, absent]) names.delete(name);
    const hasAll = hasTags(member, rules);
    if (state === "left") left.add(name);
    else if (hasAll && isLiving(member) && !lost.has(name)) present.add(name);
    else if (hasAll || before.has(name)) absent.add(name);
  }
  return { present, left, absent, agreed };
}

function isLiving({ state }: OwningMember): boolean {
  return state === "alive" || state === "suspect";
}

function hasTags({ tags: own }: OwningMember, { tags }: OwnerRules): boolean {
  for (const [tag, value] of tags) {
    if (own.get(tag) !== value) return false;
  }
  return true;
}

/**
 * A member without the tag, or with a text that is no number, has weight 1. With 0 it owns nothing.
 */
function weightOf({ tags }: OwningMember, { weightTag }: OwnerRules): number {
  const text = weightTag === undefined ? undefined : tags.get(weightTag);
  const weight = text === undefined || text.trim() === "" ? 1 : Number(text);
  return weight >= 0 ? Math.min(weight, MOST_WEIGHT) : 1;
}
