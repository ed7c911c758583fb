/**
 * The owners of a ring's keys, as one node sees them at one moment, or why it names none.
 * @module
 */
import { Rendezvous } from "./rendezvous.ts";
import type { WeightedMember } from "./rendezvous.ts";

/** Why this side of the network may not act. */
export type SideRefusal =
  /** The members have not agreed on a view yet. */
  | "notAgreed"
  /** Fewer members than the quorum. */
  | "noQuorum"
  /** Not more than half of the agreed members. */
  | "minority"
  /** The oldest member is on another side. */
  | "withoutOldest"
  /** An agreed member is missing. */
  | "memberMissing"
  /** No coordinator has renewed its lease. */
  | "noLease"
  /** A member that runs a version before 0.5 is alive, and may own keys by rules of its own. */
  | "olderMember";

export interface Refused<Why> {
  readonly why: Why;
  /** The reason, for people to read. */
  readonly words: string;
}

/** Why a node names no owner for a key. */
export type NoOwnerReason =
  | SideRefusal
  /** It has not joined yet, and others may own the keys. */
  | "notReady"
  /** No live member has the tags of the ring. */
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

/** The owners that a node uses at one moment. This object never changes. */
export interface CurrentOwners {
  readonly view: OwnerView;
  /** Views that other nodes may still have. */
  readonly earlier: readonly OwnerView[];
}

/** The rules for which members can own keys. */
export interface OwnerRules {
  /** Tags that a member must have, with these values. */
  readonly tags: ReadonlyMap<string, string>;
  /** The tag that has a member's weight. */
  readonly weightTag: string | undefined;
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
  words: "no live member has the tags of the ring",
};
const HANDOVER: Refused<NoOwnerReason> = {
  why: "handover",
  words: "this node has just become the owner, and the previous owner may not know yet",
};
/** The view before the node has joined. */
export const NO_VIEW: OwnerView = { owners: new Rendezvous([]), refusal: NOT_READY };

/** The greatest weight of a member. Greater weights count as this value. */
const MAX_WEIGHT = 1_000_000;

/** 2^-52. With this factor on its weight, a draining member is last in line for every key, but still serves if no other member can. */
const DRAINING_SHARE = Number.EPSILON;
/** 2^-40. The same for a degraded member. It is greater, because a draining member is about to exit. */
export const DEGRADED_SHARE: number = 4096 * DRAINING_SHARE;

/**
 * The members that can own keys. Suspects are included: most of them are alive, and their keys
 * should not move twice.
 */
export function makeView(
  members: readonly OwningMember[],
  rules: OwnerRules,
  draining: ReadonlySet<string>,
  degraded: ReadonlySet<string>,
): OwnerView {
  const able = members.filter((member) => isLiveMember(member) && hasTags(member, rules));
  return ownersAmong(
    able.map((member) => {
      const { name } = member;
      const share = degraded.has(name) ? DEGRADED_SHARE : 1;
      return { name, weight: share * weightOf(member, rules, draining.has(name)) };
    }),
  );
}

/** The first member in line for a job or a tick. An avoided member is first only if all are avoided. */
export function preferredMember(
  key: string,
  names: readonly string[],
  isAvoided: (name: string) => boolean,
): string | undefined {
  const members = names.map((name) => ({ name, weight: isAvoided(name) ? DEGRADED_SHARE : 1 }));
  return new Rendezvous(members).owner(key);
}

/** Members of weight 0 own nothing. */
export function ownersAmong(members: readonly WeightedMember[]): OwnerView {
  const candidates = members.filter(({ weight }) => weight > 0);
  const refusal = candidates.length === 0 ? NO_MEMBERS : undefined;
  return { owners: new Rendezvous(candidates), refusal };
}

/** The owner of a key, or why the node `self` names none: it acts only for keys that it owns in all views. */
export function ownerIn(
  { view, earlier }: CurrentOwners,
  self: string,
  key: string,
): string | Refused<NoOwnerReason> {
  if (view.refusal !== undefined) return view.refusal;
  const owner = view.owners.owner(key) as string;
  if (owner !== self) return owner;
  const isOwned = ({ owners, refusal }: OwnerView): boolean =>
    !refusal && owners.owner(key) === self;
  return earlier.every(isOwned) ? owner : HANDOVER;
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

export function isLiveMember({ state }: OwningMember): boolean {
  return state === "alive" || state === "suspect";
}

export function hasTags({ tags: own }: OwningMember, { tags }: OwnerRules): boolean {
  for (const [tag, value] of tags) {
    if (own.get(tag) !== value) return false;
  }
  return true;
}

/**
 * A member without the tag, or whose tag is not a number, has weight 1. With 0 it owns nothing.
 */
export function weightOf(
  { tags }: OwningMember,
  { weightTag }: OwnerRules,
  isDraining = false,
): number {
  const text = weightTag === undefined ? undefined : tags.get(weightTag);
  const weight = text === undefined || text.trim() === "" ? 1 : Number(text);
  return (weight >= 0 ? Math.min(weight, MAX_WEIGHT) : 1) * (isDraining ? DRAINING_SHARE : 1);
}
