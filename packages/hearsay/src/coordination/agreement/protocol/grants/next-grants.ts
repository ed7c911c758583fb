/**
 * The grants that the leader proposes next. A key has at most one grant, and each new grant has a
 * greater fencing token than all earlier grants of the replicated state. Keys are granted as
 * follows:
 *
 *     job    goes to the first healthy claimant in the rendezvous order of the job's name, so that
 *            jobs spread over the members
 *     lock   goes to the claim that has waited longest
 *     tick   goes to the first claim, and to another claim only if the winner returns the grant,
 *            because a winner that falls silent may have run the tick
 *
 * @module
 */
import { preferredMember } from "../../../../cluster/ownership/index.ts";
import { meetsFixedQuorum, isAnswering, followerOf } from "../consensus/follower-quorums.ts";
import { isPlaceholder } from "../replicated-state.ts";
import type { Grant, ReplicatedState, ViewMember } from "../replicated-state.ts";
import { MAX_GRANTS, MAX_TICKS } from "../limits.ts";
import { isLeased } from "../quorums.ts";
import type { RingStep } from "../ring-state.ts";
import type {
  Follower,
  LeaderState,
  QueuedClaim,
  Owning,
  GrantConstraints,
} from "../leader-state.ts";
import { awaitsStandbys } from "../consensus/standby-voters.ts";
import { mayBeDegraded } from "./key-weights.ts";
import { lowestToken } from "./token-clock.ts";
import { sendRefusal } from "./try-claims.ts";
import { reviewBy } from "../consensus/leader-schedule.ts";
import { markAllLocksDue, markLockDue, takeDueLocks } from "./due-locks.ts";
import { roomAt, sweepAt, takeOldTicks } from "./grant-index.ts";
import { isExpendable, trimTicks } from "./tick-retention.ts";
import type { RingRegistration } from "../wire.ts";

interface Claimant {
  readonly follower: Follower;
  readonly claim: QueuedClaim;
}

export interface GrantChanges {
  /** The new grant for each changed key, or `undefined` if the grant ends. */
  readonly changes: Map<string, Grant | undefined>;
  lastToken: number;
}

/** Takes over the tokens and ticks that a new follower knows from other replicated states. */
export function inheritRegistration(lead: LeaderState, registration: RingRegistration): void {
  const state = lead as Owning<GrantConstraints>;
  (lead as Owning<GrantConstraints>).floor = Math.max(lead.floor, registration.floor);
  state.offeredTicks = trimTicks(lead.offeredTicks.concat(registration.ticks));
  state.strangersFloor = Math.max(lead.strangersFloor, registration.strangersFloor);
  markAllLocksDue(lead);
}

export function nextGrants(
  step: RingStep,
  lead: LeaderState,
  replicated: ReplicatedState,
  view: readonly ViewMember[],
): GrantChanges {
  const next: GrantChanges = {
    changes: new Map(),
    lastToken: Math.max(replicated.lastToken, lead.floor),
  };
  const keyCount = replicated.grants.size + lead.offeredTicks.length + lead.dueLocks.size;
  if (keyCount === 0 && !hasClaims(lead)) return next;
  const runs = new Set<number>();
  for (const { run } of view) runs.add(run);
  const followers = new Map<number, Follower>();
  for (const follower of lead.followers.values()) followers.set(follower.run, follower);
  const claimers = claimersOf(lead, mayClaim(lead, replicated, view));
  const locks = takeDueLocks(lead, view, claimers);
  const queues = queuesOf(step, claimers.values(), locks);
  const mayGrant =
    meetsFixedQuorum(step, lead, isAnswering) && !awaitsStandbys(step, replicated.members);
  for (const key of [...lead.openGrants, ...locks]) {
    const grant = replicated.grants.get(key);
    if (grant === undefined) continue;
    const kept = keep(grant, followers.get(grant.run), runs.has(grant.run), lead);
    if (kept !== grant) next.changes.set(key, kept);
  }
  let size = replicated.grants.size + addOfferedTicks(step, lead, replicated, next);
  let lacking = lead.offeredTicks.length;
  for (const [key, queue] of queues) {
    const before = replicated.grants.get(key);
    const grant = next.changes.has(key) ? next.changes.get(key) : before;
    const resolved = resolveConflicts(step, grant, queue);
    if (resolved !== grant) next.changes.set(key, resolved);
    if (resolved !== undefined) continue;
    // Any of the following conditions can put off the grant.
    markLockDue(lead, key);
    if (!mayGrant) continue;
    const isTick = key.startsWith("tick:");
    if (step.now < lead.grantsAt && !isTick) {
      reviewBy(lead, lead.grantsAt);
      continue;
    }
    if (before === undefined && size >= (isTick ? MAX_TICKS : MAX_GRANTS)) {
      lacking++;
      if (step.now < roomAt(lead)) refuseOrDefer(step, lead, queue);
      continue;
    }
    const token = nextToken(step, next.lastToken);
    if (token === undefined) continue;
    next.lastToken = token;
    if (before === undefined) size++;
    next.changes.set(key, grantTo(step, winnerOf(step, key, queue, before), token));
  }
  for (const [key, grant] of next.changes) {
    next.lastToken = Math.max(next.lastToken, grant?.token ?? 0);
    markLockDue(lead, key);
  }
  if (next.changes.size + lacking > 0 || step.now >= sweepAt(lead)) {
    const excess = lacking === 0 ? 0 : size + lacking - MAX_TICKS;
    for (const key of takeOldTicks(lead, step.now, excess)) next.changes.set(key, undefined);
  }
  reviewBy(lead, sweepAt(lead));
  return next;
}

/**
 * Adds the ticks that followers have brought from other replicated states, and returns their
 * number. Protected ticks that do not fit stay in `offeredTicks`, so they get any freed capacity
 * before new claims do.
 */
function addOfferedTicks(
  step: RingStep,
  lead: LeaderState,
  { grants }: ReplicatedState,
  next: GrantChanges,
): number {
  if (lead.offeredTicks.length === 0) return 0;
  let added = 0;
  const waiting = new Map<string, Grant>();
  for (const tick of lead.offeredTicks) {
    if (grants.has(tick.key) || next.changes.has(tick.key)) continue;
    if (grants.size + added < MAX_TICKS) {
      next.changes.set(tick.key, tick);
      added++;
    } else if (!isExpendable(step, tick)) waiting.set(tick.key, tick);
  }
  (lead as Owning<GrantConstraints>).offeredTicks = [...waiting.values()];
  return added;
}

/**
 * Refuses ticks and defers other claims while the replicated state is full of protected ticks.
 * Forgetting such a tick could let a waiting call run it again.
 */
function refuseOrDefer(step: RingStep, lead: LeaderState, queue: readonly Claimant[]): void {
  for (const { follower, claim } of queue) {
    if (claim.ttlMs > 0) sendRefusal(step, follower, claim);
    else reviewBy(lead, roomAt(lead));
  }
}

function hasClaims({ followers }: LeaderState): boolean {
  for (const { claims } of followers.values()) if (claims.size > 0) return true;
  return false;
}

/**
 * Returns the members that may get grants. Members with external work wait until every member knows
 * that the ring has such work, so that any survivor of a crash knows whether it must wait for their
 * leases.
 */
function mayClaim(
  lead: LeaderState,
  { members, position }: ReplicatedState,
  view: readonly ViewMember[],
): readonly ViewMember[] {
  const isExternal = ({ process }: ViewMember): boolean => process?.hasExternalWork === true;
  if (!view.some(isExternal) || members.some((one) => isExternal(one) && one.settledWeight > 0))
    return view;
  const isCurrent = (one: ViewMember): boolean =>
    isPlaceholder(one) || followerOf(lead, one)?.version === position.version;
  const isKnown = members.some(isExternal) && members.every(isCurrent);
  return isKnown ? view : view.filter((one) => !isExternal(one));
}

/** Returns the responsive members that want grants, by their `run` id. */
function claimersOf(lead: LeaderState, view: readonly ViewMember[]): Map<number, Follower> {
  const claimers = new Map<number, Follower>();
  for (const member of view) {
    const follower = followerOf(lead, member);
    if (follower === undefined || !isAnswering(follower)) continue;
    // A member that has asked for its removal can stay in the view, but may be removed at any time.
    if (follower.settings.isEligible) claimers.set(member.run, follower);
  }
  return claimers;
}

/**
 * Groups the claims of jobs, of ticks and of the given locks by key. If a member has several
 * waiters for a lock, only the first waiter can win.
 */
function queuesOf(
  { ring, now }: RingStep,
  claimers: Iterable<Follower>,
  locks: ReadonlySet<string>,
): Map<string, Claimant[]> {
  const queues = new Map<string, Claimant[]>();
  for (const follower of claimers) {
    for (const claim of follower.claims.active(undefined, locks)) {
      // Skip a claim that is too old, because its tick may already have run and been forgotten.
      const isTooOld = now - claim.since >= claim.ttlMs || claim.since < ring.memory.since;
      if (claim.ttlMs > 0 && isTooOld) continue;
      const queue = queues.get(claim.key);
      if (queue === undefined) queues.set(claim.key, [{ follower, claim }]);
      else queue.push({ follower, claim });
    }
  }
  return queues;
}

/** The next state of a grant, given its holder's claims. */
function keep(
  grant: Grant,
  holder: Follower | undefined,
  isMember: boolean,
  lead: LeaderState,
): Grant | undefined {
  // The holder may have been dropped since its release.
  if (lead.releasedKeys.has(grant.key)) return undefined;
  const claim = holder?.claims.get(grant.claim);
  if (holder !== undefined && claim === undefined) return undefined;
  if (grant.ttlMs > 0) {
    return !isMember || (claim?.token ?? 0) > 0 ? { ...grant, isTaken: true } : grant;
  }
  if (!isMember) return undefined;
  // The other side of a split brain has granted greater fencing tokens, so a guarded resource may
  // refuse this grant's token.
  const isOutdated = grant.token < lead.strangersFloor && !grant.isRecalled;
  return isOutdated ? { ...grant, isRecalled: true } : grant;
}

/**
 * Resolves two kinds of conflict: work that the other side of a partition has granted, and a job
 * that should move to a member that comes earlier in the job's rendezvous order.
 */
function resolveConflicts(
  step: RingStep,
  before: Grant | undefined,
  queue: readonly Claimant[],
): Grant | undefined {
  let grant = before;
  for (const claimant of queue) {
    const { token, ttlMs } = claimant.claim;
    if (ttlMs > 0 || token === 0) continue;
    claimant.claim.token = 0;
    if (token <= (grant?.token ?? 0)) continue;
    if (!isLeased(step.ring.rule)) grant = grantTo(step, claimant, token);
    else if (grant !== undefined) grant = { ...grant, isRecalled: true };
  }
  if (grant === undefined || grant.isRecalled || !queue.some(({ claim }) => claim.rebalances))
    return grant;
  const { key, run } = grant;
  // Do not recall the grant of a holder that is missing from the queue. It may be briefly silent,
  // or may not have registered yet, and the job would be aborted only to return to the same member.
  if (!queue.some(({ follower }) => follower.run === run)) return grant;
  const { follower, claim } = firstInQueue(step, key, queue, run);
  return claim.rebalances && follower.run !== run ? { ...grant, isRecalled: true } : grant;
}

function winnerOf(
  step: RingStep,
  key: string,
  queue: readonly Claimant[],
  before: Grant | undefined,
): Claimant {
  const successor = queue.find(({ follower, claim }) => {
    return follower.run === before?.run && claim.replaces === before.claim && !before.isRecalled;
  });
  if (successor !== undefined) return successor;
  if (key.startsWith("job:")) return firstInQueue(step, key, queue);
  return queue.reduce((first, one) => (one.claim.since < first.claim.since ? one : first));
}

/**
 * Returns the preferred claimant of a job. The current holder keeps its rank even if it is
 * degraded, because degradation does not stop a running job.
 */
function firstInQueue(
  { cluster }: RingStep,
  key: string,
  queue: readonly Claimant[],
  holderRun?: number,
): Claimant {
  const names = queue.map(({ follower }) => follower.name);
  const holder = queue.find(({ follower }) => follower.run === holderRun)?.follower.name;
  const isAvoided = (name: string): boolean => name !== holder && mayBeDegraded(cluster, name);
  const first = preferredMember(key.slice("job:".length), names, isAvoided);
  return queue.find(({ follower }) => follower.name === first) as Claimant;
}

function grantTo(
  { ring, now }: RingStep,
  { follower: { run }, claim }: Claimant,
  token: number,
): Grant {
  const { id, key, ttlMs } = claim;
  const grantedAtMs = ttlMs > 0 ? Math.max(0, Math.ceil(ring.wallOrigin + now)) : undefined;
  return { key, run, claim: id, token, ttlMs, isRecalled: false, isTaken: false, grantedAtMs };
}

/**
 * Returns the next fencing token, or `undefined` if the tokens reserved at the arbiter are used up.
 */
function nextToken(step: RingStep, last: number): number | undefined {
  const { rule, arbitration } = step.ring;
  if (rule !== "arbiter") return Math.max(last + 1, lowestToken(step));
  return last < (arbitration.leader?.ceiling ?? 0) ? last + 1 : undefined;
}
