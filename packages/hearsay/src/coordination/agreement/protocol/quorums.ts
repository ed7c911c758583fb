/**
 * The policies of rings as quorum systems: which voters of a view may decide for it.
 *
 * Any two quorums of one view share a voter, which prevents split brain. The exceptions are `all`,
 * and a fixed quorum of at most half.
 * @module
 */

/** A policy as plain data. A number is a fixed quorum. */
export type QuorumRule = "all" | "majority" | "oldest" | "none" | "arbiter" | number;

/** The smallest quorum system that survives any one crash. */
export const ENOUGH_VOTERS = 3;

/**
 * Whether nodes act only while a lease lasts. Under `all`, they act until they learn of a change.
 */
export function isLeased(rule: QuorumRule): boolean {
  return rule !== "all";
}

/** Whether the members' own votes decide, so that two rings of one name would both act. */
export function hasQuorums(rule: QuorumRule): boolean {
  return rule !== "all" && rule !== "arbiter";
}

/**
 * @param present for each voter, the oldest first, whether it takes part
 * @returns true also for a view without voters, which ends a ring
 */
export function isQuorum(rule: QuorumRule, present: readonly boolean[]): boolean {
  return isQuorumOf(rule, present.filter(Boolean).length, present.length, present[0] === true);
}

/** The same for `count` of `all` voters. */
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
      // The oldest does not decide alone, except in a pair: after its crash, the others would wait for ever.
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

/** Members that must answer before any of them acts. */
export function minMembers(rule: QuorumRule): number {
  return typeof rule === "number" ? rule : 0;
}
