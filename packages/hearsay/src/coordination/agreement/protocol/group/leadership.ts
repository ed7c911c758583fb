/**
 * How a candidate becomes the leader, and how the leader publishes a replicated state.
 * @module
 */
import { DAY_MS, Deadlines, invariant, later, NEVER } from "../../../../core/kernel/index.ts";
import type { Instant } from "../../../../core/kernel/index.ts";
import { forgetReleases } from "../grants/deferred-releases.ts";
import { endDoubt } from "../grants/follower-leases.ts";
import { indexChange, indexState } from "../grants/grant-index.ts";
import { inheritAnswers, limitMemory, otherPolicyOf, ticksOf } from "../grants/tick-memory.ts";
import { isExpendable } from "../grants/tick-retention.ts";
import {
  clockToken,
  inheritedTokenBound,
  lostTokenBound,
  renewTokens,
} from "../grants/token-clock.ts";
import { raiseTokenFloor } from "../grants/token-floor.ts";
import { isOnlyRestored } from "../recovery/kept-states.ts";
import { MAX_GRANTS, MAX_TICKS } from "../limits.ts";
import { forgetSighting } from "../recovery/findings.ts";
import type { ElectionResult } from "../recovery/recovery.ts";
import { drawId, DRAWS_PER_MS, drawTimed, statePositionOf, sendToEach } from "../ring-state.ts";
import type { Election, RingStep } from "../ring-state.ts";
import type { Follower, LeaderState, Owning, PublicationState } from "../leader-state.ts";
import { NO_WITNESSES } from "../wire.ts";
import type { RingStatus, StoredCopy, Witnesses } from "../wire.ts";
import { CHECKPOINTS_KEY, checkpointsOf, lacksStore } from "../consensus/checkpoints.ts";
import { bystandersOf, earlyCommitTest, passesLock } from "../consensus/early-commit.ts";
import { takeChange } from "./follower.ts";
import {
  emptyReplicatedState,
  isLock,
  isPlaceholder,
  setRecord,
  snapshotOf,
  viewsOf,
} from "../replicated-state.ts";
import type { ReplicatedChange, StateEpoch, ViewMember } from "../replicated-state.ts";
import { hasQuorums, isLeased } from "../quorums.ts";
import { becomeLeader } from "./roles.ts";
import { wantsVoters } from "../consensus/standby-voters.ts";
import { announceTo, announceToAll } from "./status-messages.ts";
import { supportersOf } from "../consensus/vote-count.ts";

/** The changes that one publication makes to the replicated state. */
export type StateEdit = Omit<ReplicatedChange, "position" | "baseId" | "prior">;

interface TermStart {
  /** The time by which all leases of earlier terms have expired. */
  readonly leasesEndAt: Instant;
  /**
   * The new view after a bootstrap or a recovery. No quorum of the previous view has decided on
   * this view.
   */
  readonly members?: readonly ViewMember[];
  /** The view that must also accept `members`, if the ring resumes. */
  readonly prior?: readonly ViewMember[] | undefined;
  /** After a recovery, an upper bound of the tokens that the lost voters can have granted. */
  readonly lastToken?: number | undefined;
  /** See `LeaderState.grantsAt`. */
  readonly grantsAt?: Instant;
  /** Whether the replicated state may lack commits of earlier leaders. */
  readonly mayLackCommits?: boolean;
  /**
   * Whether the stores of replicas may have rows that the replicated state lacks. `mayLackCommits`
   * implies it.
   */
  readonly mayLackRows?: boolean;
  /** See `ElectionResult.predecessor`. */
  readonly predecessor?: StoredCopy | undefined;
}

/**
 * The number of voters that an announcement names as witnesses. One voter is enough to prevent a
 * second bootstrap of the ring, but some voters may leave.
 */
const MAX_WITNESSES = 5;

/** With an arbiter there is only one history. */
const ARBITRATED_HISTORY_ID = 1;

export function winElection(step: RingStep, election: Election, result: ElectionResult): void {
  const { ring, now, timing } = step;
  invariant(election.term === ring.term, "a candidate wins only the term of its own vote");
  endDoubt(ring, now);
  const supporters = [...supportersOf(step, election)];
  const leasesMs = supporters.reduce((max, [, status]) => Math.max(max, status.leasesMs), 0);
  const inherited = { leasesEndAt: later(now, leasesMs) };
  const earliest = Math.max(now, orphanedWorkEndsAt(step, supporters)) as Instant;
  // While all disks were offline, a rival ring may have granted tokens from the clock.
  if ((result.type === "elected" || result.type === "resumed") && isOnlyRestored(ring))
    raiseTokenFloor(ring, clockToken(step));
  if (result.type === "elected") {
    // A supporter that has abandoned another ring may still be stopping that ring's jobs and locks.
    const stateless = supporters.filter(([, { position }]) => position.historyId === 0);
    const stoppedAt = later(now, Math.max(0, ...stateless.map(([, status]) => status.leasesMs)));
    const grantsAt = Math.max(earliest, stoppedAt) as Instant;
    return startLeadership(step, { ...inherited, grantsAt });
  }
  const before = ring.replicated?.members ?? [];
  // A process that has given up its replicated state votes with a new voter id.
  const voterIds = new Map(supporters.map(([, { run, voterId }]) => [run, voterId]));
  const remaining = before.map((member) => {
    return {
      ...member,
      voterId: voterIds.get(member.run) ?? member.voterId,
      isVoter: voterIds.has(member.run),
    };
  });
  const hasRemaining = remaining.some(({ isVoter }) => isVoter);
  const holders = idHolders(step.self, supporters, remaining);
  const newcomers = supporters
    .filter(
      ([name, { settings }]) =>
        settings.isEligible || (name === step.self && !hasRemaining && before.length > 0),
    )
    .filter(([, { run }]) => before.every((member) => member.run !== run))
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .filter(([name, { voterId }]) => holders.get(voterId) === name)
    .map(([name, { voterId, run, settings }]) => {
      const settledWeight = before.length === 0 ? settings.weight : 0;
      const { weight, process } = settings;
      return { name, voterId, run, weight, settledWeight, isVoter: true, process };
    });
  const { predecessor } = result;
  const hasRivalYielded =
    ring.replicated !== undefined &&
    supporters.some(
      ([, { position, formerVoterId }]) => position.historyId === 0 && formerVoterId !== 0,
    );
  const mayLackRows = predecessor !== undefined || hasRivalYielded;
  if (result.type === "resumed")
    return startLeadership(step, {
      ...inherited,
      predecessor,
      mayLackRows,
      members: newcomers,
      prior: ring.replicated?.prior,
    });
  const { loss, endedAt = now } = result;
  const otherPolicy = otherPolicyOf(ring);
  if (loss !== undefined) {
    step.notify({ type: "ringMemoryLost", ...loss });
    forgetSighting(ring);
    limitMemory(step, endedAt);
  } else if (otherPolicy !== undefined) {
    // The ticks of the ring with the other policy are lost, because its last member did not pass
    // them on.
    step.notify({ type: "ringMemoryLost", cause: "restarted", names: [], otherPolicy });
  }
  // Voters that lost their state cannot report the leases that they helped to grant. All such
  // leases end within `graceMs`.
  const lostEndAt = Math.max(now, endedAt + Math.max(ring.graceMs, timing.graceMs)) as Instant;
  const leasesEndAt = result.type === "recovered" ? lostEndAt : now;
  // Compute this bound before the answers raise the floor, because their floors already include the
  // time without a leader.
  const ownBound = ring.replicated === undefined ? 0 : lostTokenBound(step, ring.replicated);
  inheritAnswers(step, election.answers.values());
  let lastToken: number | undefined;
  if (ring.replicated !== undefined) {
    lastToken = Math.max(ownBound, inheritedTokenBound(step));
    if (loss !== undefined) lastToken = renewTokens(step, ring.replicated, lastToken);
  }
  const grantsAt =
    loss === undefined || hasNoExternalWork(step)
      ? earliest
      : (Math.max(earliest, lostEndAt) as Instant);
  startLeadership(step, {
    leasesEndAt,
    grantsAt,
    lastToken,
    members: [...remaining, ...newcomers],
    mayLackCommits: loss !== undefined,
    mayLackRows,
    predecessor,
  });
}

/**
 * Returns the time until which external work of crashed processes may still run, if the ring is
 * newer than this node. After a crash of all members, no node knows of their leases, but those
 * leases began before this node started.
 */
function orphanedWorkEndsAt(
  { ring, cluster, timing }: RingStep,
  supporters: readonly (readonly [string, RingStatus])[],
): number {
  const { historyId } = statePositionOf(ring);
  const isNew = historyId === 0 || historyId / DRAWS_PER_MS - ring.wallOrigin >= cluster.startedAt;
  const hasExternalWork = supporters.some(([, { settings }]) => settings.process?.hasExternalWork);
  const waits = isNew && hasQuorums(ring.rule) && (cluster.hasExternalWork || hasExternalWork);
  return waits ? cluster.startedAt + timing.leaseMs : -Infinity;
}

/**
 * Returns, for each voter id, the only supporter that may enter the view with that id. Copies of a
 * disk share an id.
 */
function idHolders(
  self: string,
  supporters: readonly (readonly [string, RingStatus])[],
  view: readonly ViewMember[],
): Map<number, string> {
  const holders = new Map<number, string>();
  for (const [name, { voterId }] of supporters) {
    const other = holders.get(voterId);
    if (other === undefined || name === self || (other !== self && name < other))
      holders.set(voterId, name);
  }
  for (const { voterId, isVoter } of view) if (isVoter) holders.delete(voterId);
  return holders;
}

/**
 * Whether it is certain that the lost voters have left no external work running. A member with
 * external work gets no grant before all members know about it (see `next-grants.ts`), and this
 * node's lease proves that this node is a member.
 */
function hasNoExternalWork({ ring, cluster }: RingStep): boolean {
  const { replicated, leaseUntil, dropsUnlisted } = ring;
  // A member that was replaced at its address may still be running.
  const mayRun = (name: string): boolean => dropsUnlisted && cluster.is(name, "silent");
  if (replicated === undefined || leaseUntil === undefined) return false;
  return viewsOf(replicated)
    .flat()
    .every(({ name, process }) => process?.hasExternalWork === false && !mayRun(name));
}

/**
 * Starts this node's term as the leader. The first publication changes nothing, like Raft's no-op
 * entry: only a commit in this term proves that the replicated state is the latest.
 */
export function startLeadership(step: RingStep, start: TermStart): void {
  const { ring, now } = step;
  const { members, predecessor } = start;
  const near = new Set(ring.role.election?.asked);
  const lead = newLead(step, start);
  const state = lead as Owning<PublicationState>;
  becomeLeader(ring, lead);
  const replicated = ring.replicated ?? emptyReplicatedState();
  // An earlier leader may have crashed before it wrote its last ticks to the arbiter.
  if (ticksOf(replicated).some(({ isTaken }) => !isTaken)) state.lastTickVersion = 1;
  if (members === undefined) {
    const { lastToken, prior } = replicated;
    const none = { members: [], removed: [], grants: [], released: [], records: [], reserved: [] };
    publish(step, lead, { ...none, lastToken }, prior);
  } else {
    const newHistoryId = ring.rule === "arbiter" ? ARBITRATED_HISTORY_ID : drawTimed(step);
    const { historyId, version } = predecessor?.position ?? replicated.position;
    invariant(ring.term > (predecessor?.position.term ?? 0), "a history continues in a later term");
    const origin = predecessor
      ? { position: predecessor.position, term: ring.term }
      : replicated.origin;
    const next = { term: ring.term, version: version + 1, id: drawId(step.rng) };
    const position = { historyId: historyId === 0 ? newHistoryId : historyId, ...next };
    for (const record of predecessor?.records ?? []) setRecord(replicated, record);
    for (const tick of ring.ticks) {
      if (replicated.grants.size >= MAX_TICKS && isExpendable(step, tick)) continue;
      if (replicated.grants.size < MAX_GRANTS) replicated.grants.set(tick.key, tick);
      else limitMemory(step, now);
    }
    // The compacted records may be lost on all nodes. Drop the checkpoint in that case, because
    // otherwise no node could ever be admitted.
    const lacksRecords = start.prior === undefined && lacksStore(replicated, ring.reported);
    let epoch = epochOfTerm(step, start, position.id, lacksRecords);
    if (start.mayLackCommits === true || start.mayLackRows === true)
      epoch &&= { ...epoch, mergedIn: 0 };
    if (lacksRecords) setRecord(replicated, { key: CHECKPOINTS_KEY, value: undefined });
    const { prior = members, lastToken = replicated.lastToken } = start;
    takeChange(step, {
      ...snapshotOf(replicated),
      position,
      members,
      prior,
      lastToken,
      epoch,
      origin,
    });
  }
  indexState(step, lead, replicated);
  state.witnesses = witnessesOf(step);
  for (const { name } of replicated.members) near.add(name);
  announceTo(step, [step.self]);
  announceToAll(step, near);
}

/**
 * Returns the epoch for the new term. A bootstrap and a possible loss of commits each start a new
 * epoch with the given `id`.
 */
function epochOfTerm(
  { ring }: RingStep,
  start: TermStart,
  id: number,
  lacksRecords: boolean,
): StateEpoch | undefined {
  if (!isLeased(ring.rule)) return undefined;
  if (start.mayLackCommits === true) return { id, adopts: "none" };
  const { replicated, formerVoterId } = ring;
  const continued = start.predecessor?.epoch;
  if (continued !== undefined && continued !== replicated?.epoch?.id) return { id, adopts: "none" };
  // A node with a former voter id was part of an earlier ring.
  if (replicated === undefined) return { id, adopts: formerVoterId === 0 ? "undecided" : "none" };
  if (!lacksRecords) return replicated.epoch;
  return {
    ...(replicated.epoch ?? { id, adopts: "all" }),
    checkpoint: checkpointsOf(replicated).base,
  };
}

export function publish(
  step: RingStep,
  lead: LeaderState,
  edit: StateEdit,
  prior?: readonly ViewMember[],
): void {
  const { ring } = step;
  const state = lead as Owning<PublicationState>;
  invariant(ring.role.lead === lead, "only the leader publishes");
  invariant(ring.isCommitted || lead.committedVersion === 0, "one change is in flight at a time");
  const { historyId, version, id: baseId } = statePositionOf(ring);
  const position = { historyId, term: ring.term, version: version + 1, id: drawId(step.rng) };
  const change = { position, baseId, prior, ...edit };
  const takesLock = lead.releasedKeys.size > 0 && edit.grants.some(({ key }) => isLock(key));
  const isBusy = takesLock || passesLock(ring.replicated, change);
  forgetReleases(lead);
  takeChange(step, change);
  indexChange(step, lead, change);
  state.isPriorCommitSent = false;
  if (edit.grants.some(({ ttlMs, isTaken }) => ttlMs > 0 && !isTaken))
    state.lastTickVersion = position.version;
  if (lead.committedVersion === 0) state.opening = change;
  const commitsEarly = earlyCommitTest(step, lead, change);
  const early: Follower[] = [];
  const others: string[] = [];
  for (const follower of lead.followers.values()) {
    if (commitsEarly?.(follower) === true) {
      follower.earlyVersion = position.version;
      early.push(follower);
    } else others.push(follower.name);
  }
  const bystanders = isBusy ? bystandersOf(early, change) : undefined;
  const names = early.map(({ name }) => name);
  sendToEach(step, names, { type: "publish", change, completesQuorum: true }, bystanders);
  sendToEach(step, others, { type: "publish", change, completesQuorum: undefined });
}

/** Records that a quorum has accepted this version. */
export function noteCommit(lead: LeaderState, version: number): void {
  const state = lead as Owning<PublicationState>;
  state.committedVersion = version;
  state.opening = undefined;
}

/**
 * Records that the followers were notified that a quorum of the previous view has accepted the
 * change in flight.
 */
export function notePriorCommit(lead: LeaderState): void {
  (lead as Owning<PublicationState>).isPriorCommitSent = true;
}

/** The voters that announcements name, so that a ring with quorums is not bootstrapped twice. */
export function witnessesOf({ ring }: RingStep): Witnesses {
  const { rule, replicated } = ring;
  if (!hasQuorums(rule) || replicated === undefined) return NO_WITNESSES;
  // Omit the placeholders, so that standby voters take their places. By default, a member without a
  // vote can recover the ring while its lease lasts.
  const voters = replicated.members
    .filter((one) => (one.isVoter || ring.dropsUnlisted) && !isPlaceholder(one))
    .slice(0, MAX_WITNESSES);
  return {
    witnesses: voters.map(({ name }) => name),
    processes: voters.map(({ process }) => (process?.hasDisk === false ? process.id : "")),
    wantsVoters: wantsVoters(ring, voters),
  };
}

/**
 * Returns the number of heartbeats that a new leader allows in addition for its first round. That
 * round takes two round trips, because the followers register first. The vote took one.
 */
function openingHeartbeats({ ring, now, timing }: RingStep): number {
  const voteMs = now - (ring.role.election?.startedAt ?? now);
  return Math.floor(Math.min(2 * voteMs, timing.leaseMs / 2) / timing.heartbeatMs);
}

function newLead(step: RingStep, start: TermStart): LeaderState {
  const { ring, now } = step;
  const { leasesEndAt: inheritedEndAt, grantsAt = now } = start;
  return {
    electedAt: now,
    followers: new Map(),
    closed: new Set(),
    opening: undefined,
    committedVersion: 0,
    isDue: true,
    isPriorCommitSent: false,
    resignsAt: undefined,
    reviewAt: now,
    witnesses: NO_WITNESSES,
    triedKeys: new Set(),
    floor: ring.floor,
    strangersFloor: 0,
    reweighedIn: new Map(),
    evictions: new Map(),
    ticksEndAt: new Deadlines(),
    ticksExpendableAt: new Deadlines(),
    tickGraceMs: DAY_MS,
    openGrants: new Set(),
    heldLocks: new Set(),
    dueLocks: new Set(),
    reviewedView: [],
    releasedKeys: new Set(),
    releasesAt: NEVER,
    busyUntil: -Infinity as Instant,
    isBusy: false,
    offeredTicks: [],
    heirs: new Set(),
    lastTickVersion: 0,
    recordingVersion: 0,
    recordedVersion: 0,
    writes: [],
    writing: [],
    checkpoint: { series: "", number: 0, covered: undefined, dueAt: now },
    round: 0,
    confirmedRound: 0,
    leasedRound: 0,
    heartbeats: 0,
    unconfirmedHeartbeats: 0 - openingHeartbeats(step),
    heartbeatAt: isLeased(ring.rule) ? now : NEVER,
    extraRoundAt: NEVER,
    readHeartbeats: 0,
    promisesEndAt: now,
    finalPoll: undefined,
    admitsAt: -Infinity as Instant,
    grantsAt,
    inheritedEndAt,
    leasesEndAt: new Map(),
  };
}

/** Announces the leader again if its witnesses have changed. */
export function renewWitnesses(step: RingStep, lead: LeaderState): void {
  const witnesses = witnessesOf(step);
  const known = lead.witnesses;
  const isSame = (field: "witnesses" | "processes"): boolean =>
    witnesses[field].length === known[field].length &&
    witnesses[field].every((value, i) => value === known[field][i]);
  if (isSame("witnesses") && isSame("processes") && witnesses.wantsVoters === known.wantsVoters)
    return;
  (lead as Owning<PublicationState>).witnesses = witnesses;
  announceToAll(step, new Set());
}
