/**
 * Dispatches the inputs of one ring to its roles. `advance` runs after each.
 * @module
 */
import { assertNever, earlier, NEVER } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { onArbiterAnswer } from "./arbiter/arbitration.ts";
import {
  campaign,
  countAnswers,
  onVoteRequest,
  onStatus,
  reconsider,
  retrySoon,
} from "./consensus/candidate.ts";
import {
  coordinate,
  dropFollower,
  onFollowerMessage,
  onOutsiderStatus,
} from "./consensus/leader.ts";
import type { RingCommand } from "./events.ts";
import { onAnnounce, onLeaderMessage, reportRecords } from "./consensus/follower.ts";
import { isOnlyRestored, keepsLedger } from "./recovery/kept-ledgers.ts";
import { noteLedgerOf } from "./recovery/later-ledger.ts";
import { winElection } from "./consensus/leadership.ts";
import { NO_POSITION } from "./consensus/ledger.ts";
import { addClaim, releaseClaim, reviewClaims, sendWish } from "./grants/own-claims.ts";
import { mayKeepLedger } from "./ring-state.ts";
import type { Election, RingState, RingStep } from "./ring-state.ts";
import { isLeased } from "./consensus/quorums.ts";
import { promiseDeadline, reviewPromise, wantReadLease } from "./grants/read-lease.ts";
import { becomeLeaderless, denyLeadership, staggerOf } from "./consensus/roles.ts";
import { announceTo, askStatus } from "./consensus/status-messages.ts";
import { inheritEnded, watchHolder } from "./grants/tick-memory.ts";
import { onSaved, onSaveFailed, restoreLate } from "./consensus/voter-state.ts";
import type { Notice, RingMessage, RingWish } from "./wire.ts";

export function deadlineOf(ring: RingState): Instant {
  const { campaignAt, leaseUntil = NEVER, lead } = ring;
  const own = earlier(earlier(campaignAt, leaseUntil), promiseDeadline(ring));
  return lead === undefined
    ? own
    : earlier(own, earlier(lead.reviewAt, earlier(lead.beatAt, lead.extraRoundAt)));
}

export function onRingCommand(step: RingStep, command: RingCommand): void {
  const { ring } = step;
  switch (command.type) {
    case "claim":
      return addClaim(step, command.claim, command.waitedMs);
    case "release":
      return releaseClaim(step, command.id);
    case "record":
      if (ring.lead === undefined)
        return step.notify({ type: "recorded", id: command.id, isCommitted: false });
      ring.lead.writes.push({ id: command.id, records: command.records });
      ring.lead.isDue = true;
      return;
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
      ring.disk.keepsLedger = false;
      return;
    case "open":
      ring.disk.keepsLedger = mayKeepLedger(command);
      if (!command.isDormant) wake(step, 0);
      ring.dropsUnlisted = command.dropsUnlisted === true;
      ring.takesStandbys = command.takesStandbys === true;
      ring.claimsRows = command.claimsRows === true;
      // The ring was still closing, and its new user needs all records.
      ring.changedRecords = undefined;
      reportRecords(step);
      return want(step, {
        isEligible: command.isEligible,
        weight: command.weight,
        isClosing: false,
      });
    case "wish":
      return want(step, { ...ring.wanted, isEligible: command.isEligible, weight: command.weight });
    case "keep":
      ring.wanted = { ...ring.wanted, kept: command.checkpoint };
      return;
    case "close":
      return want(step, { ...ring.wanted, isClosing: true });
    default:
      assertNever(command);
  }
}

export function onRingMessage(step: RingStep, from: string, message: RingMessage): void {
  const { ring } = step;
  const { lead } = ring;
  ring.unanswered.delete(from);
  const rule = "rule" in message ? message.rule : "";
  const isAlike = rule === "" || rule === String(ring.rule);
  if (rule !== "" && ring.coordinator === undefined && step.cluster.isLarge)
    ring.contacts.add(from);
  if (!isAlike) step.notify({ type: "ringRuleDiffers", member: from, rule });
  else if (ring.isDormant) wake(step, step.timing.beatMs + staggerOf(step));
  if (message.type === "canvass" || message.type === "status")
    noteLedgerOf(ring, from, message.position);
  switch (message.type) {
    case "canvass":
      // A leader that campaigns has resigned.
      if (message.attempt > 0 && trustsAsLeader(step, from))
        becomeLeaderless(step, step.timing.beatMs);
      return onVoteRequest(step, from, message);
    case "status":
      onStatus(step, from, message);
      if (lead !== undefined && from !== step.self) onOutsiderStatus(step, lead, from, message);
      // An announcement can arrive after its sender has joined another ring.
      else if (message.coordinator !== from && trustsAsLeader(step, from)) becomeLeaderless(step);
      return;
    case "announce":
      if (isAlike) onAnnounce(step, from, message);
      if (!message.isOver) return;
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

/** A notice may be out of date, so the node follows only the leader's own answer. */
export function onNotice(step: RingStep, { coordinator, term }: Notice): void {
  const { ring, self } = step;
  if (coordinator === self || (coordinator === ring.coordinator && term === ring.term)) return;
  askStatus(step, [coordinator]);
}

export function onMemberUp(step: RingStep, name: string): void {
  const { lead } = step.ring;
  if (lead === undefined) return reconsider(step);
  lead.isDue = true;
  if (step.cluster.participates(name) && !lead.followers.has(name)) announceTo(step, [name]);
}

/** The member has died or left, or the session with it has ended. */
export function onMemberLost(step: RingStep, name: string): void {
  const { ring } = step;
  ring.election?.pending.delete(name);
  ring.contacts.delete(name);
  noteLedgerOf(ring, name, NO_POSITION);
  for (const { name: member, process } of ring.ledger?.members ?? [])
    if (member === name && process !== undefined) step.inquire(name, process.id);
  if (ring.lead !== undefined) dropFollower(step, ring.lead, name);
  else if (ring.coordinator === name) becomeLeaderless(step);
}

/** A process has certainly exited. Membership may not have declared its member dead yet. */
export function onExit(step: RingStep): void {
  const { ring, cluster } = step;
  for (const member of ring.ledger?.members ?? []) {
    if (!cluster.hasExited(member)) continue;
    const { name, run } = member;
    // Another process may have the same name by now.
    if (ring.lead?.followers.get(name)?.run === run) dropFollower(step, ring.lead, name);
  }
  if (ring.lead === undefined) retrySoon(step);
  else ring.lead.isDue = true;
}

export function advance(step: RingStep): void {
  const { ring } = step;
  if (ring.hasLeft) return;
  reviewPromise(step);
  watchHolder(step);
  sendWish(step);
  if (ring.told.isClosing && hasNoVoteToGiveUp(ring)) {
    ring.election = undefined;
    ring.hasLeft = true;
    return;
  }
  if (ring.disk.isFailing) {
    ring.campaignAt = NEVER;
    return;
  }
  const result = countAnswers(step);
  if (result !== undefined) winElection(step, ring.election as Election, result);
  if (step.now >= ring.campaignAt) campaign(step);
  if (ring.lead !== undefined) coordinate(step, ring.lead);
}

/** Whether a node that closes the ring need not wait for its removal from the view. */
function hasNoVoteToGiveUp(ring: RingState): boolean {
  if (ring.ledger === undefined) return ring.coordinator === undefined;
  return ring.disk.isFailing || (keepsLedger(ring) && isOnlyRestored(ring));
}

/** Whether this node follows `from` without heartbeats, so that only a message can end its leadership. */
function trustsAsLeader({ ring, self }: RingStep, from: string): boolean {
  return from === ring.coordinator && from !== self && !isLeased(ring.rule);
}

function want(step: RingStep, wanted: RingWish): void {
  step.ring.wanted = wanted;
  reviewClaims(step);
  if (wanted.isEligible && step.ring.ledger === undefined) reconsider(step);
  step.notify({ type: "ringChanged" });
}

function wake({ ring, now }: RingStep, waitMs: number): void {
  if (!ring.isDormant) return;
  ring.isDormant = false;
  ring.leaderlessSince = now;
  ring.campaignedAt = now;
  ring.campaignAt = (now + waitMs) as Instant;
}
