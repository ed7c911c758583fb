/**
 * Dispatches the inputs of one ring to its roles. `advance` runs after each input.
 * @module
 */
import { assertNever, earlier, NEVER } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { onArbiterAnswer } from "./group/arbiter-answers.ts";
import { markAllRecordsChanged } from "./consensus/acceptor.ts";
import { forgetContact, noteSender, setElectionTimer } from "./consensus/campaign-state.ts";
import {
  campaign,
  countAnswers,
  onStatus,
  onVoteRequest,
  reconsider,
  retrySoon,
} from "./group/candidate.ts";
import { yieldsToCopy } from "./group/copied-voters.ts";
import { onAnnounce, onLeaderMessage, reportRecords } from "./group/follower.ts";
import {
  advanceLeader,
  dropFollower,
  onFollowerMessage,
  onOutsiderStatus,
  queueWrite,
} from "./group/leader.ts";
import { winElection } from "./group/leadership.ts";
import { NO_POSITION } from "./replicated-state.ts";
import { isLeased } from "./quorums.ts";
import {
  becomeLeaderless,
  denyLeadership,
  endCandidacy,
  setLeft,
  wakeRing,
} from "./group/roles.ts";
import { staggerOf } from "./consensus/election-rank.ts";
import { announceTo, askStatus, sendStatus } from "./group/status-messages.ts";
import { watchDegradedLeader } from "./consensus/unresponsive-members.ts";
import { onSaved, onSaveFailed, restoreLate, setKeepsState } from "./group/voter-state.ts";
import type { RingCommand } from "./events.ts";
import { reviewDoubt } from "./grants/fence.ts";
import { addClaim, releaseClaim, reviewClaims, sendSettings } from "./grants/own-claims.ts";
import { promiseDeadline, reviewPromise } from "./grants/read-lease.ts";
import { wantReadLease } from "./grants/leases.ts";
import { inheritEnded, watchExistingRing } from "./grants/tick-memory.ts";
import { noteElectorate, onRoster, resendRoster, sendRoster } from "./recovery/dormant-peers.ts";
import { isOnlyRestored, keepsState } from "./recovery/kept-states.ts";
import { noteStateOf } from "./recovery/later-state.ts";
import { mayKeepState } from "./ring-state.ts";
import type { Election, RingSettings, RingState, RingStep } from "./ring-state.ts";
import type { Notice, RingMessage, MemberSettings } from "./wire.ts";
import { markDue } from "./consensus/leader-schedule.ts";

export function deadlineOf(ring: RingState): Instant {
  const { campaignAt, leaseUntil = NEVER } = ring;
  const { lead } = ring.role;
  const own = earlier(
    earlier(campaignAt, leaseUntil),
    earlier(promiseDeadline(ring), ring.rosters.dueAt),
  );
  if (lead === undefined) return own;
  const changeAt = earlier(lead.reviewAt, lead.releasesAt);
  return earlier(own, earlier(changeAt, earlier(lead.heartbeatAt, lead.extraRoundAt)));
}

export function onRingCommand(step: RingStep, command: RingCommand): void {
  const { ring } = step;
  const settings: RingSettings = ring;
  switch (command.type) {
    case "claim":
      return addClaim(step, command.claim, command.waitedMs, command.lookbackMs);
    case "release":
      return releaseClaim(step, command.id);
    case "record":
      if (ring.role.lead === undefined)
        return step.notify({ type: "recorded", id: command.id, isCommitted: false });
      return queueWrite(ring.role.lead, command);
    case "read":
      return wantReadLease(step);
    case "arbitrated":
      return onArbiterAnswer(step, command);
    case "saved":
      return onSaved(step, command.count);
    case "saveFailed":
      return onSaveFailed(step);
    case "restore":
      return restoreLate(step, command.bytes);
    case "discard":
      return setKeepsState(ring, false);
    case "open":
      setKeepsState(ring, mayKeepState(ring.kind, command.hasDisk));
      if (!command.isDormant) wakeRing(step, 0);
      settings.dropsUnlisted = command.dropsUnlisted === true;
      settings.takesStandbys = command.takesStandbys === true;
      settings.claimsRows = command.claimsRows === true;
      // The ring was reopened while it was still closing, and its new user needs all records.
      markAllRecordsChanged(ring);
      reportRecords(step);
      return want(step, {
        isEligible: command.isEligible,
        weight: command.weight,
        isClosing: false,
      });
    case "wish":
      return want(step, { ...ring.wanted, isEligible: command.isEligible, weight: command.weight });
    case "keep":
      settings.wanted = { ...ring.wanted, kept: command.checkpoint };
      return;
    case "close":
      return want(step, { ...ring.wanted, isClosing: true });
    default:
      assertNever(command);
  }
}

export function onRingMessage(step: RingStep, from: string, message: RingMessage): void {
  const { ring } = step;
  const { lead } = ring.role;
  if (message.type === "dormant") return onRoster(step, from, message);
  const rule = "rule" in message ? message.rule : "";
  const isAlike = rule === "" || rule === String(ring.rule);
  noteSender(ring, from, rule !== "" && ring.role.leader === undefined && step.cluster.isLarge);
  if (!isAlike) step.notify({ type: "ringRuleDiffers", member: from, rule });
  else if (ring.isDormant) wakeRing(step, step.timing.heartbeatMs + staggerOf(step));
  if (message.type === "canvass" || message.type === "status")
    noteStateOf(ring, from, message.position);
  switch (message.type) {
    case "canvass":
      // A leader that campaigns has resigned.
      if (message.attempt > 0 && trustsAsLeader(step, from))
        becomeLeaderless(step, step.timing.heartbeatMs);
      return onVoteRequest(step, from, message);
    case "status":
      if (yieldsToCopy(step, from, message)) return;
      onStatus(step, from, message);
      if (lead !== undefined && from !== step.self) onOutsiderStatus(step, lead, from, message);
      // An announcement can arrive after its sender has joined another ring.
      else if (message.leaderName !== from && trustsAsLeader(step, from)) becomeLeaderless(step);
      return;
    case "announce":
      if (isAlike) onAnnounce(step, from, message);
      if (!message.hasEnded) return;
      inheritEnded(step, message);
      return reconsider(step);
    case "enrol":
    case "wish":
    case "claim":
    case "release":
    case "accepted":
      if (lead !== undefined && message.term === ring.term)
        onFollowerMessage(step, lead, from, message);
      else if (lead === undefined && message.type === "enrol") denyLeadership(step, from);
      return;
    default:
      return onLeaderMessage(step, from, message);
  }
}

/**
 * A notice may be out of date, so the node asks the leader directly, and follows it only after it
 * has answered.
 */
export function onNotice(step: RingStep, { leaderName, term }: Notice): void {
  const { ring, self } = step;
  if (leaderName === self || (leaderName === ring.role.leader && term === ring.term)) return;
  askStatus(step, [leaderName]);
}

export function onMemberUp(step: RingStep, name: string): void {
  const { lead } = step.ring.role;
  resendRoster(step.ring, name);
  if (lead === undefined) return reconsider(step);
  markDue(lead);
  if (step.cluster.participates(name) && !lead.followers.has(name)) announceTo(step, [name]);
}

/** Called when the member has died or left, or when the session with it has ended. */
export function onMemberLost(step: RingStep, name: string): void {
  const { ring } = step;
  ring.role.election?.pending.delete(name);
  forgetContact(ring, name);
  noteElectorate(step, name);
  noteStateOf(ring, name, NO_POSITION);
  for (const { name: member, process } of ring.replicated?.members ?? [])
    if (member === name && process !== undefined) step.inquire(name, process.id);
  if (ring.role.lead !== undefined) dropFollower(step, ring.role.lead, name);
  else if (ring.role.leader === name) becomeLeaderless(step);
}

export function onDegradedChanged(step: RingStep): void {
  const { lead } = step.ring.role;
  if (lead === undefined) watchDegradedLeader(step);
  else markDue(lead);
}

/**
 * Called when a process has certainly exited. Membership may not have declared its member dead yet.
 */
export function onExit(step: RingStep): void {
  const { ring, cluster } = step;
  for (const member of ring.replicated?.members ?? []) {
    if (!cluster.hasExited(member)) continue;
    const { name, run } = member;
    // Another process may have the same name by now.
    if (ring.role.lead?.followers.get(name)?.run === run) dropFollower(step, ring.role.lead, name);
  }
  if (ring.role.lead === undefined) retrySoon(step);
  else markDue(ring.role.lead);
}

export function advance(step: RingStep): void {
  const { ring } = step;
  if (ring.hasLeft) return;
  const vote = reviewPromise(step);
  if (vote !== undefined) sendStatus(step, vote.candidate, vote.attempt, true);
  watchExistingRing(step);
  sendSettings(step);
  if (ring.reported.isClosing && hasNoVoteToGiveUp(ring)) {
    endCandidacy(ring);
    setLeft(ring, true);
    return;
  }
  sendRoster(step);
  if (ring.disk.isFailing) {
    setElectionTimer(ring, NEVER);
    return;
  }
  if (reviewDoubt(step) && ring.role.lead !== undefined) becomeLeaderless(step);
  const result = countAnswers(step);
  if (result !== undefined) winElection(step, ring.role.election as Election, result);
  if (step.now >= ring.campaignAt) campaign(step);
  if (ring.role.lead !== undefined) advanceLeader(step, ring.role.lead);
}

/** Whether a node that closes the ring need not wait for its removal from the view. */
function hasNoVoteToGiveUp(ring: RingState): boolean {
  if (ring.replicated === undefined) return ring.role.leader === undefined;
  return ring.disk.isFailing || (keepsState(ring) && isOnlyRestored(ring));
}

/**
 * Whether this node follows `from` without heartbeats, so that only a message can show that `from`
 * is no longer the leader.
 */
function trustsAsLeader({ ring, self }: RingStep, from: string): boolean {
  return from === ring.role.leader && from !== self && !isLeased(ring.rule);
}

function want(step: RingStep, wanted: MemberSettings): void {
  const settings: RingSettings = step.ring;
  settings.wanted = wanted;
  reviewClaims(step);
  if (wanted.isEligible && step.ring.replicated === undefined) reconsider(step);
  step.notify({ type: "ringChanged" });
}
