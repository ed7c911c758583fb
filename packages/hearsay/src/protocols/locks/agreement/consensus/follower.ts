/**
 * A node follows a leader: it accepts ledgers, answers beats, and gets leases.
 *
 * A lease confirms that the follower's ledger was the latest at a timestamp of its own clock. It
 * counts from that stamp, so no network delay makes it longer.
 * @module
 */
import { assertNever, later, NEVER } from "../../../../core/kernel/index.ts";
import type { Instant } from "../../../../core/kernel/index.ts";
import { campaignNow } from "./candidate.ts";
import { CHECKPOINTS_KEY, checkpointsOf } from "./checkpoints.ts";
import { isKeptOnDisks } from "../recovery/kept-ledgers.ts";
import { noteChange } from "../recovery/later-ledger.ts";
import { applyChange, emptyLedger } from "./ledger.ts";
import type { LedgerChange } from "./ledger.ts";
import { refuseClaim, reviewClaims, reportedClaimOf } from "../grants/own-claims.ts";
import { isLeased } from "./quorums.ts";
import { makePromise } from "../grants/read-lease.ts";
import { persist, ledgerPositionOf, sendTo } from "../ring-state.ts";
import type { RingStep } from "../ring-state.ts";
import { becomeLeaderless, abandonHistory, isLongLeaderless, leaveRing } from "./roles.ts";
import { announceTo, sendStatus } from "./status-messages.ts";
import { adoptMemory, dropCommittedTicks } from "../grants/tick-memory.ts";
import type { RingAnnouncement, Beat, LeaderMessage, LedgerCommit, Publish } from "../wire.ts";

export function onAnnounce(step: RingStep, from: string, announce: RingAnnouncement): void {
  const { ring } = step;
  const { term, lineage } = announce;
  const own = ledgerPositionOf(ring).lineage;
  if (announce.isOver)
    return own === lineage && term >= ring.term ? onRingEnd(step, from) : undefined;
  const isForeign = own !== 0 && own !== lineage;
  const isOutranked = isForeign
    ? lineage > own && !isLongLeaderless(step)
    : term === ring.term && ring.coordinator !== undefined && ring.coordinator < from;
  if (isOutranked) return ring.lead === undefined ? undefined : announceTo(step, [from]);
  if (isForeign) abandonHistory(step, from);
  reportLostPredecessor(step, lineage);
  if (term >= ring.term) follow(step, from, announce);
  else if (ring.lead === undefined) sendStatus(step, from);
  else announceTo(step, [from]);
}

export function onLeaderMessage(step: RingStep, from: string, message: LeaderMessage): void {
  const { ring, now, timing } = step;
  if (message.term !== ring.term) return sendStatus(step, from);
  if (from !== ring.coordinator) {
    // The leader was only slow. It must announce itself again, because this node may have
    // given up its ledger meanwhile.
    const isBack = message.type === "beat" && ring.coordinator === undefined;
    return isBack ? sendStatus(step, from) : undefined;
  }
  if (isLeased(ring.rule) && from !== step.self) ring.campaignAt = later(now, timing.silenceMs);
  switch (message.type) {
    case "beat":
      return onBeat(step, from, message);
    case "publish":
      return accept(step, from, message);
    case "commit":
      return onCommit(step, message);
    case "refusal":
      return refuseClaim(step, message.id);
    case "takeOver":
      return campaignNow(step);
    case "farewell":
      return ring.told.isClosing ? endRing(step) : enrol(step, from);
    default:
      assertNever(message);
  }
}

/** Runs before each input, so that a new lease cannot hide that the last one had ended. */
export function expireLease(step: RingStep): void {
  const { ring } = step;
  if (ring.leaseUntil === undefined || step.now < ring.leaseUntil) return;
  ring.leaseUntil = undefined;
  reviewClaims(step);
  step.notify({ type: "ringChanged" });
}

/** A newcomer has seen a ring without a leader, whose last member crashed before it could be admitted. */
function reportLostPredecessor({ ring, cluster, notify }: RingStep, lineage: number): void {
  const { sighted, rule } = ring;
  ring.sighted = undefined;
  if (sighted === undefined || sighted.lineage === lineage || !isLeased(rule)) return;
  if (cluster.isGone(sighted.name) && !cluster.hasEnded(sighted.name))
    notify({ type: "ringMemoryLost", cause: "restarted", names: [sighted.name] });
}

/**
 * Followers learn of the end from the last commit. A node that still has a ledger has missed
 * commits, and must not start the next ring from its outdated state.
 */
function onRingEnd(step: RingStep, leader: string): void {
  const { ring } = step;
  const isOutdated = isLeased(ring.rule) && !ring.told.isClosing;
  // The disks of the last members have those commits, so this node waits for them.
  if (isOutdated && isKeptOnDisks(ring)) return;
  if (isOutdated && (ring.ledger?.records.size ?? 0) > 0)
    step.notify({ type: "ringMemoryLost", cause: "restarted", names: [leader] });
  endRing(step);
}

function endRing(step: RingStep): void {
  leaveRing(step);
  step.ring.hasLeft = step.ring.told.isClosing;
}

function follow(step: RingStep, coordinator: string, { term, memoryMs }: RingAnnouncement): void {
  const { ring, now, timing } = step;
  const isSelf = coordinator === step.self;
  if (isSelf && ring.lead === undefined) return;
  if (!isSelf) becomeLeaderless(step);
  if (term !== ring.term) persist(ring);
  // A later term has a leader, so the read lease has ended.
  if (term > (ring.promise?.term ?? term)) ring.promise = undefined;
  ring.term = term;
  ring.coordinator = coordinator;
  adoptMemory(step, memoryMs);
  ring.awaited = undefined;
  ring.obstacle = undefined;
  ring.unanswered.clear();
  ring.starting = [];
  ring.contacts.clear();
  ring.campaignAt = isLeased(ring.rule) && !isSelf ? later(now, timing.silenceMs) : NEVER;
  step.relink(coordinator);
  step.notify({ type: "ringChanged" });
  enrol(step, coordinator);
}

function enrol(step: RingStep, coordinator: string): void {
  const { seat, run, told: wish, floor, strangersFloor, ticks } = step.ring;
  const claims = Array.from(step.ring.claims.values(), (claim) => reportedClaimOf(step, claim));
  const { id } = ledgerPositionOf(step.ring);
  const floors = { floor, strangersFloor };
  sendTo(step, coordinator, {
    type: "enrol",
    seat,
    run,
    wish,
    id,
    ...floors,
    stamp: step.now,
    claims,
    ticks,
  });
}

function accept(step: RingStep, from: string, { change, completesQuorum }: Publish): void {
  const { ring } = step;
  const { id, term, version } = ledgerPositionOf(ring);
  if (change.position.term !== ring.term) return;
  // Without a policy, another side can have reached the same term, and a higher version.
  const isOthers = change.baseId === 0 && change.position.id !== id && from !== step.self;
  // A leader has applied its own change already.
  if (isOthers || term !== ring.term || version < change.position.version) {
    if (change.baseId !== 0 && change.baseId !== id) return enrol(step, from);
    takeChange(step, change);
  }
  answer(step, from);
  if (completesQuorum === true && ledgerPositionOf(ring).id === change.position.id)
    takeCommit(step);
}

/**
 * Applies a change. The node gives up at once what the change takes, and uses what it grants only
 * after the commit.
 */
export function takeChange(step: RingStep, change: LedgerChange): void {
  const { ring } = step;
  const base = change.baseId === 0 ? undefined : ring.ledger;
  const before = ring.ledger?.members;
  noteChange(step, change);
  ring.ledger = applyChange(base ?? emptyLedger(), change);
  ring.isCommitted = false;
  if (base === undefined) {
    ring.changedRecords = undefined;
    // It may have missed the commit of a member that this ledger removes again. That member's keys
    // are not free yet.
    ring.committed &&= ring.ledger.prior;
  }
  for (const { key } of change.records) ring.changedRecords?.push(key);
  persist(ring);
  extendLeaseBound(step);
  reviewClaims(step);
  if (ring.ledger.members !== before) step.notify({ type: "ringChanged" });
}

function onCommit(step: RingStep, { version, isPriorOnly }: LedgerCommit): void {
  const { ring } = step;
  const { ledger } = ring;
  if (ledger?.position.term !== ring.term || ledger.position.version !== version) return;
  if (isPriorOnly) dropPrior(step);
  else takeCommit(step);
}

export function takeCommit(step: RingStep): void {
  const { ring } = step;
  if (ring.ledger === undefined) return;
  const { members } = ring.ledger;
  // Also for a repeated commit: if the node was no member when it retired, no further commit may
  // come.
  if (ring.isRetired && members.every(({ run }) => run !== ring.run)) ring.isRetired = false;
  if (ring.isCommitted) return;
  // A view without voters would be a quorum of itself. Only its leader keeps it, to end the ring.
  if (members.length === 0 && ring.lead === undefined) {
    // This may be the first ledger that the node has received.
    ring.isCommitted = true;
    reportRecords(step);
    return endRing(step);
  }
  dropPrior(step);
  ring.isCommitted = true;
  dropCommittedTicks(step, ring.ledger);
  // Rings with records have no grants.
  const hasOnlyRecords = ring.committed === members && (ring.changedRecords?.length ?? 0) > 0;
  ring.committed = members;
  reportRecords(step);
  reviewClaims(step);
  if (!hasOnlyRecords) step.notify({ type: "ringChanged" });
}

/** Reports the records that have changed, if they are committed. */
export function reportRecords({ ring, notify }: RingStep): void {
  const { ledger, changedRecords } = ring;
  if (ledger === undefined || !ring.isCommitted || changedRecords?.length === 0) return;
  ring.changedRecords = [];
  const keys = [...(changedRecords ?? ledger.records.keys())];
  const records = keys
    .filter((key) => key !== CHECKPOINTS_KEY)
    .map((key) => ({ key, value: ledger.records.get(key) }));
  const isWhole = changedRecords === undefined;
  notify({ type: "recordsChanged", records, checkpoints: checkpointsOf(ledger), isWhole });
}

function dropPrior({ ring }: RingStep): void {
  if (ring.ledger?.prior === undefined || ring.ledger.members.length === 0) return;
  if (ring.ledger.prior !== ring.ledger.members) persist(ring);
  ring.ledger.prior = undefined;
}

function onBeat(step: RingStep, from: string, beat: Beat): void {
  const { ring, now } = step;
  const { round, stamp, version, leaseMs, graceMs, read } = beat;
  if (ledgerPositionOf(ring).term !== ring.term) return;
  ring.lastBeat = { term: ring.term, round };
  ring.graceMs = Math.max(ring.graceMs, graceMs);
  extendLeaseBound(step);
  // The leader resigns before it votes, so it needs no promise of its own.
  if (read !== undefined && from !== step.self) makePromise(step, read.holder, ring.term);
  answer(step, from, read?.stamp);
  if (stamp === undefined || !(stamp <= now && now < stamp + leaseMs)) return;
  if (ledgerPositionOf(ring).version < version) return;
  const hadLease = ring.leaseUntil !== undefined;
  ring.leaseUntil = Math.max(ring.leaseUntil ?? now, stamp + leaseMs) as Instant;
  if (hadLease) return;
  reviewClaims(step);
  step.notify({ type: "ringChanged" });
}

/**
 * This node's answer may complete a quorum that grants leases. Its vote reports to the next
 * leader how long they can last.
 */
function extendLeaseBound({ ring, now, timing }: RingStep): void {
  ring.leasesEndAt = later(now, Math.max(ring.graceMs, timing.graceMs));
}

function answer(step: RingStep, coordinator: string, readStamp?: number): void {
  const { lastBeat, term } = step.ring;
  const { version } = ledgerPositionOf(step.ring);
  const round = lastBeat.term === term ? lastBeat.round : 0;
  sendTo(step, coordinator, { type: "accepted", version, round, stamp: step.now, readStamp });
}
