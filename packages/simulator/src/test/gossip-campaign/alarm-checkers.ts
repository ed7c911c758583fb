/**
 * What the alert for splits needs from `stats().silentSeeds`: the count is above 0 while a partition
 * lasts, and 0 when every listed address answers or refuses.
 * @module
 */
import { faultsAround, isRunningThroughout, isSeed } from "./faults.ts";
import { nameOf } from "./history.ts";
import type { Checker, Fault, GossipHistory, Run } from "./history.ts";

/** The time in which the count follows a change. The shipped alert waits for five minutes. */
const ALARM_MS = 120_000;
/** A closing process can reset an inquiry, which counts until the next inquiry 15 s later. */
const RESET_MS = 30_000;

export const ALARM_CHECKERS: Record<"silentSplit" | "falseSplit", Checker> = {
  *silentSplit(history) {
    const counts = new Map<number, number>();
    for (const { atMs, count } of history.runs.flatMap(({ silentSeeds }) => silentSeeds))
      counts.set(atMs, (counts.get(atMs) ?? 0) + count);
    for (const partition of history.faults.filter(({ kind }) => kind === "partition")) {
      for (const [atMs, count] of counts) {
        if (!mustAlarm(history, partition, atMs)) continue;
        yield 1;
        if (count === 0)
          yield `no node counted a silent seed at ${Math.round(atMs)}, in a partition since ${Math.round(partition.fromMs)}`;
      }
    }
  },

  *falseSplit(history) {
    for (const run of history.runs) {
      for (const { atMs, count } of run.silentSeeds) {
        if (mayAlarm(history, atMs - ALARM_MS, atMs)) continue;
        yield 1;
        if (count > 0)
          yield `${nameOf(run)} counted ${count} silent seeds at ${Math.round(atMs)} without a cause`;
      }
    }
  },
};

/** Whether an address stays listed and silent, so that the count need not return to 0. */
export function mayAlarmForGood(history: GossipHistory): boolean {
  return hasSilentEntry(history, Number.MAX_VALUE, Number.MAX_VALUE);
}

/** Whether a partition has long separated a node from a seed that the node must miss. */
function mustAlarm(history: GossipHistory, partition: Fault, atMs: number): boolean {
  const { runs, plan } = history;
  const fromMs = atMs - ALARM_MS;
  if (fromMs < partition.fromMs || partition.toMs <= atMs) return false;
  if (faultsAround(history, fromMs, atMs).some(({ kind }) => kind === "pause")) return false;
  const steady = runs.filter((run) => isRunningThroughout(run, fromMs, atMs));
  // A static list can be stale for good, so only a seed that has answered the node counts.
  const haveMet = (run: Run, seed: Run): boolean =>
    seed.startMs <= run.startMs &&
    seed.readyMs <= run.startMs + 1000 &&
    run.readyMs < partition.fromMs &&
    seed.readyMs < partition.fromMs &&
    faultsAround(history, run.startMs, run.readyMs).length === 0;
  return steady.some(
    (seed) =>
      seed.listedMs <= fromMs &&
      steady.some(
        (run) =>
          partition.side.has(run) !== partition.side.has(seed) &&
          (plan.discovery !== undefined || haveMet(run, seed)),
      ),
  );
}

function mayAlarm(history: GossipHistory, fromMs: number, toMs: number): boolean {
  const isDisturbed = history.faults.some(
    (fault) =>
      fault.kind !== "kill" &&
      fault.kind !== "no seed" &&
      fault.fromMs <= toMs &&
      fromMs <= fault.toMs,
  );
  // A seed cannot tell every node of its departure. The others ask their peers when it is silent.
  const countsMs = (run: Run): number => (run.silentMs <= toMs ? ALARM_MS : RESET_MS);
  const hasJustClosed = history.runs.some(
    (run) => isSeed(run) && run.closeMs <= toMs && toMs <= run.exitMs + countsMs(run),
  );
  return isDisturbed || hasJustClosed || hasSilentEntry(history, fromMs, toMs);
}

/** Whether an address that counts was listed and silent at some time in a period. */
function hasSilentEntry(history: GossipHistory, fromMs: number, toMs: number): boolean {
  const { discovery, staleEntries, formerAddresses } = history.plan;
  if (discovery && staleEntries > 0 && formerAddresses !== "refusing") return true;
  return history.runs.some((run) => {
    const { name, silentMs, closeMs, exitMs, wasKilled } = run;
    if (!isSeed(run) || silentMs > toMs) return false;
    if (discovery) return fromMs <= exitMs + discovery.lagMs;
    const next = history.runs.find((other) => other.name === name && other.startMs >= exitMs);
    if (next !== undefined && next.startMs < fromMs) return false;
    // A fault can keep a departure from the other nodes.
    return (
      wasKilled || faultsAround(history, closeMs, exitMs).some(({ kind }) => kind !== "no seed")
    );
  });
}
