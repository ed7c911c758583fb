/**
 * Consensus with an arbiter instead of quorums, as in Vertical Paxos (Lamport, Malkhi and Zhou,
 * 2009).
 *
 *     election   A candidate swaps the record (compare-and-swap) if it has not changed for a while.
 *     leases     A swap confirms each round of heartbeats, so a leader that cannot reach the
 *                arbiter grants no leases.
 *     commits    A commit needs all voters that the record lists. A silent voter is first removed
 *                from the record.
 *
 * Each listed voter therefore has all commits, like an in-sync replica in Kafka, and can continue
 * alone. The arbiter sees one swap for each heartbeat and one for each batch of ticks, regardless
 * of the number of members and locks.
 * @module
 */
import { earlier, later } from "../../../../core/kernel/index.ts";
import type { ArbiterAnswer } from "../events.ts";
import { confirmRound } from "../grants/leases.ts";
import { setElectionTimer } from "../consensus/campaign-state.ts";
import { isSilent } from "../consensus/follower-quorums.ts";
import { markDue } from "../consensus/leader-schedule.ts";
import { recordSharing } from "./tick-rows.ts";
import { drawTimed, statePositionOf } from "../ring-state.ts";
import type { LeaderRecord, RingStep } from "../ring-state.ts";
import type { LeaderState, Owning, RecordProgress } from "../leader-state.ts";
import { callArbiter, contestRecord } from "./arbiter-calls.ts";
import {
  hasJustConceded,
  isRecordSufficient,
  shouldConcede,
  shouldContest,
} from "./contested-record.ts";
import {
  defersTakeOver,
  mayRestoreRecord,
  observeRecord,
  onArbiterFailure,
} from "./record-watch.ts";
import { recordTicks } from "./recorded-ticks.ts";
import type { Instant } from "../../../../core/kernel/index.ts";

/**
 * The number of fencing tokens that one swap reserves. A ring grants far fewer tokens in one
 * heartbeat interval.
 */
export const RESERVED_TOKENS: number = 1 << 20;

/** A swap has made this node the leader in the arbiter's record. */
export interface TakeOver {
  readonly type: "takeOver";
  readonly leader: LeaderRecord;
  /**
   * The record that the swap has replaced. `seenAt` is the time when this node first saw that
   * record.
   */
  readonly before: LeaderRecord | undefined;
  readonly seenAt: Instant;
}

/**
 * Processes the answer to the call in flight. Returns the change of role that the answer requires,
 * if any.
 */
export function applyArbiterAnswer(
  step: RingStep,
  { id, record, hasFailed }: ArbiterAnswer,
): TakeOver | { readonly type: "resign" } | undefined {
  const { ring, now } = step;
  const { arbitration } = ring;
  const { call, leader: before, seenAt } = arbitration;
  if (call === undefined || id !== arbitration.calls) return undefined;
  arbitration.call = undefined;
  if (hasFailed) onArbiterFailure(step);
  if (hasFailed || (call.isSwap && record === undefined)) {
    arbitration.inDoubt ??= call.leader;
    return undefined;
  }
  const { lead } = ring.role;
  if (lead !== undefined && record === undefined && mayRestoreRecord(step)) {
    arbitration.version = undefined;
    renew(step, lead);
    return undefined;
  }
  observeRecord(step, record);
  if (call.leader !== undefined) arbitration.wroteAt = call.at;
  if (lead !== undefined) {
    const isOwn = arbitration.leader?.run === ring.run && arbitration.leader.term === ring.term;
    if (!isOwn || shouldConcede(step, lead)) return { type: "resign" };
    // A failed swap may still reach the arbiter later. Only a successful swap rules that out.
    if (call.leader === undefined) renew(step, lead);
    else confirmSwap(step, lead, call.leader);
  } else if (!call.isSwap) tryTakeOver(step);
  else if (call.leader === undefined) arbitration.touchedAt = now;
  else if (call.leader.round === 0 && call.leader.term > ring.term) {
    arbitration.inDoubt = undefined;
    return { type: "takeOver", leader: call.leader, before, seenAt };
  }
  return undefined;
}

function confirmSwap(step: RingStep, lead: LeaderState, { round }: LeaderRecord): void {
  step.ring.arbitration.inDoubt = undefined;
  (lead as Owning<RecordProgress>).recordedVersion = lead.recordingVersion;
  confirmRound(step, lead, round);
  // The record may now list a successor.
  if (!step.ring.reported.isEligible) markDue(lead);
}

/**
 * Called on the leader. Swaps the record if there is a new heartbeat round or a new tick, or if the
 * set of in-sync voters has changed.
 */
export function keepLeaderRecord(step: RingStep, lead: LeaderState): void {
  const { call, leader, inDoubt, pausedUntil } = step.ring.arbitration;
  if (call !== undefined || leader === undefined || step.now < pausedUntil) return;
  if (inDoubt !== undefined) return callArbiter(step, undefined);
  const voterIds = votersInSync(step, lead);
  const isSame =
    voterIds.length === leader.seats.length && voterIds.every((s) => leader.seats.includes(s));
  if (leader.round < lead.round || !isSame || !areTicksRecorded(lead)) renew(step, lead);
}

export function areTicksRecorded(lead: LeaderState): boolean {
  return lead.recordedVersion >= lead.lastTickVersion;
}

/**
 * Returns the voters that must acknowledge a commit: those that the record lists, and those that a
 * swap with an unknown outcome may have added.
 */
export function listedVoters({ ring: { arbitration } }: RingStep): Set<number> {
  const { leader, call, inDoubt } = arbitration;
  return new Set([leader, call?.leader, inDoubt].flatMap((one) => one?.seats ?? []));
}

function renew(step: RingStep, lead: LeaderState): void {
  const { ring } = step;
  const { leader, inDoubt } = ring.arbitration;
  // Keep the voters unchanged while the outcome of a swap is unknown, because this node remembers
  // only two lists of voters.
  const voterIds = inDoubt?.seats ?? votersInSync(step, lead);
  const lastToken = Math.max(ring.replicated?.lastToken ?? 0, lead.floor);
  const ceiling = Math.max(leader?.ceiling ?? 0, lastToken + RESERVED_TOKENS);
  const own = { term: ring.term, coordinator: step.self, run: ring.run };
  const memory = recordTicks(step, voterIds.length);
  (lead as Owning<RecordProgress>).recordingVersion = statePositionOf(ring).version;
  callArbiter(step, {
    ...own,
    round: Math.max(1, lead.round),
    seats: voterIds,
    ceiling,
    memory,
    ...recordSharing(step),
  });
}

function votersInSync(step: RingStep, lead: LeaderState): number[] {
  const { replicated, isCommitted, voterId: own, arbitration, reported } = step.ring;
  if (replicated === undefined || (isCommitted && replicated.members.length === 0)) return [];
  const listed = new Set(arbitration.leader?.seats);
  const inSync = replicated.members.filter((member) => {
    if (isSilent(step, lead, member)) return false;
    const version = lead.followers.get(member.name)?.version ?? 0;
    return listed.has(member.voterId) || version >= Math.max(1, lead.committedVersion);
  });
  // Commits skip degraded voters only if two healthy voters store the commits and the leader is not
  // leaving the ring.
  const healthy = inSync.filter(({ name }) => !step.cluster.isDegraded(name));
  const copies = healthy.filter(({ voterId }) => listed.has(voterId)).length;
  const awaited = reported.isEligible && copies >= 2 && isRecordSufficient(step) ? healthy : inSync;
  return [...new Set([own, ...awaited.map(({ voterId }) => voterId)])];
}

/**
 * Called on a candidate that has read the record. Takes over the record if its leader has stopped
 * renewing it.
 */
function tryTakeOver(step: RingStep): void {
  const { ring, cluster, now, timing } = step;
  const { leader, seenAt, handedOver } = ring.arbitration;
  if (
    ring.role.leader !== undefined ||
    (ring.replicated === undefined && !ring.reported.isEligible)
  )
    return;
  if (hasJustConceded(step)) return;
  const voterIds = leader?.seats ?? [];
  const isListed = voterIds.includes(ring.voterId) && ring.replicated !== undefined;
  // A voter that may lack commits waits until all leases have ended. That lets listed voters go
  // first.
  const graceMs = Math.max(ring.graceMs, timing.graceMs);
  // The leader's read lease depends on this wait, so use the leader's timing if it is slower than
  // this node's timing.
  const waitMs = isListed ? (timing.silenceMs * graceMs) / timing.graceMs : graceMs;
  const isInvited = isListed && (leader?.term === handedOver || leader?.run === ring.run);
  if (voterIds.length > 0 && !isListed) {
    if (shouldContest(step)) return contestRecord(step);
    if (defersTakeOver(step)) return;
  }
  const holder = ring.replicated?.members.find(({ run }) => run === leader?.run);
  const isVacant = isListed && holder !== undefined && cluster.hasExited(holder);
  const dueAt = later(seenAt, waitMs);
  if (voterIds.length > 0 && !isInvited && !isVacant && now < dueAt) {
    // The next regular attempt can come so late that the leases of healthy members expire.
    if (isListed) setElectionTimer(ring, earlier(ring.campaignAt, dueAt));
    return;
  }
  const isGone = (voterId: number): boolean => {
    const member = ring.replicated?.members.find((one) => one.voterId === voterId);
    if (member === undefined) return true;
    return cluster.is(member.name, "gone") || (member.run === leader?.run && !isInvited);
  };
  const others = voterIds.filter((voterId) => voterId !== ring.voterId && !isGone(voterId));
  const floor = Math.max(
    leader?.ceiling ?? 0,
    ring.replicated?.lastToken ?? 0,
    ring.floor,
    drawTimed(step),
  );
  const term = Math.max(ring.term, ring.highestTerm, leader?.term ?? 0) + 1;
  const own = { term, round: 0, coordinator: step.self, run: ring.run };
  // An unlisted voter adds itself to the record only after it has become the leader. Otherwise,
  // after a swap with an unknown outcome, it could mistake its stale replicated state for the
  // latest state.
  const next = isListed ? [ring.voterId, ...others] : voterIds;
  const memory = leader === undefined ? recordTicks(step, 0) : leader.memory;
  callArbiter(step, {
    ...own,
    seats: next,
    ceiling: floor + RESERVED_TOKENS,
    memory,
    ...recordSharing(step),
  });
}
