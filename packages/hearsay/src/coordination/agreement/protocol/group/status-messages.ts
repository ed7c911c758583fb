/**
 * The messages about a ring that may be sent to any member of the cluster: a node's status, and the
 * leader's announcement.
 * @module
 */
import { MAX_DIRECT } from "../../../../core/multicast/index.ts";
import { NO_POSITION } from "../replicated-state.ts";
import { statePositionOf, sendTo, sendToEach } from "../ring-state.ts";
import type { NodeFacts, RingState, RingStep } from "../ring-state.ts";
import { memoryMsOf, reportedFloor, reportedMemoryMs, ticksOf } from "../grants/tick-memory.ts";
import { NO_WITNESSES } from "../wire.ts";
import type { Notice, RingStatus } from "../wire.ts";
import { keepsState, storedCopyOf } from "../recovery/kept-states.ts";
import { reportedLosses } from "../recovery/seed-check.ts";
import { knownWitnesses } from "../recovery/witnesses.ts";

/**
 * The number of lease periods after its start during which a process may still be opening its
 * rings. A larger number delays recovery.
 */
const STARTING_LEASES = 2;

/**
 * @param attempt the attempt number of the vote request that this status answers, or 0 if it
 * answers no request
 */
export function sendStatus(step: RingStep, to: string, attempt = 0, isVote = false): void {
  const { ring, cluster, now } = step;
  const { voterId, formerVoterId, run, reported: settings } = ring;
  sendTo(step, to, {
    type: "status",
    attempt,
    rule: String(ring.rule),
    isVote,
    position: statePositionOf(ring),
    voterId,
    formerVoterId,
    run,
    settings,
    leasesMs: Math.max(0, Math.ceil(ring.leasesEndAt - now)),
    leaderName: ring.role.lead === undefined ? (ring.role.leader ?? "") : step.self,
    ...knownWitnesses(cluster, ring.name),
    isStarting: false,
    // Ticks normally travel with a vote. With an arbiter there are no votes, so the answer to a
    // pre-vote carries them.
    ticks: isVote || (ring.rule === "arbiter" && attempt > 0) ? ring.ticks : [],
    memoryMs: reportedMemoryMs(step),
    floor: reportedFloor(step),
    copy: ring.successors && ring.replicated && storedCopyOf(ring.replicated, ring.successors),
    offline: attempt > 0 ? cluster.offlineStates.get(ring.name) : undefined,
    ...(attempt > 0 && reportedLosses(step, String(ring.rule))),
  });
}

/** Asks members for their status, outside any election. */
export function askStatus(step: RingStep, names: Iterable<string>): void {
  const { ring } = step;
  const question = {
    term: 0,
    attempt: 0,
    rule: String(ring.rule),
    position: statePositionOf(ring),
  };
  for (const name of names) sendTo(step, name, { type: "canvass", ...question });
}

/** Returns the status with which a node answers if it does not have the ring open. */
export function closedStatus(
  ring: string,
  attempt: number,
  { cluster, timing, now }: NodeFacts,
): RingStatus {
  return {
    type: "status",
    ring,
    term: 0,
    attempt,
    rule: "",
    isVote: false,
    position: NO_POSITION,
    voterId: 0,
    formerVoterId: 0,
    run: 0,
    settings: { isEligible: false, weight: 0, isClosing: false },
    leasesMs: 0,
    leaderName: cluster.hintOf(ring)?.leaderName ?? "",
    ...knownWitnesses(cluster, ring),
    isStarting:
      now - cluster.startedAt < STARTING_LEASES * timing.leaseMs || now < cluster.seeds.waitEndsAt,
    ticks: [],
    memoryMs: 0,
    floor: 0,
    offline: attempt > 0 ? cluster.offlineStates.get(ring) : undefined,
  };
}

export function announceTo(step: RingStep, names: Iterable<string>, hasEnded = false): void {
  const { ring } = step;
  const { historyId } = statePositionOf(ring);
  const witnesses = ring.role.lead?.witnesses ?? NO_WITNESSES;
  const rule = String(ring.rule);
  const lastToken = ring.replicated?.lastToken ?? 0;
  const head = { type: "announce", rule, historyId, ...witnesses, hasEnded, lastToken } as const;
  const ticks = hasEnded ? ticksOf(ring.replicated) : [];
  const memoryMs = hasEnded ? memoryMsOf(step) : reportedMemoryMs(step);
  const { followers, heirs } = ring.role.lead ?? {};
  for (const name of names) {
    const isHeir = ticks.length === 0 || heirs?.has(name) === true || followers?.has(name) === true;
    sendTo(step, name, isHeir ? { ...head, memoryMs, ticks } : { ...head, memoryMs: 0, ticks: [] });
  }
}

/**
 * Tells the members that this node's disk has the last state of an ended ring, so that they wait for
 * the disk instead of bootstrapping an empty ring.
 */
export function announceKeptState(step: RingStep, names: Iterable<string>): void {
  const { ring, self } = step;
  if (!keepsState(ring) || ring.replicated?.records.size === 0) return;
  const offline = { name: self, rule: String(ring.rule), position: statePositionOf(ring) };
  sendToEach(step, [...names], { ...closedStatus(ring.name, 0, step), offline });
}

/**
 * Announces this leader to all members that do not follow it yet. Members in `near` always get a
 * direct announcement. If there are many other members, they get a multicast notice instead.
 */
export function announceToAll(step: RingStep, near: ReadonlySet<string>): void {
  const { ring, cluster } = step;
  const names = cluster.participants.filter((name) => ring.role.lead?.followers.has(name) !== true);
  const direct = names.filter((name) => near.has(name));
  const areMany = names.length - direct.length > MAX_DIRECT;
  announceTo(step, areMany ? direct : names);
  if (areMany) step.spreadNotice();
}

export function noticeOf(ring: RingState, self: string, serial: number): Notice | undefined {
  const { lead } = ring.role;
  if (lead === undefined) return undefined;
  const { name, term } = ring;
  const { historyId } = statePositionOf(ring);
  const rule = String(ring.rule);
  return { ring: name, term, historyId, leaderName: self, serial, rule, ...lead.witnesses };
}
