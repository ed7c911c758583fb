/**
 * The leader's heartbeats, and the leases that they grant.
 *
 *     follower ── timestamp ──▶ leader ── round r ──▶ a quorum answers
 *       ──▶ the leader returns the timestamp to the follower as a lease
 *
 * The quorum answered after the timestamp was taken, and had not voted in a later term. Each later
 * leader needs the vote of a member of that quorum, and learns from the vote how long this lease
 * can last. So leases outlive their leader, and a crash of the leader stops no other member.
 * @module
 */
import { earlier, later, NEVER } from "../../../../core/kernel/index.ts";
import type { Instant } from "../../../../core/kernel/index.ts";
import { isLeased } from "../quorums.ts";
import { statePositionOf, sendTo } from "../ring-state.ts";
import type { RingStep } from "../ring-state.ts";
import type { Follower, LeaderState, Owning, HeartbeatState } from "../leader-state.ts";
import { FEW_FOLLOWERS, SILENT_HEARTBEATS, READ_HEARTBEATS } from "../timing.ts";
import type { LeaseRequest } from "../wire.ts";
import { hasQuorum, meetsFixedQuorum } from "../consensus/follower-quorums.ts";
import { fenceOf } from "./fence.ts";
import { markDue } from "../consensus/leader-schedule.ts";

/**
 * Sends a round of heartbeats if one is due. A leader whose rounds get no quorum must resign, so
 * that its followers are free to vote.
 */
export function sendHeartbeats(step: RingStep, lead: LeaderState): "continue" | "resign" {
  const { now } = step;
  const state = lead as Owning<HeartbeatState>;
  if (now < earlier(lead.heartbeatAt, lead.extraRoundAt)) return "continue";
  if (now >= lead.heartbeatAt) {
    if (state.unconfirmedHeartbeats++ > SILENT_HEARTBEATS) return "resign";
    state.heartbeatAt = nextHeartbeatAt(step, lead);
    state.heartbeats++;
    if (lead.readHeartbeats > 0) state.readHeartbeats--;
    markDue(lead);
    for (const follower of lead.followers.values()) {
      const { name, settings } = follower;
      if (follower.missedHeartbeats++ > 0 && settings.process)
        step.inquire(name, settings.process.id);
    }
  }
  state.extraRoundAt = NEVER;
  const round = ++state.round;
  for (const follower of lead.followers.values()) {
    offerLease(step, follower, round);
    sendHeartbeat(step, lead, follower);
  }
  return "continue";
}

/**
 * Lets a round confirm the follower's latest timestamp. Rounds overlap if a round trip exceeds the
 * heartbeat interval, and each of them must renew the lease.
 */
function offerLease({ now, timing }: RingStep, { offers, latest }: Follower, round: number): void {
  while (offers[0] !== undefined && offers[0].at + timing.graceMs <= now) offers.shift();
  if (offers.at(-1)?.stamp !== latest.stamp) offers.push({ ...latest, round });
}

/** Schedules an extra round if a follower's lease could expire before the next regular round. */
export function scheduleExtraRound(step: RingStep, lead: LeaderState, follower: Follower): void {
  if (!isLeased(step.ring.rule) || !isLeaseShort(step, lead, follower)) return;
  // Each round costs a message to every follower, so a large ring waits briefly to let several
  // followers share a round.
  const waitMs = lead.followers.size > FEW_FOLLOWERS ? step.timing.staggerMs : 0;
  sendRoundBy(lead, later(step.now, waitMs));
}

/** Ensures that the next round starts no later than `at`. */
export function sendRoundBy(lead: LeaderState, at: Instant): void {
  (lead as Owning<HeartbeatState>).extraRoundAt = earlier(lead.extraRoundAt, at);
}

/** Counts a follower's answer to a round, and confirms the round if a quorum has answered. */
export function countRound(step: RingStep, lead: LeaderState, round: number): void {
  if (round <= lead.leasedRound || step.ring.rule === "arbiter") return;
  if (hasQuorum(step, lead, (follower) => follower.round >= round)) confirmRound(step, lead, round);
}

/**
 * Grants the leases of a confirmed round. The confirmation proves that no later leader had been
 * elected when the round began.
 */
export function confirmRound(step: RingStep, lead: LeaderState, round: number): void {
  const state = lead as Owning<HeartbeatState>;
  if (round > lead.confirmedRound) state.unconfirmedHeartbeats = 0;
  state.confirmedRound = Math.max(lead.confirmedRound, round);
  if (!meetsFixedQuorum(step, lead, (follower) => follower.round >= round) || fenceOf(step)) return;
  state.leasedRound = Math.max(lead.leasedRound, round);
  for (const follower of lead.followers.values()) {
    const confirmed = follower.offers.findLastIndex((one) => one.round <= round) + 1;
    const offer = follower.offers.splice(0, confirmed).at(-1);
    if (offer === undefined) continue;
    const isUrgent = isLeaseShort(step, lead, follower);
    follower.granted = offer.stamp;
    state.leasesEndAt.set(follower.run, later(offer.at, step.timing.graceMs));
    if (isUrgent && follower.missedHeartbeats <= 1) sendHeartbeat(step, lead, follower);
  }
}

/** Sends the other members their confirmed leases, which would otherwise wait for a round. */
export function sendGrantedLeases(step: RingStep, lead: LeaderState): void {
  for (const follower of lead.followers.values())
    if (follower.granted !== undefined && follower.name !== step.self)
      sendHeartbeat(step, lead, follower);
}

/** Returns the time by which the lease of the process `run` has certainly expired. */
export function leaseEndOf(lead: LeaderState, run: number): Instant {
  return Math.max(lead.inheritedEndAt, lead.leasesEndAt.get(run) ?? -Infinity) as Instant;
}

export function forgetEndedLeases(lead: LeaderState, now: Instant): void {
  const { leasesEndAt } = lead as Owning<HeartbeatState>;
  for (const [run, endsAt] of leasesEndAt) if (endsAt <= now) leasesEndAt.delete(run);
}

/**
 * The rings that a node leads align their heartbeats to multiples of the interval, so that they
 * share one message to each member, and one SQL statement if the node's database is their arbiter.
 * Timeouts are counted in heartbeats, so a ring shifts in small steps. Without the database, it
 * does not shift while a round is unconfirmed.
 */
function nextHeartbeatAt({ now, ring, cluster, timing }: RingStep, lead: LeaderState): Instant {
  const { heartbeatMs } = timing;
  const sharesStatement = ring.rule === "arbiter" && ring.claimsRows;
  const isConfirmed = lead.round > 0 && lead.confirmedRound === lead.round;
  const sharesMessages = cluster.beatingRings.size > 1 && isConfirmed;
  if (!sharesStatement && !sharesMessages) return later(now, heartbeatMs);
  const aligned = (Math.floor(now / heartbeatMs) + 1) * heartbeatMs;
  return Math.max(aligned, later(now, heartbeatMs - heartbeatMs / 10)) as Instant;
}

function isLeaseShort({ now, timing }: RingStep, lead: LeaderState, { run }: Follower): boolean {
  return (lead.leasesEndAt.get(run) ?? -Infinity) < now + timing.graceMs / 2;
}

/**
 * Returns the read lease request for a heartbeat (see `read-lease.ts`), or `undefined` if there
 * have been no recent reads.
 */
function requestLease(step: RingStep, lead: LeaderState): LeaseRequest | undefined {
  const { ring, cluster, now, timing } = step;
  if (lead.readHeartbeats === 0 || ring.rule === "arbiter") return undefined;
  const graceMs = Math.ceil(timing.readGraceMs);
  (lead as Owning<HeartbeatState>).promisesEndAt = later(now, graceMs);
  return { stamp: now, holder: { run: ring.run, process: cluster.process, graceMs } };
}

function sendHeartbeat(step: RingStep, lead: LeaderState, follower: Follower): void {
  const times = {
    leaseMs: Math.floor(step.timing.leaseMs),
    graceMs: Math.ceil(step.timing.graceMs),
  };
  const { version } = statePositionOf(step.ring);
  const own = { stamp: follower.granted, read: requestLease(step, lead) };
  sendTo(step, follower.name, { type: "heartbeat", round: lead.round, version, ...own, ...times });
  follower.granted = undefined;
}

/**
 * Called when the leader receives a read, so that the next heartbeats ask the voters for promises
 * (see `read-lease.ts`).
 */
export function wantReadLease({ ring: { role, rule }, now }: RingStep): void {
  const { lead } = role;
  if (lead === undefined || !isLeased(rule)) return;
  const state = lead as Owning<HeartbeatState>;
  if (lead.readHeartbeats === 0 && rule !== "arbiter") state.extraRoundAt = now;
  state.readHeartbeats = READ_HEARTBEATS;
}
