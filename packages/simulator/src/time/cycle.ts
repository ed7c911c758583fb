/**
 * The timing of a periodic fault.
 * @module
 */
import { optionError } from "../../../hearsay/src/core/kernel/index.ts";

/** Whether `forMs` is a valid duration for a fault that repeats every `everyMs`. */
export function isCycle(forMs: number, everyMs: number): boolean {
  return Number.isFinite(forMs) && Number.isFinite(everyMs) && forMs >= 1 && forMs < everyMs;
}

/** @throws HearsayError `ERR_OPTION` */
export function checkCycle(forMs: number, everyMs: number): void {
  if (isCycle(forMs, everyMs)) return;
  const expected = "milliseconds, at least 1 and less than the period";
  throw optionError("time", expected, `${forMs} in every ${everyMs}`);
}
