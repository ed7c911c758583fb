/**
 * Calls of a ring's arbiter, one at a time, and the text of its record.
 * @module
 */
import type { RingStep, LeaderRecord } from "./ring-state.ts";

/** Reads the record, unless a call is under way. */
export function consultArbiter(step: RingStep): void {
  if (step.ring.arbitration.call === undefined) callArbiter(step, undefined);
}

/**
 * Compare-and-swap of the record that this node last saw for `leader`. Without `leader`, a read.
 */
export function callArbiter(step: RingStep, leader: LeaderRecord | undefined): void {
  const { arbitration } = step.ring;
  arbitration.call = { leader };
  const value = leader && JSON.stringify(leader).replaceAll(/[^ -~]/g, escaped);
  step.notify({
    type: "arbiterCall",
    id: ++arbitration.calls,
    version: arbitration.version,
    value,
  });
}

/** A record that another program has written counts as that of a coordinator which this node does not know. */
export function readLeaderRecord(value: string): LeaderRecord {
  const read = parsed(value);
  const { term, round, coordinator, run, seats, ceiling } = read;
  const numbers = [term, round, run, ceiling, ...(Array.isArray(seats) ? seats : [undefined])];
  const isSound = typeof coordinator === "string" && numbers.every(Number.isSafeInteger);
  if (isSound) return read as LeaderRecord;
  return { term: 0, round: 0, coordinator: "", run: 0, seats: [0], ceiling: 0 };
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
