/**
 * The errors of the machines' wall clocks in a history, and what the manual says about them.
 * @module
 */

/** A node follows its own clock up to this difference, and otherwise uses the time of the cluster. */
export const MAX_DRIFT_MS = 60_000;
/** A smaller difference between two clocks is never reported. */
export const TOLERATED_MS = 5000;
/** A value expires within about a second of its time, even on a busy node. */
export const EXPIRY_MS = 1100;
/** A node notices a step of its clock within this time. */
export const NOTICE_MS = 6000;

export interface ClockStep {
  readonly machine: string;
  readonly atMs: number;
  readonly byMs: number;
}

/** How far a time can be behind and ahead of the true time. Neither number is negative. */
export interface ErrorBounds {
  readonly behindMs: number;
  readonly aheadMs: number;
}

/** The error of a machine's clock, which outlasts its processes. */
export function errorAt(steps: readonly ClockStep[], machine: string, atMs = Infinity): number {
  return steps
    .filter((step) => step.machine === machine && step.atMs <= atMs)
    .reduce((sum, { byMs }) => sum + byMs, 0);
}

/** The error that each step until `atMs` has left. */
export function errorsUntil(steps: readonly ClockStep[], atMs: number): number[] {
  return steps
    .filter((step) => step.atMs <= atMs)
    .map((step) => errorAt(steps, step.machine, step.atMs));
}

/** Bounds the errors that any clock has had until `atMs`, except those beyond `limitMs`. */
export function boundsUntil(
  steps: readonly ClockStep[],
  atMs: number,
  limitMs = Infinity,
): ErrorBounds {
  const errors = errorsUntil(steps, atMs).filter((ms) => Math.abs(ms) <= limitMs);
  return { behindMs: -Math.min(0, ...errors), aheadMs: Math.max(0, ...errors) };
}

/** Whether two clocks may have differed by enough for `ERR_CLOCK`. */
export function mayReportClock(steps: readonly ClockStep[], atMs: number): boolean {
  const { behindMs, aheadMs } = boundsUntil(steps, atMs);
  return behindMs + aheadMs > TOLERATED_MS;
}

/** Whether these errors demand `ERR_CLOCK`. A node can measure a difference only up to the latency. */
export function mustReportClock(errors: readonly number[], lifeMs: number): boolean {
  return Math.max(...errors) - Math.min(...errors) > Math.max(TOLERATED_MS, lifeMs / 2) + 500;
}
