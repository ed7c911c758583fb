/**
 * The leader of a ring.
 *
 * Invariant: the leader commits only a state of its own term, which it has accepted itself, and
 * which a quorum has accepted (under an arbiter, all listed voters). It publishes the next change
 * only after that commit, and batches the requests that arrive meanwhile.
 * @module
 */
import { assertNever, invariant, later, NEVER } from "../../../../core/kernel/index.ts";
import { areTicksRecorded, keepLeaderRecord, listedVoters } from "../arbiter/arbitration.ts";
import { ClaimTable } from "../claim-table.ts";
import { noteClaim, onRelease, reviewReleases } from "../grants/deferred-releases.ts";
import { markLockDue } from "../grants/due-locks.ts";
import { fenceOf } from "../grants/fence.ts";
import { noteEvictions } from "../grants/key-weights.ts";
import {
  countRound,
  scheduleExtraRound,
  sendHeartbeats,
  forgetEndedLeases,
  leaseEndOf,
} from "../grants/leases.ts";
import {
  hasQuorum,
  isAnswering,
  isSilent,
  unlistedUntil,
  followerOf,
} from "../consensus/follower-quorums.ts";
import { nextGrants, inheritRegistration } from "../grants/next-grants.ts";
import { forgetExistingRing } from "../grants/tick-memory.ts";
import { refuseTries, noteTry } from "../grants/try-claims.ts";
import { mayBootstrapAgain, outlivesRing } from "../recovery/kept-states.ts";
import { sendTo, sendToEach } from "../ring-state.ts";
import type { RingStep } from "../ring-state.ts";
import type {
  Follower,
  LeaderState,
  Owning,
  LeaderRoster,
  QueuedWrite,
  WriteQueue,
} from "../leader-state.ts";
import type {
  Accepted,
  RingRegistration,
  FollowerMessage,
  ReportedClaim,
  RingStatus,
} from "../wire.ts";
import { campaignNow } from "./candidate.ts";
import { CHECKPOINTS_KEY, nextRecords } from "../consensus/checkpoints.ts";
import { takeCommit } from "./follower.ts";
import { transferLeadership } from "./leadership-transfer.ts";
import { publish, renewWitnesses, noteCommit, notePriorCommit } from "./leadership.ts";
import { snapshotOf, viewsOf } from "../replicated-state.ts";
import type { Grant, ReplicatedState, ReplicatedRecord, ViewMember } from "../replicated-state.ts";
import { nextView, viewChange, forgetWeightChanges } from "./next-view.ts";
import { isLeased, isQuorum } from "../quorums.ts";
import { becomeLeaderless, leaveRing } from "./roles.ts";
import { announceKeptState, announceTo, askStatus } from "./status-messages.ts";
import { votersOf } from "../consensus/vote-count.ts";
import { clearDue, markDue, reviewBy, setReviewTimer } from "../consensus/leader-schedule.ts";

export function onFollowerMessage(
  step: RingStep,
  lead: LeaderState,
  from: string,
  message: FollowerMessage,
): void {
  if (message.type === "enrol") return registerFollower(step, lead, from, message);
  const follower = lead.followers.get(from);
  if (follower === undefined) return;
  switch (message.type) {
    case "accepted":
      return onAccepted(step, lead, follower, message);
    case "wish":
      follower.settings = message.settings;
      break;
    case "claim":
      queueClaim(step, lead, follower, message.claim);
      noteClaim(step, lead);
      break;
    case "release":
      return onRelease(step, lead, follower, message.id);
    default:
      assertNever(message);
  }
  markDue(lead);
}

/** Queues records for the next publication. */
export function queueWrite(lead: LeaderState, { id, records, epoch }: QueuedWrite): void {
  (lead as Owning<WriteQueue>).writes.push({ id, records, epoch });
  markDue(lead);
}

/** Handles the status of a member that does not follow this leader. */
export function onOutsiderStatus(
  step: RingStep,
  lead: LeaderState,
  from: string,
  status: RingStatus,
): void {
  const { ring } = step;
  const roster = lead as Owning<LeaderRoster>;
  markDue(lead);
  if (status.rule !== "" && lead.finalPoll !== undefined) roster.heirs.add(from);
  if (status.rule !== String(ring.rule) || !status.settings.isEligible)
    roster.finalPoll?.pending.delete(from);
  if (status.rule !== String(ring.rule)) {
    dropFollower(step, lead, from);
    if (ring.replicated?.members.some(({ name }) => name === from) === true)
      roster.closed.add(from);
  } else if (status.term <= ring.term) {
    if (status.attempt === 0 && status.leaderName === "") announceTo(step, [from]);
  } else if (status.leaderName !== "" && status.leaderName !== step.self) becomeLeaderless(step);
  else if (lead.committedVersion > 0) campaignNow(step);
  // Without a pause, two leaders that share a voter but cannot reach each other would raise
  // the term for ever.
  else becomeLeaderless(step, step.timing.staggerMs);
}

/**
 * Drops a follower, for example because its session has ended and messages to it may be lost. The
 * follower must register again.
 */
export function dropFollower(step: RingStep, lead: LeaderState, name: string): void {
  markDue(lead);
  if (!(lead as Owning<LeaderRoster>).followers.delete(name)) return;
  reviewBy(lead, later(step.now, step.timing.staggerMs));
  step.relink(name);
}

/** Performs the leader's work that has become possible after the last input or timeout. */
export function advanceLeader(step: RingStep, lead: LeaderState): void {
  const { ring } = step;
  const replicated = ring.replicated as ReplicatedState;
  if (sendHeartbeats(step, lead) === "resign")
    return becomeLeaderless(step, step.timing.heartbeatMs);
  reviewReleases(step, lead);
  if (lead.isDue && hasLostQuorum(step, replicated)) return becomeLeaderless(step);
  if (step.now >= lead.reviewAt) pollMissing(step, lead, replicated);
  if (fenceOf(step) !== undefined) return;
  if (!ring.isCommitted) commit(step, lead, replicated);
  if (ring.isCommitted && lead.isDue) proceed(step, lead, replicated);
  if (ring.rule === "arbiter" && ring.role.lead === lead) keepLeaderRecord(step, lead);
}

/** Whether so many voters have exited that only a recovery can continue the ring. */
function hasLostQuorum(
  { ring: { rule }, cluster }: RingStep,
  replicated: ReplicatedState,
): boolean {
  if (!isLeased(rule) || rule === "arbiter") return false;
  const hasExited = (member: ViewMember): boolean => cluster.hasExited(member);
  if (!replicated.members.some(hasExited) && replicated.prior?.some(hasExited) !== true)
    return false;
  const remains = (voter: ViewMember): boolean =>
    !cluster.hasExited(voter) || voter.process?.hasDisk === true;
  return viewsOf(replicated).some((view) => !isQuorum(rule, votersOf(view, remains)));
}

function registerFollower(
  step: RingStep,
  lead: LeaderState,
  name: string,
  registration: RingRegistration,
): void {
  const { ring, now } = step;
  const roster = lead as Owning<LeaderRoster>;
  const { voterId, run, settings, id, stamp } = registration;
  const replicated = ring.replicated as ReplicatedState;
  const { version } = replicated.position;
  const isLate = replicated.members.length === 0 && id !== 0;
  if (isLate && mayBootstrapAgain(step, replicated, { name, run, voterId, settings })) return;
  const follower: Follower = {
    name,
    voterId,
    run,
    settings,
    version: id === replicated.position.id ? version : 0,
    round: 0,
    missedHeartbeats: 0,
    latest: { stamp, at: now },
    offers: [],
    granted: undefined,
    readStamp: -Infinity,
    claims: new ClaimTable(),
  };
  for (const claim of registration.claims) queueClaim(step, lead, follower, claim);
  roster.followers.set(name, follower);
  roster.finalPoll?.pending.delete(name);
  roster.closed.delete(name);
  inheritRegistration(lead, registration);
  markDue(lead);
  step.relink(name);
  if (follower.version === 0) {
    const { opening } = lead;
    const isNext = opening?.baseId === id && opening.position.version === version;
    sendTo(step, name, { type: "publish", change: isNext ? opening : snapshotOf(replicated) });
  }
  if (ring.isCommitted) sendTo(step, name, { type: "commit", version, isPriorOnly: false });
  scheduleExtraRound(step, lead, follower);
}

function queueClaim(
  { now }: RingStep,
  lead: LeaderState,
  { claims }: Follower,
  { id, key, ttlMs, replaces, rebalances, waitedMs, token, isTry }: ReportedClaim,
): void {
  const since = later(now, -waitedMs);
  claims.put({ id, key, ttlMs, replaces, rebalances, token, isTry, since });
  markLockDue(lead, key);
  if (isTry === true) noteTry(lead, key);
}

function onAccepted(
  step: RingStep,
  lead: LeaderState,
  follower: Follower,
  accepted: Accepted,
): void {
  const { version, round, stamp, readStamp } = accepted;
  const seeksSuccessor = !step.ring.reported.isEligible || step.cluster.isDegraded(step.self);
  const isAwaited = lead.reweighedIn.size > 0 || seeksSuccessor;
  const wasSilent = !isAnswering(follower);
  const hasTries = lead.triedKeys.size > 0;
  if (wasSilent || hasTries || (isAwaited && version > follower.version)) markDue(lead);
  follower.version = Math.max(follower.version, version);
  follower.round = Math.max(follower.round, Math.min(round, lead.round));
  follower.missedHeartbeats = 0;
  follower.latest = { stamp, at: step.now };
  if (readStamp !== undefined && readStamp <= step.now) follower.readStamp = readStamp;
  countRound(step, lead, follower.round);
  if (wasSilent) scheduleExtraRound(step, lead, follower);
}

function commit(step: RingStep, lead: LeaderState, replicated: ReplicatedState): void {
  const { ring } = step;
  const { version } = replicated.position;
  invariant(
    replicated.position.term === ring.term,
    "a leader commits only a state of its own term",
  );
  const hasAccepted = (follower: Follower): boolean => follower.version >= version;
  // Wait for the leader's answer to itself, which proves that the replicated state is on its disk.
  if ((lead.followers.get(step.self)?.version ?? 0) < version) return;
  const isChosen =
    ring.rule === "arbiter"
      ? isWithAllListed(step, lead, hasAccepted)
      : hasQuorum(step, lead, hasAccepted) &&
        !awaitsOtherHalf(step, lead, replicated, hasAccepted) &&
        !hidesQuorum(step, lead, replicated);
  if (!isChosen) {
    // A leaving leader may exit before the new voters answer. They could then never get the votes
    // of the previous view, so the leader tells them as soon as that view has accepted.
    const isLeaving = ring.reported.isClosing && !lead.isPriorCommitSent && ring.rule !== "arbiter";
    if (!isLeaving || !hasQuorum(step, lead, hasAccepted, [replicated.prior ?? replicated.members]))
      return;
    notePriorCommit(lead);
  } else {
    noteCommit(lead, version);
    markDue(lead);
    takeCommit(step);
    for (const id of (lead as Owning<WriteQueue>).writing.splice(0))
      step.notify({ type: "recorded", id, isCommitted: true });
  }
  const waiting: string[] = [];
  for (const { name, earlyVersion } of lead.followers.values())
    if (name !== step.self && earlyVersion !== version) waiting.push(name);
  sendToEach(step, waiting, { type: "commit", version, isPriorOnly: !isChosen });
}

/**
 * Whether a commit must wait for one more voter. Exactly half of the voters can be a quorum, such
 * as the older of two voters. As long as a voter of the other half is responsive, the commit waits
 * for one of them, so that it survives a crash of the first half.
 */
function awaitsOtherHalf(
  step: RingStep,
  lead: LeaderState,
  { members }: ReplicatedState,
  hasAccepted: (one: Follower) => boolean,
): boolean {
  const voters = members.filter(({ isVoter }) => isVoter);
  if (voters.length % 2 === 1) return false;
  const lacking = voters.filter((member) => {
    const follower = followerOf(lead, member);
    return follower === undefined || !hasAccepted(follower);
  });
  if (!isLeased(step.ring.rule) || 2 * lacking.length !== voters.length) return false;
  return lacking.some((member) => lead.followers.has(member.name) && !isSilent(step, lead, member));
}

/**
 * Whether the view's newcomers are a quorum, while a member with a lease has not accepted the view.
 * After a crash, that member would take its lease as proof that it knows all who can act.
 */
function hidesQuorum(step: RingStep, lead: LeaderState, state: ReplicatedState): boolean {
  const { ring, now } = step;
  const isNew = ({ settledWeight }: ViewMember): boolean => settledWeight === 0;
  if (!ring.dropsUnlisted || !isQuorum(ring.rule, votersOf(state.members, isNew))) return false;
  const isUnaware = (one: ViewMember): boolean =>
    (followerOf(lead, one)?.version ?? 0) < state.position.version &&
    now < leaseEndOf(lead, one.run);
  const unaware = state.members.filter((one) => !isNew(one) && isUnaware(one));
  return step.cluster.mayAct(unaware.map(({ name }) => name)).length > 0;
}

/**
 * Whether all voters in the arbiter's record satisfy `passes`. The leader also needs its own lease,
 * which proves that no unlisted voter has taken over the record.
 */
function isWithAllListed(
  step: RingStep,
  lead: LeaderState,
  passes: (one: Follower) => boolean,
): boolean {
  if (step.ring.leaseUntil === undefined || !areTicksRecorded(lead)) return false;
  const missing = listedVoters(step);
  for (const follower of lead.followers.values())
    if (passes(follower)) missing.delete(follower.voterId);
  return missing.size === 0;
}

/**
 * Releases the followers that are leaving, and publishes the next change, if there is one. The
 * replicated state must be committed.
 */
function proceed(step: RingStep, lead: LeaderState, replicated: ReplicatedState): void {
  const { ring, self } = step;
  if (replicated.members.length === 0) return announceRingEnd(step, lead);
  clearDue(lead);
  for (const { name, run, voterId, settings } of lead.followers.values()) {
    if (
      !settings.isClosing ||
      name === self ||
      replicated.members.some((member) => member.run === run)
    )
      continue;
    // A process that has restarted from its disk carries its predecessor's vote, and would delete
    // that vote when it leaves. Keep the process while the view needs the vote.
    if (replicated.members.some((member) => member.isVoter && member.voterId === voterId)) continue;
    sendTo(step, name, { type: "farewell" });
    dropFollower(step, lead, name);
  }
  renewWitnesses(step, lead);
  // A successor would learn of a deferred release only from the former holder, which may be paused.
  if (lead.releasedKeys.size === 0 && transferLeadership(step, lead, replicated)) return;
  // Publish nothing without a responsive quorum. If only a minority accepted a change, its
  // replicated state would be ahead of the state of every member that can be elected.
  if (isLeased(ring.rule) && ring.rule !== "arbiter" && !hasQuorum(step, lead, isAnswering)) {
    if (lead.heartbeats > 1) return;
  }
  const view = nextView(step, lead, replicated);
  if (view.length > 0) (lead as Owning<LeaderRoster>).finalPoll = undefined;
  else if (awaitsSuccessor(step, lead, replicated)) return;
  else
    for (const follower of lead.followers.values())
      if (mayBootstrapAgain(step, replicated, follower)) dropFollower(step, lead, follower.name);
  const { members, removed } = viewChange(replicated.members, view);
  const { changes, lastToken } = nextGrants(step, lead, replicated, view);
  refuseTries(step, lead, replicated, changes);
  const queue = lead as Owning<WriteQueue>;
  const writes = queue.writes.splice(0);
  const written: ReplicatedRecord[] = [];
  for (const write of writes) for (const record of write.records) written.push(record);
  const records = nextRecords(step, lead, replicated, view, written);
  const isSame =
    members.length + removed.length + changes.size + writes.length + records.length === 0;
  if (isSame) return;
  forgetWeightChanges(lead, removed);
  noteEvictions(step, lead, replicated.members, removed);
  const grants: Grant[] = [];
  const released: string[] = [];
  for (const [key, grant] of changes) {
    if (grant === undefined) released.push(key);
    else grants.push(grant);
  }
  queue.writing = writes.map(({ id }) => id);
  publish(step, lead, {
    members,
    removed,
    grants,
    released,
    records,
    lastToken,
    reserved: [],
    epoch: writes.findLast(({ epoch }) => epoch !== undefined)?.epoch,
  });
}

/** Asks members that have not registered whether they still have the ring open. */
function pollMissing(step: RingStep, lead: LeaderState, { members }: ReplicatedState): void {
  const { ring, cluster, now, timing } = step;
  const absent = members.filter(({ name }) => !lead.followers.has(name) && !lead.closed.has(name));
  const names = absent.map(({ name }) => name).filter((name) => cluster.participates(name));
  for (const { name, process } of absent) if (process !== undefined) step.inquire(name, process.id);
  const isFirst = lead.reviewAt === lead.electedAt;
  markDue(lead);
  const pauseMs = isFirst ? timing.staggerMs * 4 : 2 * timing.heartbeatMs;
  setReviewTimer(lead, names.length === 0 ? NEVER : later(now, pauseMs));
  const until = unlistedUntil(lead, timing);
  if (!isLeased(ring.rule) && !ring.isCommitted && now < until) {
    reviewBy(lead, until);
  }
  forgetEndedLeases(lead, now);
  const roster = lead as Owning<LeaderRoster>;
  for (const name of lead.closed)
    if (members.every((one) => one.name !== name)) roster.closed.delete(name);
  if (isFirst) return;
  askStatus(step, names);
}

/**
 * Whether the last member must wait for a successor before it leaves. The ring's ticks and records
 * would be lost with the ring, so the leader asks all members of the cluster whether one of them
 * has just opened the ring. It waits only one heartbeat interval for answers, because a voter that
 * exits without being removed would halt the ring. A replica that outlives the ring would halt in
 * any case, so it gets one more lease period to answer or catch up.
 */
function awaitsSuccessor(
  step: RingStep,
  lead: LeaderState,
  { grants, records }: ReplicatedState,
): boolean {
  const { cluster, now, timing } = step;
  if (records.size === 0 && ![...grants.values()].some(({ ttlMs }) => ttlMs > 0)) return false;
  const roster = lead as Owning<LeaderRoster>;
  if (roster.finalPoll === undefined) {
    const asked = cluster.participants.filter((name) => !lead.followers.has(name));
    askStatus(step, asked);
    roster.finalPoll = { pending: new Set(asked), endsAt: later(now, timing.heartbeatMs) };
  }
  const { pending } = roster.finalPoll;
  const isOutlived = [...lead.followers.values()].some((one) => outlivesRing(step, one));
  const endsAt = later(roster.finalPoll.endsAt, isOutlived ? timing.leaseMs : 0);
  const isOpen = (name: string): boolean => !lead.followers.has(name) && !cluster.is(name, "gone");
  // A replica that was opened again is not eligible until it has copied the compacted records.
  const hasCandidate = [...lead.followers.values()].some(
    ({ settings }) => settings.isEligible || (!settings.isClosing && records.has(CHECKPOINTS_KEY)),
  );
  if (now >= endsAt || !(hasCandidate || [...pending].some(isOpen))) return false;
  reviewBy(lead, endsAt);
  return true;
}

/**
 * Announces the end of the ring once the empty view is committed. The next node that opens the ring
 * bootstraps it again.
 */
function announceRingEnd(step: RingStep, lead: LeaderState): void {
  const { ring, cluster } = step;
  if (ring.rule === "arbiter" && listedVoters(step).size > 0) return;
  const others = new Set([...cluster.participants, ...lead.followers.keys()]);
  others.delete(step.self);
  announceTo(step, others, true);
  announceKeptState(step, others);
  cluster.forgetHint(ring.name);
  leaveRing(step);
  forgetExistingRing(step);
}
