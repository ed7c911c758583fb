/**
 * The helpers that the planners of scenarios and of program trials share.
 * @see Groce and others 2012, Swarm testing
 * @module
 */
import { optionError } from "../../../hearsay/src/core/kernel/index.ts";
import type { Rng } from "../../../hearsay/src/core/kernel/index.ts";

/** How many faults a plan has, and how much time passes after each. */
export interface Pace {
  readonly minFaults: number;
  readonly maxFaults: number;
  readonly waitsMs: readonly number[];
}

/** Appends faults to a plan, each followed by a wait. `next` returns the commands of one fault. */
export function appendFaults(lines: string[], pace: Pace, rng: Rng, next: () => string[]): void {
  const { minFaults, maxFaults, waitsMs } = pace;
  for (let left = minFaults + rng.below(maxFaults - minFaults + 1); left > 0; left--) {
    lines.push(...next(), `run ${pickOne(waitsMs, rng)}ms`);
  }
}

/** Selects a random half of the faults, on average, so that unusual combinations occur. */
export function swarmOf<T>(faults: readonly T[], rng: Rng): T[] {
  return faults.filter(() => rng.below(2) === 0);
}

export function pickOne<T>(all: readonly T[], rng: Rng): T {
  return all[rng.below(all.length)] as T;
}

/** Checks the option `nodes`. @throws HearsayError `ERR_OPTION` */
export function checkNodeRange(nodes: readonly [number, number], min: number, max: number): void {
  const [minimum, maximum] = nodes;
  if (!(
    Number.isInteger(minimum) &&
    Number.isInteger(maximum) &&
    min <= minimum &&
    minimum <= maximum
  )) {
    throw optionError("nodes", `two whole numbers of ${min} or more, the smaller first`, nodes);
  }
  if (maximum > max) throw optionError("nodes", `at most ${max}`, maximum);
}
