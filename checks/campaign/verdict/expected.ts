/**
 * The bugs that the campaign is known to find. This is the only list of its kind, and it must be
 * empty at a release. An entry names the checkers that find its bug and the circumstances in which
 * they do, so every other violation of those checkers still fails. Each entry has a plan in
 * `plans/expected/`, whose test fails once the bug is fixed: delete the entry then, and move the plan
 * to `plans/fixed/`.
 * @module
 */
import type { Run } from "../run/run.ts";
import type { Violation } from "../run/workload.ts";

interface Expected {
  readonly checkers: RegExp;
  applies(violation: Violation, run: Run): boolean;
}

export const EXPECTED: Readonly<Record<string, Expected>> = {};

export function expectedKindOf(
  checker: string,
  violation: Violation,
  run: Run,
): string | undefined {
  const matches = ([, { checkers, applies }]: [string, Expected]): boolean =>
    checkers.test(checker) && applies(violation, run);
  return Object.entries(EXPECTED).find(matches)?.[0];
}
