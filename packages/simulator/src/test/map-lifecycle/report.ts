/**
 * Shrinks and prints a lifecycle history.
 * @module
 */
import { checkLifecycle } from "./checkers.ts";
import type { LifecycleHistory } from "./history.ts";
import { runLifecycle } from "./operator.ts";

/** Removes steps while the first checker that failed still fails. The other steps keep their times. */
export async function shrinkLifecycle(failed: LifecycleHistory): Promise<LifecycleHistory> {
  const [checker = ""] = Object.keys(checkLifecycle(failed));
  let smallest = failed;
  for (const size of [16, 4, 1]) {
    for (let end = smallest.plan.steps.length; end > 0; end -= size) {
      const steps = [...smallest.plan.steps];
      const start = Math.max(0, end - size);
      const removedMs = steps
        .splice(start, end - start)
        .reduce((sum, { afterMs }) => sum + afterMs, 0);
      const next = steps[start];
      if (next !== undefined) steps[start] = { ...next, afterMs: next.afterMs + removedMs };
      const history = await runLifecycle({ ...failed.plan, steps });
      if (checker in checkLifecycle(history)) smallest = history;
    }
  }
  return smallest;
}

export function describeLifecycle(history: LifecycleHistory): string {
  const violations = Object.entries(checkLifecycle(history)).map((entry) => entry.join(": "));
  const setup = JSON.stringify({ ...history.plan, steps: undefined });
  return [setup, ...history.log, ...violations].join("\n");
}
