/**
 * Statistics of a crowd in one round, for the pictures and for the captions of the tour.
 * @module
 */
import type { CrowdMoment, NodeState } from "@hearsay/lab/crowds";

export function countOf({ states }: CrowdMoment, ...wanted: readonly NodeState[]): number {
  return states.filter((state) => wanted.includes(state)).length;
}

/** Returns the number of nodes that have the update. */
export function reached(moment: CrowdMoment): number {
  return countOf(moment, "infective", "removed");
}

/** Returns each live node's estimate of the average. */
function valuesOf({ values = [], states }: CrowdMoment): readonly number[] {
  return values.filter((_, node) => states[node] !== "dead");
}

export function rangeOf(moment: CrowdMoment): readonly [least: number, most: number] {
  const values = valuesOf(moment);
  return [Math.min(...values), Math.max(...values)];
}

export function meanOf(moment: CrowdMoment): number {
  const values = valuesOf(moment);
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}
