/**
 * Calls to a ring's arbiter, of which only one is in flight at a time, and the encoding of the
 * arbiter's record.
 * @module
 */
import type { RingStep, LeaderRecord } from "../ring-state.ts";

/**
 * A stand-in for the record of a leader that this node does not know. No node has the voter id 0.
 */
export const UNKNOWN_LEADER: LeaderRecord = {
  term: 0,
  round: 0,
  coordinator: "",
  run: 0,
  seats: [0],
  ceiling: 0,
};

/** Reads the record, unless a call is in flight. */
export function consultArbiter(step: RingStep): void {
  if (step.ring.arbitration.call === undefined) callArbiter(step, undefined);
}

/**
 * Replaces the record that this node last saw with `leader`, using a compare-and-swap. If `leader`
 * is `undefined`, only reads the record.
 */
export function callArbiter(step: RingStep, leader: LeaderRecord | undefined): void {
  // The serial number makes each value unique, so only `touchRecord` leaves the value unchanged.
  const serial = step.ring.arbitration.calls;
  send(step, leader, leader && toAsciiJson({ ...leader, serial }));
}

/** Writes the value that this node last saw again, which proves that the record can be written. */
export function touchRecord(step: RingStep): void {
  send(step, undefined, step.ring.arbitration.value);
}

/** Rewrites the record like `touchRecord`, but adds a flag that asks the leader to resign. */
export function contestRecord(step: RingStep): void {
  send(step, undefined, toAsciiJson({ ...step.ring.arbitration.leader, isContested: true }));
}

export function toAsciiJson(value: unknown): string {
  return JSON.stringify(value).replaceAll(/[^ -~]/g, escaped);
}

/**
 * Parses a record. A record that another program has written is treated as the record of an unknown
 * leader.
 */
export function readLeaderRecord(value: string): LeaderRecord {
  const read = parsed(value);
  const { term, round, coordinator, run, seats, ceiling } = read;
  const numbers = [term, round, run, ceiling, ...(Array.isArray(seats) ? seats : [undefined])];
  const isSound = typeof coordinator === "string" && numbers.every(Number.isSafeInteger);
  return isSound ? (read as LeaderRecord) : UNKNOWN_LEADER;
}

function send(step: RingStep, leader: LeaderRecord | undefined, value: string | undefined): void {
  const { arbitration } = step.ring;
  const { version } = arbitration;
  arbitration.call = { leader, isSwap: value !== undefined, at: step.now };
  step.notify({ type: "arbiterCall", id: ++arbitration.calls, version, value });
}

function parsed(value: string): Partial<LeaderRecord> {
  try {
    return { ...(JSON.parse(value) as Partial<LeaderRecord>) };
  } catch {
    return {};
  }
}

function escaped(unit: string): string {
  return `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
}

/**
 * Handles a transfer of leadership to this node, which may then take over the record without
 * waiting.
 */
export function acceptTransfer(step: RingStep): void {
  step.ring.arbitration.handedOver = step.ring.term;
  consultArbiter(step);
}
