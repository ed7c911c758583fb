/**
 * The follower role: the node accepts replicated states from the leader, answers heartbeats, and
 * receives leases.
 * @module
 */
import { assertNever, later } from "../../../../core/kernel/index.ts";
import {
  endPromise,
  extendLeaseBound,
  makePromise,
  noteHeartbeat,
  renewOwnLease,
} from "../grants/follower-leases.ts";
import {
  endRetirement,
  refuseClaim,
  reportedClaimOf,
  reviewAfterChange,
  reviewAfterCommit,
} from "../grants/own-claims.ts";
import { adoptMemory, dropCommittedTicks } from "../grants/tick-memory.ts";
import { forgetRosters } from "../recovery/dormant-peers.ts";
import { reportLostPredecessor, stopAwaiting } from "../recovery/findings.ts";
import { isKeptOnDisks } from "../recovery/kept-states.ts";
import { noteChange } from "../recovery/later-state.ts";
import { statePositionOf, persist, sendTo } from "../ring-state.ts";
import type { RingStep } from "../ring-state.ts";
import type {
  RingHeartbeat,
  LeaderMessage,
  StateCommit,
  Publish,
  RingAnnouncement,
} from "../wire.ts";
import {
  dropPrior,
  enterTerm,
  markCommitted,
  markRecordsReported,
  storeChange,
} from "../consensus/acceptor.ts";
import { forgetAttempts, setElectionTimer } from "../consensus/campaign-state.ts";
import { campaignNow } from "./candidate.ts";
import { askPossibleCopy } from "./copied-voters.ts";
import { CHECKPOINTS_KEY, checkpointsOf } from "../consensus/checkpoints.ts";
import type { ReplicatedChange } from "../replicated-state.ts";
import { isLeased } from "../quorums.ts";
import { abandonHistory, becomeFollower, followSelf, leaveRing, setLeft } from "./roles.ts";
import { isLongLeaderless } from "../consensus/election-rank.ts";
import { announceTo, sendStatus } from "./status-messages.ts";

export function onAnnounce(step: RingStep, from: string, announce: RingAnnouncement): void {
  const { ring } = step;
  const { term, historyId } = announce;
  const own = statePositionOf(ring).historyId;
  if (announce.hasEnded)
    return own === historyId && term >= ring.term ? onRingEnd(step, from) : undefined;
  const isForeign = own !== 0 && own !== historyId;
  const isOutranked = isForeign
    ? historyId > own && !isLongLeaderless(step)
    : term === ring.term && ring.role.leader !== undefined && ring.role.leader < from;
  if (isOutranked) return ring.role.lead === undefined ? undefined : announceTo(step, [from]);
  if (isForeign) abandonHistory(step, from);
  reportLostPredecessor(step, historyId);
  if (term >= ring.term) follow(step, from, announce);
  else if (ring.role.lead === undefined) sendStatus(step, from);
  else announceTo(step, [from]);
}

export function onLeaderMessage(step: RingStep, from: string, message: LeaderMessage): void {
  const { ring, now, timing } = step;
  if (message.term !== ring.term) return sendStatus(step, from);
  if (from !== ring.role.leader) {
    // The leader was only slow. It must announce itself again, because this node may have
    // given up its replicated state meanwhile.
    const isBack = message.type === "heartbeat" && ring.role.leader === undefined;
    return isBack ? sendStatus(step, from) : undefined;
  }
  if (isLeased(ring.rule) && from !== step.self)
    setElectionTimer(ring, later(now, timing.silenceMs));
  switch (message.type) {
    case "heartbeat":
      return onHeartbeat(step, from, message);
    case "publish":
      return accept(step, from, message);
    case "commit":
      return onCommit(step, message);
    case "refusal":
      return refuseClaim(step, message.id);
    case "takeOver":
      return campaignNow(step);
    case "farewell":
      return ring.reported.isClosing ? endRing(step) : register(step, from);
    default:
      assertNever(message);
  }
}

/**
 * Handles the announcement that the ring has ended. Followers normally learn of the end from the
 * last commit. So a node that still has a replicated state has missed commits, and must not start
 * the next ring from its outdated state.
 */
function onRingEnd(step: RingStep, leader: string): void {
  const { ring } = step;
  const isOutdated = isLeased(ring.rule) && !ring.reported.isClosing;
  // The missed commits are on the disks of the last members, so this node waits for those members.
  if (isOutdated && isKeptOnDisks(ring)) return;
  if (isOutdated && (ring.replicated?.records.size ?? 0) > 0)
    step.notify({ type: "ringMemoryLost", cause: "restarted", names: [leader] });
  endRing(step);
}

function endRing(step: RingStep): void {
  leaveRing(step);
  if (step.ring.reported.isClosing) setLeft(step.ring, true);
}

function follow(step: RingStep, leader: string, { term, memoryMs }: RingAnnouncement): void {
  const { ring } = step;
  if (leader !== step.self) becomeFollower(step, leader);
  else if (ring.role.type === "leader") followSelf(step);
  else return;
  if (term !== ring.term) persist(ring);
  // A later term has a leader, so the read lease has ended.
  if (term > (ring.promise?.term ?? term)) endPromise(ring);
  enterTerm(ring, term);
  adoptMemory(step, memoryMs);
  stopAwaiting(ring);
  forgetRosters(ring);
  step.cluster.offlineStates.delete(ring.name);
  forgetAttempts(ring);
  step.relink(leader);
  step.notify({ type: "ringChanged" });
  register(step, leader);
}

function register(step: RingStep, leader: string): void {
  const { voterId, run, reported: settings, floor, strangersFloor, ticks } = step.ring;
  const claims = Array.from(step.ring.claims.values(), (claim) => reportedClaimOf(step, claim));
  const { id } = statePositionOf(step.ring);
  const floors = { floor, strangersFloor };
  sendTo(step, leader, {
    type: "enrol",
    voterId,
    run,
    settings,
    id,
    ...floors,
    stamp: step.now,
    claims,
    ticks,
    readsBundles: true,
  });
}

function accept(step: RingStep, from: string, { change, completesQuorum }: Publish): void {
  const { ring } = step;
  const { id, term, version } = statePositionOf(ring);
  if (change.position.term !== ring.term) return;
  // Without a policy, another side of a partition can have reached the same term with a higher
  // version.
  const isOthers = change.baseId === 0 && change.position.id !== id && from !== step.self;
  // A leader has applied its own change already.
  if (isOthers || term !== ring.term || version < change.position.version) {
    if (change.baseId !== 0 && change.baseId !== id) return register(step, from);
    takeChange(step, change);
  }
  answer(step, from);
  if (completesQuorum === true && statePositionOf(ring).id === change.position.id) takeCommit(step);
}

/**
 * Applies a change. The node immediately gives up whatever the change revokes, but uses what the
 * change grants only after the commit.
 */
export function takeChange(step: RingStep, change: ReplicatedChange): void {
  const { ring } = step;
  const before = ring.replicated?.members;
  noteChange(step, change);
  const { members } = storeChange(ring, change);
  extendLeaseBound(step);
  reviewAfterChange(step, change);
  if (members === before) return;
  askPossibleCopy(step, members);
  step.notify({ type: "ringChanged" });
}

function onCommit(step: RingStep, { version, isPriorOnly }: StateCommit): void {
  const { ring } = step;
  const { replicated } = ring;
  if (replicated?.position.term !== ring.term || replicated.position.version !== version) return;
  if (isPriorOnly) dropPrior(ring);
  else takeCommit(step);
}

export function takeCommit(step: RingStep): void {
  const { ring } = step;
  if (ring.replicated === undefined) return;
  const { members } = ring.replicated;
  // Check this even for a repeated commit: if the node was not a member when it retired, no further
  // commit may follow.
  if (ring.isRetired && members.every(({ run }) => run !== ring.run)) endRetirement(ring);
  if (ring.isCommitted) return;
  // A view without voters would always have a quorum. Only the leader keeps such a view, in order
  // to end the ring.
  if (members.length === 0 && ring.role.lead === undefined) {
    // Report the records first, because this may be the first replicated state that the node has
    // received.
    markCommitted(ring, ring.committed);
    reportRecords(step);
    return endRing(step);
  }
  dropPrior(ring);
  dropCommittedTicks(step, ring.replicated);
  // Rings with records have no grants, so a commit of records with an unchanged view needs no
  // `ringChanged` event.
  const hasOnlyRecords = ring.committed === members && (ring.changedRecords?.length ?? 0) > 0;
  markCommitted(ring, members);
  reportRecords(step);
  reviewAfterCommit(step);
  if (!hasOnlyRecords) step.notify({ type: "ringChanged" });
}

/** Reports the records that have changed, if they are committed. */
export function reportRecords({ ring, notify }: RingStep): void {
  const { replicated, changedRecords } = ring;
  if (replicated === undefined || !ring.isCommitted || changedRecords?.length === 0) return;
  markRecordsReported(ring);
  const keys = [...(changedRecords ?? replicated.records.keys())];
  const records = keys
    .filter((key) => key !== CHECKPOINTS_KEY)
    .map((key) => ({ key, value: replicated.records.get(key) }));
  const isWhole = changedRecords === undefined;
  notify({ type: "recordsChanged", records, checkpoints: checkpointsOf(replicated), isWhole });
}

function onHeartbeat(step: RingStep, from: string, heartbeat: RingHeartbeat): void {
  const { ring } = step;
  const { read } = heartbeat;
  if (statePositionOf(ring).term !== ring.term) return;
  noteHeartbeat(step, heartbeat);
  // The leader resigns before it votes, so it need not make a promise itself.
  if (read !== undefined && from !== step.self) makePromise(step, read.holder, ring.term);
  answer(step, from, read?.stamp);
  renewOwnLease(step, heartbeat);
}

function answer(step: RingStep, leader: string, readStamp?: number): void {
  const { lastHeartbeat, term } = step.ring;
  const { version } = statePositionOf(step.ring);
  const round = lastHeartbeat.term === term ? lastHeartbeat.round : 0;
  sendTo(step, leader, { type: "accepted", version, round, stamp: step.now, readStamp });
}
