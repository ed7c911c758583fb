/**
 * Lets a majority start a ring that was dormant when a listed member fell silent. The discovery
 * check would wait for that member, because the member may already run the ring.
 *
 * A node with a dormant ring therefore tells the listed members that the ring does not exist yet,
 * and which members it knows: its *roster*. From then on, it cannot bootstrap the ring without a
 * quorum of that roster. So another quorum of the roster need not wait for it.
 *
 * In a large cluster, that would need a connection between each pair of members. A node there sends
 * an empty roster once, to a few *keepers*, which fill in the members when the node fails.
 * @see docs/protocols/recovery.md#dormant-rings
 * @module
 */
import { Rendezvous } from "../../../../cluster/ownership/index.ts";
import { later, NEVER, OUTAGE_MS, SECOND_MS } from "../../../../core/kernel/index.ts";
import type { Address } from "../../../../core/kernel/index.ts";
import type { ClusterState } from "../cluster-state.ts";
import { isQuorum } from "../quorums.ts";
import { sendTo } from "../ring-state.ts";
import type { CandidateFacts, Election, ListObstacle, RingState, RingStep } from "../ring-state.ts";
import type { DormantRing, RingStatus } from "../wire.ts";

/** A side that has two thirds of the members lacks all keepers in one of 243 partitions. */
const KEEPERS = 5;
/** In a large cluster, a node chooses the keepers once for all changes within this time. */
const BATCH_MS = SECOND_MS;
/** The version that marks a roster that a member has asked for. */
const ASKED = "";

/** Sends this node's roster to each member that needs it, and does not have its current version. */
export function sendRoster(step: RingStep): void {
  const { ring, cluster, self, now } = step;
  const { rosters } = ring;
  const { sent, received, electorates, dueAt } = rosters;
  rosters.dueAt = NEVER;
  if (!ring.isDormant || !ring.dropsUnlisted || ring.kind !== "program") return;
  if (!cluster.instances.isExpected || ring.disk.isFailing) return;
  if (cluster.isLarge && now < dueAt) {
    rosters.dueAt = dueAt === NEVER ? later(now, BATCH_MS) : dueAt;
    return;
  }
  for (const name of new Set([...sent.keys(), ...received.keys()])) {
    if (cluster.live.has(name)) continue;
    sent.delete(name);
    if (!cluster.hasDeparted(name) || isListed(cluster, name)) continue;
    received.delete(name);
    electorates.delete(name);
  }
  // Empty the rosters from the time when the cluster was small, because they are no longer updated.
  if (cluster.isLarge)
    for (const name of received.keys()) if (cluster.live.has(name)) received.set(name, []);
  const others = cluster.participants.filter((name) => isListed(cluster, name));
  const roster = cluster.isLarge ? [] : [self, ...others].toSorted();
  const version = JSON.stringify(roster);
  for (const name of cluster.isLarge ? partnersOf(step, others) : others) {
    if (sent.get(name) === version || cluster.is(name, "gone")) continue;
    sent.set(name, version);
    sendTo(step, name, { type: "dormant", roster, wantsReply: !received.has(name) });
  }
}

/**
 * Returns the members with which a node of a large cluster exchanges rosters. The keepers are the
 * members that campaign first. A member that has asked for the roster gets it too.
 */
function partnersOf({ ring, self }: RingStep, others: readonly string[]): readonly string[] {
  const members = [self, ...others].map((name) => ({ name, weight: 1 }));
  const keepers = new Rendezvous(members).owners(ring.name, KEEPERS);
  if (keepers.includes(self)) return others;
  return others.filter((name) => keepers.includes(name) || ring.rosters.sent.get(name) === ASKED);
}

/** Called when a member is lost. Records the members in place of its empty roster. */
export function noteElectorate({ ring, cluster, self, now }: RingStep, name: string): void {
  const { received, electorates } = ring.rosters;
  if (received.get(name)?.length !== 0 || electorates.has(name) || !cluster.hasDeparted(name))
    return;
  const failed = [...new Set([name, ...cluster.failedSince(now - OUTAGE_MS)])];
  electorates.set(name, [...cluster.membersBefore(failed, self), ...failed].toSorted());
}

export function onRoster({ ring }: RingStep, from: string, message: DormantRing): void {
  if (ring.replicated !== undefined || ring.role.leader !== undefined) return;
  ring.rosters.received.set(from, message.roster);
  if (message.wantsReply) ring.rosters.sent.set(from, ASKED);
}

/** Called if a member may lack this node's roster, for example after the member's restart. */
export function resendRoster({ rosters }: RingState, name: string): void {
  rosters.sent.delete(name);
  rosters.electorates.delete(name);
}

/** A candidate that has this node's vote may win, even if its announcement never arrives. */
export function forgetRoster({ rosters }: RingState, candidate: string): void {
  rosters.received.delete(candidate);
}

/** Called when this node has found a leader, so that the ring exists. */
export function forgetRosters({ rosters }: RingState): void {
  rosters.received.clear();
  rosters.electorates.clear();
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
  for (const [name, names] of ring.rosters.received) {
    const roster = names.length > 0 ? names : ring.rosters.electorates.get(name);
    if (roster === undefined) continue;
    const present = roster.map((member) => answers.has(member));
    if (isQuorum(ring.rule, present)) outvoted.add(cluster.addressOf(name));
  }
  return obstacle.addresses.every((address) => outvoted.has(address));
}

function isListed(cluster: ClusterState, name: string): boolean {
  const address = cluster.addressOf(name);
  return address !== undefined && cluster.instances.has(address);
}
