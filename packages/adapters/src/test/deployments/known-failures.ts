/** The cells of the campaign in which a checker is known to fail. The tests fail if a listed cell passes. */
import type { CheckerName } from "./checkers.ts";
import { CELLS } from "./plan.ts";
import type { Cell } from "./plan.ts";

export interface KnownFailure extends Cell {
  readonly checker: CheckerName;
}

/** Killed voters stay in the quorum of the session store, which then waits for `forceLeave`. By the number of instances. */
const LOST_QUORUMS: Partial<Record<Cell["kind"], readonly number[]>> = {
  rolling: [1],
  "rolling without surge": [2],
  "blue-green": [1, 2, 3, 5, 30],
  "node drain": [2, 3, 5, 30],
  "scaling out and in": [1, 2],
  "scaling 3→20→3": [3],
  "crash loop": [2],
  "restart of all": [2],
  "PM2 reload": [1, 2, 3],
};

export const KNOWN_FAILURES: readonly KnownFailure[] = CELLS.filter(({ kind, end, size }) => {
  return end === "sigkill" && LOST_QUORUMS[kind]?.includes(size);
}).map(({ kind, end, size }) => ({ kind, end, size, checker: "sessions resume" }));

export function knownFailuresOf({ kind, end, size }: Cell): CheckerName[] {
  const known = KNOWN_FAILURES.filter(
    (it) => it.kind === kind && it.end === end && it.size === size,
  );
  return known.map(({ checker }) => checker);
}
