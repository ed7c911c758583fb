/**
 * The owners of a ring's keys as one node sees them at one moment, or the reason why the node
 * cannot name an owner.
 * @module
 */
import type { ReadableSet } from "../../core/kernel/index.ts";
import { Rendezvous } from "./rendezvous.ts";
import type { WeightedMember } from "./rendezvous.ts";

/** The reason why this side of a possible network partition is not allowed to act. */
export type SideRefusal =
  /** The members have not agreed on a view yet. */
  | "notAgreed"
  /** This side has fewer members than the quorum. */
  | "noQuorum"
  /** This side does not have more than half of the agreed members. */
  | "minority"
  /** The oldest member is on another side of the partition. */
  | "withoutOldest"
  /** An agreed member is missing. */
  | "memberMissing"
  /** No leader has renewed its lease. */
  | "noLease";

export interface Refused<Why> {
  readonly why: Why;
  /** The reason as a human-readable message. */
  readonly words: string;
}

/** The reason why a node cannot name an owner for a key. */
export type NoOwnerReason =
  | SideRefusal
  /** The node has not joined its cluster yet, and other members may own the keys. */
  | "notReady"
  /** No live member has the tags of the ring. */
  | "noMembers"
  /**
   * The node was paused for so long that other members may own its keys, and has not caught up with
   * what happened in the meantime.
   */
  | "paused"
  /** The node has just become the owner, and the previous owner may not know yet. */
  | "handover";

/** The owners that a node sees, or the reason why it cannot name any. This object never changes. */
export interface OwnerView {
  readonly owners: Rendezvous;
  readonly refusal: Refused<NoOwnerReason> | undefined;
}

/** The owners that a node uses at one moment. This object never changes. */
export interface CurrentOwners {
  readonly view: OwnerView;
  /** The earlier views that other nodes may still be using. */
  readonly earlier: readonly OwnerView[];
}

/** The rules for which members can own keys. */
export interface OwnerRules {
  /** Tags that a member must have, with these values. */
  readonly tags: ReadonlyMap<string, string>;
  /** The name of the tag that contains a member's weight. */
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

/**
 * The factor 2^-52, by which the weight of a draining member is multiplied. The member then ranks
 * last for every key, but still serves if no other member can.
 */
const DRAINING_SHARE = Number.EPSILON;
/**
 * The factor 2^-40, by which the weight of a degraded member is multiplied. It is greater than the
 * factor for a draining member, because a draining member is about to exit.
 */
export const DEGRADED_SHARE: number = 4096 * DRAINING_SHARE;

/**
 * Builds a view from the members that can own keys. Suspects are included, because most of them are
 * alive and their keys should not move twice.
 */
export function makeView(
  members: readonly OwningMember[],
  rules: OwnerRules,
  draining: ReadableSet<string>,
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

/**
 * Returns the member that ranks first for a job or a tick. An avoided member ranks first only if
 * all members are avoided.
 */
export function preferredMember(
  key: string,
  names: readonly string[],
  isAvoided: (name: string) => boolean,
): string | undefined {
  const members = names.map((name) => ({ name, weight: isAvoided(name) ? DEGRADED_SHARE : 1 }));
  return new Rendezvous(members).owner(key);
}

/** Builds a view from weighted members. Members with weight 0 own nothing. */
export function ownersAmong(members: readonly WeightedMember[]): OwnerView {
  const candidates = members.filter(({ weight }) => weight > 0);
  const refusal = candidates.length === 0 ? NO_MEMBERS : undefined;
  return { owners: new Rendezvous(candidates), refusal };
}

/**
 * Returns the owner of a key, or the reason why the node `self` cannot name one. The node names
 * itself only if it owns the key in the current view and in all earlier views.
 */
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
 * Returns a member's weight. It is 1 if the member lacks the tag or the tag is not a number. A
 * member with weight 0 owns nothing.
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
