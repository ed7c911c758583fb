/**
 * Calls of a ring's arbiter, one at a time, and the text of its record.
 * @module
 */
import type { RingStep, Tenure } from "./ring-state.ts";

/** Reads the record, unless a call is under way. */
export function consultArbiter(step: RingStep): void {
  if (step.ring.arbitration.call === undefined) callArbiter(step, undefined);
}

/** Replaces the record that this node knows by `tenure`; without one, reads it. */
export function callArbiter(step: RingStep, tenure: Tenure | undefined): void {
  const { arbitration } = step.ring;
  arbitration.call = { tenure };
  const value = tenure && JSON.stringify(tenure).replaceAll(/[^ -~]/g, escaped);
  step.tell({ type: "arbiterCall", id: ++arbitration.calls, version: arbitration.version, value });
}

/** A record that another program has written counts as that of a coordinator which this node does not know. */
export function readTenure(value: string): Tenure {
  const read = parsed(value);
  const { term, round, coordinator, run, seats, ceiling } = read;
  const numbers = [term, round, run, ceiling, ...(Array.isArray(seats) ? seats : [undefined])];
  const isSound = typeof coordinator === "string" && numbers.every(Number.isSafeInteger);
  if (isSound) return read as Tenure;
  return { term: 0, round: 0, coordinator: "", run: 0, seats: [0], ceiling: 0 };
}

function parsed(value: string): Partial<Tenure> {
  try {
    return { ...(JSON.parse(value) as Partial<Tenure>) };
  } catch {
    return {};
  }
}

function escaped(unit: string): string {
  return `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
}
