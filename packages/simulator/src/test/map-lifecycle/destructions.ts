/**
 * What the manual says about the calls before, during and after `destroy()`.
 * @module
 */
import type { Call } from "../agreement/linearizability.ts";
import { boundsUntil } from "../clock-errors.ts";
import type { LifecycleHistory, SeenDestruction, SeenWrite } from "./history.ts";

/** Whether the write began before a call of `destroy()` had ended. */
export function mayBeDestroyed(history: LifecycleHistory, write: SeenWrite): boolean {
  if (write.value === undefined) return false;
  const skewMs = skewUntil(history, write.call.calledMs);
  return history.destructions.some(
    ({ end }) =>
      end === undefined ||
      history.writes.indexOf(write) < end.writes ||
      write.call.calledMs < end.atMs + skewMs,
  );
}

/** The writes that must be gone once the call has resolved. */
export function destroyedWrites(
  history: LifecycleHistory,
  destruction: SeenDestruction,
): readonly SeenWrite[] {
  const { call, earlier, seen } = destruction;
  if (!isKept(history, destruction)) return [];
  if (history.plan.level === "database") return earlier;
  // Stamps have whole milliseconds.
  const beforeMs = call.calledMs - skewUntil(history, call.settledMs as number) - 1;
  return earlier.filter((write) => seen.includes(write) || write.call.calledMs <= beforeMs);
}

/**
 * For updates, `destroy()` deletes each key at one moment, like a `take` whose result is unknown.
 * In memory the deletion is a plain write, which has no common order with overlapping updates.
 */
export function destructionsAmong(
  history: LifecycleHistory,
  updates: readonly Call[],
): { deletions: Call[]; unordered: { fromMs: number; splitMs: number; toMs: number }[] } {
  const keys = [...new Set(updates.map(({ key }) => key))];
  const result: ReturnType<typeof destructionsAmong> = { deletions: [], unordered: [] };
  for (const destruction of history.destructions) {
    const { instance, calledMs, settledMs } = destruction.call;
    const returnedMs = isKept(history, destruction) ? (settledMs as number) : null;
    const toMs = returnedMs ?? history.steadyMs;
    const overlaps = updates.some(
      (update) => update.calledMs <= toMs && (update.returnedMs ?? Infinity) >= calledMs,
    );
    if (history.plan.level !== "database" && (overlaps || returnedMs === null)) {
      result.unordered.push({ fromMs: calledMs, splitMs: calledMs, toMs });
      continue;
    }
    const deletion = { process: instance, f: "take", value: 0, seen: null } as const;
    for (const key of keys) result.deletions.push({ ...deletion, key, calledMs, returnedMs });
  }
  return result;
}

function isKept({ plan }: LifecycleHistory, { call, isOrphaned }: SeenDestruction): boolean {
  return call.outcome === "resolved" && (plan.level === "database" || !isOrphaned);
}

/** The manual: wall clocks order the writes that have not seen each other. */
function skewUntil({ clockSteps, plan }: LifecycleHistory, atMs: number): number {
  const { behindMs, aheadMs } = boundsUntil(plan.level === "database" ? [] : clockSteps, atMs);
  return behindMs + aheadMs;
}
