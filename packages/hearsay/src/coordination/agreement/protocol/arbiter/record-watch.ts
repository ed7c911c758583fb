/**
 * The conclusions that a candidate draws from its reads of the arbiter's record.
 *
 * An unchanged record shows that the listed voters are gone only if they were able to write it. So
 * after a failed call, or if a member with a later state answers, a candidate first *touches* the
 * record: it writes the same value again, and then gives the other members time to take over.
 *
 * If a record has vanished, a leader may still hold leases under it. A placeholder that lists no
 * real voter replaces the record, so that every candidate waits until the leases have expired.
 * @module
 */
import { later } from "../../../../core/kernel/index.ts";
import type { ArbiterRecord } from "../../../../core/kernel/index.ts";
import { readLeaderRecord, toAsciiJson, touchRecord, UNKNOWN_LEADER } from "./arbiter-calls.ts";
import { isAhead } from "../replicated-state.ts";
import { statePositionOf } from "../ring-state.ts";
import type { RingStep } from "../ring-state.ts";
import { noteExistingRing } from "../grants/tick-memory.ts";
import type { RingStatus } from "../wire.ts";

export function onArbiterFailure(step: RingStep): void {
  const { arbitration } = step.ring;
  arbitration.pausedUntil = later(step.now, step.timing.heartbeatMs / 2);
  arbitration.isDoubted = true;
  arbitration.touchedAt = undefined;
  noteExistingRing(step, "arbiter");
}

/** Stores the record that a read has returned or that a swap has written. */
export function observeRecord(step: RingStep, record: ArbiterRecord | undefined): void {
  const { arbitration } = step.ring;
  const value = record?.value ?? placeholderOf(step);
  arbitration.version = record?.version;
  if (value !== arbitration.value) {
    // Only a changed value proves that writes succeed. The first read after an outage does not.
    arbitration.isDoubted &&= arbitration.value === undefined;
    arbitration.value = value;
    arbitration.leader = value === undefined ? undefined : readLeaderRecord(value);
    arbitration.seenAt = step.now;
    arbitration.touchedAt = undefined;
  }
  if ((arbitration.leader?.seats.length ?? 0) > 0) noteExistingRing(step, "arbiter");
}

/**
 * Notes that a member has a later state than this node, and therefore has priority in a takeover.
 */
export function onRivalStatus({ ring }: RingStep, { rule, position }: RingStatus): void {
  if (rule !== "arbiter" || ring.rule !== "arbiter") return;
  if (isAhead(position, statePositionOf(ring))) ring.arbitration.isDoubted = true;
}

/**
 * Whether a candidate that the record does not list must still wait, so that members with a later
 * state can take over first. Touches the record when that is due.
 */
export function defersTakeOver(step: RingStep): boolean {
  const { ring, now, timing } = step;
  const { leader, version, seenAt, touchedAt, isDoubted } = ring.arbitration;
  const isPlaceholder = leader?.coordinator === UNKNOWN_LEADER.coordinator;
  const isSecond = isDoubted || (isPlaceholder && ring.replicated === undefined);
  if (!isSecond && version !== undefined) return false;
  if (touchedAt === undefined) {
    // A live leader changes the record within this time, or restores it.
    if (now >= later(seenAt, timing.silenceMs)) touchRecord(step);
    return true;
  }
  // The other members need `silenceMs` to notice that their leader is gone, and may then have to
  // wait for its leases to expire.
  return now < later(touchedAt, timing.graceMs + 2 * timing.silenceMs);
}

/**
 * Whether this candidate has seen that the record is no longer renewed, and is only waiting for the
 * leases to end. A rival that began to read later would have to wait longer.
 */
export function isAboutToTakeOver({ ring, now, timing }: RingStep): boolean {
  const { leader, seenAt } = ring.arbitration;
  if (ring.rule !== "arbiter" || leader === undefined) return false;
  const silentAt = later(seenAt, timing.silenceMs);
  return ring.campaignedAt >= silentAt && now < later(silentAt, timing.graceMs);
}

/**
 * Whether a leader that finds its record missing may create it again. No candidate takes over
 * within `silenceMs` of a write, measured on the candidate's clock, which may run 20% faster.
 */
export function mayRestoreRecord({ ring, now, timing }: RingStep): boolean {
  return (
    now < later(ring.arbitration.wroteAt, (timing.silenceMs * timing.leaseMs) / timing.graceMs)
  );
}

/**
 * Returns the placeholder for a missing record, or `undefined` if there is no evidence that the
 * record ever had a leader.
 */
function placeholderOf({ ring }: RingStep): string | undefined {
  const { leader, value, version } = ring.arbitration;
  if (version === undefined && leader?.coordinator === UNKNOWN_LEADER.coordinator) return value;
  if (leader === undefined && ring.memory.heldUnder !== "arbiter") return undefined;
  return toAsciiJson({
    ...UNKNOWN_LEADER,
    term: Math.max(ring.term, ring.highestTerm, leader?.term ?? 0),
    ceiling: Math.max(leader?.ceiling ?? 0, ring.replicated?.lastToken ?? 0),
    // Clear `memoryMs`, because later ticks may have been lost with the record.
    memory: { ...leader?.memory, memoryMs: undefined },
    // If this node has never read a record, nothing suggests that a node without the database has
    // used the ring.
    ...(ring.claimsRows && leader === undefined && { sharedAt: 0 }),
  });
}
