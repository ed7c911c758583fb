/**
 * The changes of role that an arbiter's answers cause: a leader resigns, or a candidate takes over.
 * @module
 */
import { later } from "../../../../core/kernel/index.ts";
import { enterTerm } from "../consensus/acceptor.ts";
import { startLeadership } from "./leadership.ts";
import { becomeLeaderless } from "./roles.ts";
import { raiseTokenFloor } from "../grants/token-floor.ts";
import type { RingStep } from "../ring-state.ts";
import { inheritRecord } from "../arbiter/recorded-ticks.ts";
import { applyArbiterAnswer, RESERVED_TOKENS } from "../arbiter/arbitration.ts";
import type { TakeOver } from "../arbiter/arbitration.ts";
import type { ArbiterAnswer } from "../events.ts";

export function onArbiterAnswer(step: RingStep, answer: ArbiterAnswer): void {
  const decision = applyArbiterAnswer(step, answer);
  if (decision?.type === "resign") becomeLeaderless(step, step.timing.heartbeatMs);
  else if (decision?.type === "takeOver") completeTakeOver(step, decision);
}

function completeTakeOver(step: RingStep, { leader, before, seenAt }: TakeOver): void {
  const { ring, now, timing } = step;
  const { lastHeartbeat } = ring;
  const isListed = before?.seats.includes(ring.voterId) === true && ring.replicated !== undefined;
  const hasSeenLastRound =
    lastHeartbeat.term === before?.term && lastHeartbeat.round >= before.round;
  const graceMs = Math.max(ring.graceMs, timing.graceMs);
  const leasesEndAt = hasSeenLastRound ? ring.leasesEndAt : later(seenAt, graceMs);
  becomeLeaderless(step);
  enterTerm(ring, leader.term);
  raiseTokenFloor(ring, leader.ceiling - RESERVED_TOKENS);
  if (isListed) return startLeadership(step, { leasesEndAt });
  // A node that still has a replicated state has missed the end of the ring, and may also have
  // missed earlier commits.
  const isLost = before !== undefined && (before.seats.length > 0 || ring.replicated !== undefined);
  // If the previous leader claimed rows too, the database has all ticks.
  if (isLost && !(ring.claimsRows && before.sharedAt !== undefined)) {
    step.notify({ type: "ringMemoryLost", cause: "restarted", names: [before.coordinator] });
  }
  inheritRecord(step, before, seenAt);
  // Greater tokens may have been granted since, so jobs and locks end. Ticks stay, so that they do
  // not run again.
  for (const { key, ttlMs } of ring.replicated?.grants.values() ?? [])
    if (ttlMs === 0) ring.replicated?.grants.delete(key);
  const { voterId, run, reported } = ring;
  const own = {
    name: step.self,
    voterId,
    run,
    weight: reported.weight,
    settledWeight: 0,
    isVoter: true,
  };
  startLeadership(step, {
    leasesEndAt: now,
    members: [own],
    mayLackCommits: isLost || ring.replicated !== undefined,
  });
}
