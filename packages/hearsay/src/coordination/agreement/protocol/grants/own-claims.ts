/**
 * The jobs, locks and ticks that this node wants, and whether it wants to be a member. Work starts
 * only with a committed grant. In a ring with leases, a job or a lock also needs a lease, and ends
 * when the lease expires or the grant moves. The host then stops the work, and releases the claim.
 *
 *     waiting ── committed grant and lease ──▶ held ── lease expires or grant moves ──▶ ending
 *        └──────────────── release ─────────────┴─────────────────────────────────────────┘
 *
 * @module
 */
import { later } from "../../../../core/kernel/index.ts";
import { CHECKPOINTS_KEY, hasKeptBase } from "../consensus/checkpoints.ts";
import type { MemberProcess, ReplicatedChange } from "../replicated-state.ts";
import { isLeased } from "../quorums.ts";
import type { ClaimEnd } from "../events.ts";
import { sendTo } from "../ring-state.ts";
import type { OwnClaim, OwnRequests, RingState, RingStep } from "../ring-state.ts";
import type { KeyClaim, ReportedClaim } from "../wire.ts";

export function addClaim(step: RingStep, asked: KeyClaim, waitedMs = 0, lookbackMs = 0): void {
  const { ring } = step;
  const { id, key, ttlMs, replaces, rebalances, isTry } = asked;
  // Claims are copied field by field, because a spread with further fields takes microseconds.
  const claim: OwnClaim = {
    id,
    key,
    ttlMs,
    replaces,
    rebalances,
    isTry,
    since: later(step.now, -waitedMs),
    lookbackMs,
    phase: "waiting",
    token: 0,
  };
  ring.claims.put(claim);
  review(step, claim);
  if (ring.claims.has(id)) sendClaim(step, claim);
  releaseClaim(step, replaces);
}

export function releaseClaim(step: RingStep, id: number): void {
  const { claims } = step.ring;
  const { leader } = step.ring.role;
  if (claims.delete(id) && leader !== undefined) {
    sendTo(step, leader, { type: "release", id });
  }
}

export function refuseClaim(step: RingStep, id: number): void {
  const { claims } = step.ring;
  const claim = claims.get(id);
  if (claim?.phase !== "waiting") return;
  claims.delete(id);
  step.notify({ type: "claimEnded", id, why: claim.ttlMs > 0 ? "full" : "held" });
}

export function reportedClaimOf({ now }: RingStep, claim: OwnClaim): ReportedClaim {
  const { id, key, ttlMs, replaces, rebalances, isTry } = claim;
  const waitedMs = Math.floor(now - claim.since);
  const token = claim.phase === "held" ? claim.token : 0;
  return { id, key, ttlMs, replaces, rebalances, waitedMs, token, isTry };
}

/** Reviews all claims. Call it when the lease or the wanted membership has changed. */
export function reviewClaims(step: RingStep): void {
  const state: OwnRequests = step.ring;
  // Review all locks after the next commit too, because a grant may not be committed yet.
  state.changedLocks = undefined;
  reviewAmong(step, undefined);
}

/** Reviews the claims that a change of the replicated state can affect. */
export function reviewAfterChange(step: RingStep, change: ReplicatedChange): void {
  const { claims, changedLocks } = step.ring;
  if (change.baseId === 0 || changedLocks === undefined) return reviewClaims(step);
  for (const { key } of change.grants) if (claims.hasLock(key)) changedLocks.add(key);
  for (const key of change.released) if (claims.hasLock(key)) changedLocks.add(key);
  reviewAmong(step, changedLocks);
}

/** Reviews the claims that the changes since the previous commit can affect. */
export function reviewAfterCommit(step: RingStep): void {
  const state: OwnRequests = step.ring;
  const { claims, changedLocks, isRetired } = state;
  // A retired node leaves its grants unused, so it must review them again later.
  state.changedLocks = claims.size === 0 || isRetired ? undefined : new Set();
  reviewAmong(step, changedLocks);
}

/** Reviews the claims of all jobs and ticks, and of these locks. */
function reviewAmong(step: RingStep, locks: ReadonlySet<string> | undefined): void {
  const { claims, wanted, replicated } = step.ring;
  if (claims.size === 0) return;
  // As long as this node stays a member, only a grant can change the state of a claim that waits
  // for a lock.
  const affected =
    wanted.isEligible && !wanted.isClosing
      ? claims.active((key) => replicated?.grants.get(key)?.claim, locks)
      : claims.values();
  for (const claim of affected) review(step, claim);
}

/**
 * Sends this node's current settings to the leader. The node asks to be removed only when the work
 * of its grants has ended.
 */
export function sendSettings(step: RingStep): void {
  const { ring } = step;
  const { wanted, reported } = ring;
  if (ring.isRetired && mayCancelRetirement(ring)) endRetirement(ring);
  const isWanted = wanted.isEligible && !wanted.isClosing && !ring.isRetired;
  const isEligible = isWanted || (reported.isEligible && hasWork(ring));
  const isClosing = wanted.isClosing && !isEligible;
  const { weight, kept } = wanted;
  const { claimsRows } = ring;
  const isSame =
    isEligible === reported.isEligible &&
    isClosing === reported.isClosing &&
    claimsRows === (reported.claimsRows === true);
  const process = processOf(step);
  if (
    isSame &&
    weight === reported.weight &&
    kept === reported.kept &&
    process === reported.process
  )
    return;
  const state: OwnRequests = ring;
  if (reported.isEligible && !isEligible && ring.replicated !== undefined) state.isRetired = true;
  state.reported = {
    isEligible,
    weight,
    isClosing,
    kept,
    process,
    ...(claimsRows && { claimsRows }),
  };
  const { leader } = ring.role;
  if (leader === undefined) return;
  sendTo(step, leader, { type: "wish", settings: ring.reported });
}

/**
 * Whether the node may withdraw its request for removal. A map's ring grants nothing under a lease,
 * so a replica that is reopened need not wait for its removal, during which the ring could end. The
 * replica's new store must have the compacted records.
 */
function mayCancelRetirement({ kind, rule, wanted, replicated }: RingState): boolean {
  if (kind !== "map" || !isLeased(rule)) return false;
  if (replicated === undefined || !wanted.isEligible || wanted.isClosing) return false;
  return wanted.kept === undefined
    ? !replicated.records.has(CHECKPOINTS_KEY)
    : hasKeptBase(replicated, wanted);
}

function processOf({ ring, cluster }: RingStep): MemberProcess | undefined {
  const { process: id, hasExternalWork } = cluster;
  if (ring.reported.process !== undefined || id === "") return ring.reported.process;
  return { id, hasDisk: ring.disk.isUsed, hasExternalWork };
}

/** Whether a job or the holder of a lock may still run on this node. */
export function hasWork({ claims }: RingState): boolean {
  for (const { phase, ttlMs } of claims.values())
    if (phase !== "waiting" && ttlMs === 0) return true;
  return false;
}

function review(step: RingStep, claim: OwnClaim): void {
  const why = claim.ttlMs > 0 ? reviewTick(step, claim) : reviewHolding(step, claim);
  if (why === undefined) return;
  step.notify({ type: "claimEnded", id: claim.id, why });
  if (claim.phase === "waiting") releaseClaim(step, claim.id);
  else claim.phase = "ending";
}

function reviewHolding(step: RingStep, claim: OwnClaim): ClaimEnd | undefined {
  const { ring } = step;
  if (claim.phase === "ending") return undefined;
  if (!ring.wanted.isEligible || ring.wanted.isClosing) return "ineligible";
  const grant = ring.replicated?.grants.get(claim.key);
  const isMine = grant?.run === ring.run && grant.claim === claim.id;
  const hasLease = !isLeased(ring.rule) || ring.leaseUntil !== undefined;
  if (claim.phase === "waiting") {
    // A retired node starts no work, because the leader removes it without waiting for its lease.
    if (!isMine || !hasLease || !ring.isCommitted || ring.isRetired) return undefined;
    take(step, claim, grant.token);
  }
  if (!hasLease) return "leaseEnded";
  if (isLeased(ring.rule) && (!isMine || grant.token !== claim.token)) return "moved";
  if (grant === undefined || !ring.isCommitted) return undefined;
  // When a partition heals, the holder with the greater token continues. If the tokens are equal,
  // the replicated state decides.
  return (isMine ? grant.isRecalled : grant.token >= claim.token) ? "moved" : undefined;
}

/** A tick needs no lease, because its grant never moves unless this node returns the grant. */
function reviewTick(step: RingStep, claim: OwnClaim): ClaimEnd | undefined {
  const { ring, now } = step;
  const grant = ring.isCommitted ? ring.replicated?.grants.get(claim.key) : undefined;
  const isLate = now - claim.since >= claim.ttlMs;
  if (claim.phase === "held") {
    // Keep the claim while its grant is open. Otherwise the leader would think that the tick
    // was returned.
    const known = ring.replicated?.grants.get(claim.key);
    const isOpen = known?.run === ring.run && known.claim === claim.id;
    if (grant?.isTaken === true || (isLate && !isOpen)) releaseClaim(step, claim.id);
    return undefined;
  }
  if (!ring.wanted.isEligible || ring.wanted.isClosing) return "ineligible";
  const isMine = grant?.run === ring.run && grant.claim === claim.id;
  if (!isMine && grant?.isTaken === true) return "taken";
  if (isLate) return "late";
  if (ring.isCommitted && claim.since - claim.lookbackMs < ring.memory.since) return "uncovered";
  if (!isMine) return undefined;
  take(step, claim, grant.token);
  sendClaim(step, claim);
  return undefined;
}

function take(step: RingStep, claim: OwnClaim, token: number): void {
  claim.phase = "held";
  claim.token = token;
  step.ring.claims.put(claim);
  step.notify({ type: "claimGranted", id: claim.id, token });
}

function sendClaim(step: RingStep, claim: OwnClaim): void {
  const { leader } = step.ring.role;
  if (leader === undefined) return;
  sendTo(step, leader, { type: "claim", claim: reportedClaimOf(step, claim) });
}

/** Allows the node to be a member and to act again. */
export function endRetirement(state: OwnRequests): void {
  state.isRetired = false;
}
