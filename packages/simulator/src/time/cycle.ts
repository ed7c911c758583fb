/**
 * The timing of a fault that comes and goes.
 * @module
 */
import { optionError } from "../../../hearsay/src/core/kernel/index.ts";

/** Whether a fault can last `forMs` in every `everyMs`. */
export function isCycle(forMs: number, everyMs: number): boolean {
  return Number.isFinite(forMs) && Number.isFinite(everyMs) && forMs >= 1 && forMs < everyMs;
}

/** @throws HearsayError `ERR_OPTION` */
export function checkCycle(forMs: number, everyMs: number): void {
  if (isCycle(forMs, everyMs)) return;
  const expected = "milliseconds, at least 1 and less than the period";
  throw optionError("time", expected, `${forMs} in every ${everyMs}`);
}
