/**
 * Lets a majority start a ring that was dormant when a listed member fell silent. The discovery
 * check would wait for that member, because the member may already run the ring.
 *
 * A node with a dormant ring therefore tells the listed members that the ring does not exist yet,
 * and which members it knows: its *roster*. From then on, it cannot bootstrap the ring without a
 * quorum of that roster. So another quorum of the roster need not wait for it.
 * @see docs/protocols/recovery.md#dormant-rings
 * @module
 */
import type { Address } from "../../../../core/kernel/index.ts";
import type { ClusterState } from "../cluster-state.ts";
import { isQuorum } from "../quorums.ts";
import { sendTo } from "../ring-state.ts";
import type { CandidateFacts, Election, ListObstacle, RingState, RingStep } from "../ring-state.ts";
import type { DormantRing, RingStatus } from "../wire.ts";

/** Sends this node's roster to each listed member that does not have its current version. */
export function sendRoster(step: RingStep): void {
  const { ring, cluster, self } = step;
  if (!ring.isDormant || !ring.dropsUnlisted || ring.kind !== "program") return;
  // In a large cluster, the messages would need a connection between each pair of members.
  if (!cluster.instances.isExpected || cluster.isLarge) return;
  const { sent, received } = ring.rosters;
  for (const name of new Set([...sent.keys(), ...received.keys()])) {
    if (cluster.live.has(name)) continue;
    sent.delete(name);
    if (cluster.hasDeparted(name) && !isListed(cluster, name)) received.delete(name);
  }
  const others = cluster.participants.filter((name) => isListed(cluster, name));
  const roster = [self, ...others].toSorted();
  const version = JSON.stringify(roster);
  for (const name of others) {
    if (sent.get(name) === version || cluster.isGone(name)) continue;
    sent.set(name, version);
    sendTo(step, name, { type: "dormant", roster, wantsReply: !received.has(name) });
  }
}

export function onRoster({ ring }: RingStep, from: string, message: DormantRing): void {
  if (ring.replicated !== undefined || ring.role.leader !== undefined) return;
  ring.rosters.received.set(from, message.roster);
  if (message.wantsReply) resendRoster(ring, from);
}

/** Called if a member may lack this node's roster, for example after the member's restart. */
export function resendRoster({ rosters }: RingState, name: string): void {
  rosters.sent.delete(name);
}

/** A candidate that has this node's vote may win, even if its announcement never arrives. */
export function forgetRoster({ rosters }: RingState, candidate: string): void {
  rosters.received.delete(candidate);
}

/** Called when this node has found a leader, so that the ring exists. */
export function forgetRosters({ rosters }: RingState): void {
  rosters.received.clear();
}

/** A member in a later term has voted for an unknown candidate, which may have won. */
export function reviewRosters(ring: RingState, election: Election, { term }: RingStatus): void {
  if (election.term === 0 && term > ring.term) forgetRosters(ring);
}

/** Whether an obstacle consists only of members that cannot have bootstrapped the ring. */
export function isOnlyDormant(
  { ring, cluster }: CandidateFacts,
  { answers }: Election,
  obstacle: ListObstacle,
): boolean {
  if (obstacle.type !== "unanswered") return false;
  const outvoted = new Set<Address | undefined>();
  for (const [name, roster] of ring.rosters.received) {
    const present = roster.map((member) => answers.has(member));
    if (isQuorum(ring.rule, present)) outvoted.add(cluster.addressOf(name));
  }
  return obstacle.addresses.every((address) => outvoted.has(address));
}

function isListed(cluster: ClusterState, name: string): boolean {
  const address = cluster.addressOf(name);
  return address !== undefined && cluster.instances.has(address);
}
