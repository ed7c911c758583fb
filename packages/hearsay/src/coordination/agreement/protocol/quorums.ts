/**
 * The policies of rings, expressed as quorum systems. A quorum system defines which sets of voters
 * may decide for a view.
 *
 * Any two quorums of one view share a voter, which prevents split brain. The exceptions are `all`,
 * and a fixed quorum of at most half of the voters.
 * @module
 */

/** A policy as plain data. A number is a fixed quorum. */
export type QuorumRule = "all" | "majority" | "oldest" | "none" | "arbiter" | number;

/** The smallest number of voters that tolerates the crash of any one voter. */
export const ENOUGH_VOTERS = 3;

/**
 * Whether nodes act only while a lease lasts. Under `all`, they act until they learn of a change.
 */
export function isLeased(rule: QuorumRule): boolean {
  return rule !== "all";
}

/**
 * Whether the members' own votes decide, so that two separate rings with the same name could both
 * act.
 */
export function hasQuorums(rule: QuorumRule): boolean {
  return rule !== "all" && rule !== "arbiter";
}

/**
 * Whether the voters that take part form a quorum.
 * @param present whether each voter takes part, starting with the oldest voter
 * @returns true also for a view without voters, which ends a ring
 */
export function isQuorum(rule: QuorumRule, present: readonly boolean[]): boolean {
  return isQuorumOf(rule, present.filter(Boolean).length, present.length, present[0] === true);
}

/** Like `isQuorum`, for the case that `count` of `all` voters take part. */
export function isQuorumOf(
  rule: QuorumRule,
  count: number,
  all: number,
  hasOldest: boolean,
): boolean {
  if (count === all) return true;
  switch (rule) {
    case "majority":
      return 2 * count > all || (2 * count === all && hasOldest);
    case "oldest":
      // The oldest voter does not decide alone, except in a pair, because after its crash the other
      // voters would wait forever.
      return hasOldest ? count > 1 || all === 2 : count === all - 1 && count > 1;
    case "all":
      return 2 * count > all;
    case "none":
    case "arbiter":
      return false;
    default:
      return count >= rule || 2 * count > all;
  }
}

/** Returns the number of members that must answer before any of them acts. */
export function minMembers(rule: QuorumRule): number {
  return typeof rule === "number" ? rule : 0;
}
