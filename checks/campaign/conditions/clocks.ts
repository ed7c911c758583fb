/**
 * The errors of the machines' wall clocks in a history.
 * @module
 */
import type { History } from "../run/history.ts";

/** The manual assumes that wall clocks differ by less. */
const ASSUMED_MS = 300_000;

/** The error that the step `clock` has given a machine. It outlasts the machine's processes. */
export function clockErrorMs({ faults }: History, machine: string, atMs: number): number {
  const step = faults.findLast(
    ({ kind, machines, fromMs }) =>
      kind === "clock" && fromMs <= atMs && machines.includes(machine),
  );
  return Number(step?.details[0] ?? 0);
}

/** Bounds the difference between any two clocks, and from the true time, until `atMs`. */
export function skewMs({ faults }: History, atMs: number): number {
  const earlier = faults.filter(({ fromMs }) => fromMs <= atMs);
  const errors = earlier.flatMap(({ kind, details }) => (kind === "clock" ? +details[0]! : []));
  const drifts = earlier.map(({ kind, details, fromMs, toMs }) =>
    kind === "drift" ? (Math.abs(Number(details[0])) / 100) * (Math.min(toMs, atMs) - fromMs) : 0,
  );
  return Math.max(0, ...errors) - Math.min(0, ...errors) + drifts.reduce((a, b) => a + b, 0);
}

export function hasWrongClock(history: History, atMs: number): boolean {
  return skewMs(history, atMs) >= ASSUMED_MS;
}
