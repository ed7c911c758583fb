/**
 * The order in which the nodes of a ring campaign, and how long each node waits.
 * @module
 */
import { later } from "../../../../core/kernel/index.ts";
import { Rendezvous } from "../../../../cluster/ownership/index.ts";
import type { RingStep } from "../ring-state.ts";

/**
 * The number of distinct ranks among the nodes that may bootstrap a ring. All further nodes share
 * the last rank, because higher ranks would wait only a little longer.
 */
const MAX_RANKS = 64;

/**
 * Whether the ring has had no leader for a whole lease period. The node may then discard its
 * replicated state in favor of the state of a younger ring.
 */
export function isLongLeaderless({ ring, timing, now }: RingStep): boolean {
  return ring.role.leader === undefined && now >= later(ring.leaderlessSince, timing.graceMs);
}

/**
 * Returns the node's rank among the candidates. The oldest voter ranks first. Without a view, a
 * rendezvous hash of the ring's name decides. A degraded node ranks behind all healthy candidates.
 */
export function rankOf({ ring, cluster, self }: RingStep): number {
  const isHealthy = (name: string): boolean => !cluster.isDegraded(name);
  if (ring.replicated === undefined) {
    const all = [self, ...cluster.participants]
      .filter(isHealthy)
      .map((name) => ({ name, weight: 1 }));
    const rank = new Rendezvous(all).owners(ring.name, MAX_RANKS).indexOf(self);
    return rank === -1 ? Math.min(all.length, MAX_RANKS) : rank;
  }
  const candidates = ring.replicated.members.filter(
    ({ name, isVoter }) => isVoter && !cluster.is(name, "gone") && isHealthy(name),
  );
  const rank = candidates.findIndex(({ voterId }) => voterId === ring.voterId);
  return rank === -1 ? candidates.length : rank;
}

/**
 * Returns the delay before a campaign. Each time slot holds twice as many ranks as the previous
 * slot, so the delay grows logarithmically with the rank.
 */
export function staggerOf(step: RingStep): number {
  const slots = 32 - Math.clz32(rankOf(step));
  return slots === 0 ? 0 : (slots + step.rng.below(1024) / 1024) * step.timing.staggerMs;
}
