/**
 * Under the policy `all`, only the failure detector ends a leadership, and an election waits for
 * every live member. A member that loses most packets can stay alive while its sessions stall, and
 * would halt the ring. A member that is both degraded and silent is therefore treated like a
 * partitioned member in elections. It stays in the view, with its vote and its grants.
 * @module
 */
import { earlier, later, NEVER } from "../../../../core/kernel/index.ts";
import type { CandidateFacts, RingStep } from "../ring-state.ts";
import { setElectionTimer } from "./campaign-state.ts";
import { viewsOf } from "../replicated-state.ts";
import { isLeased } from "../quorums.ts";

/**
 * Sets the election timer of a healthy follower whose leader is degraded. The follower starts a
 * pre-vote unless the leader transfers leadership in time. A leader that answers the pre-vote stays
 * the leader.
 */
export function watchDegradedLeader({ ring, cluster, self, now, timing }: RingStep): void {
  if (isLeased(ring.rule) || ring.role.type !== "follower") return;
  const mayLead = ring.reported.isEligible && !cluster.isDegraded(self);
  const dueAt = earlier(ring.campaignAt, later(now, timing.silenceMs));
  setElectionTimer(ring, mayLead && cluster.isDegraded(ring.role.leader) ? dueAt : NEVER);
}

/**
 * Whether an election proceeds without a member that did not answer the previous attempt. The other
 * voters must be a majority of the live voters, so that at least one of them has every commit.
 */
export function isPassedOver({ ring, cluster, self }: CandidateFacts, member: string): boolean {
  const isUnresponsive = (name: string): boolean =>
    name !== self && cluster.isDegraded(name) && ring.unanswered.has(name);
  if (isLeased(ring.rule) || ring.replicated === undefined || !isUnresponsive(member)) return false;
  return viewsOf(ring.replicated).every((view) => {
    const voters = view.filter(({ name, isVoter }) => isVoter && !cluster.is(name, "gone"));
    return 2 * voters.filter(({ name }) => isUnresponsive(name)).length < voters.length;
  });
}
