/**
 * What the injected faults mean for the nodes: when they were disturbed, and whom they could reach.
 * @module
 */
import type { Fault, GossipHistory, Run, SeenCall } from "./history.ts";
import { SEED_NODES } from "./instance.ts";

/** Several rounds of repair, which is time enough for a connected cluster to spread a message. */
const SPREAD_MS = 15_000;
/** Separate clusters merge through their seeds, which a node contacts about once a minute. */
const MERGE_MS = 75_000;

function isSplit({ kind }: Fault): boolean {
  return kind === "partition" || kind === "no seed";
}

export function recoveredMs(fault: Fault): number {
  return fault.toMs + (isSplit(fault) ? MERGE_MS : SPREAD_MS);
}

/** The faults that were active in a period, or from which the cluster was still recovering. */
export function faultsAround({ faults }: GossipHistory, fromMs: number, toMs = fromMs): Fault[] {
  return faults.filter((fault) => fault.fromMs <= toMs && fromMs <= recoveredMs(fault));
}

/** Whether the first peer of a run may have had another time than the rest of the cluster. */
export function mayHaveMetWrongClock(history: GossipHistory, run: Run): boolean {
  const faults = faultsAround(history, run.startMs, run.readyMs);
  const isCutOff = faults.some((fault) => isSplit(fault) || fault.kind === "pause");
  return isCutOff && history.performed.includes("step clock");
}

/** When the cluster has had time to spread a message that one node had at `fromMs`. */
export function spreadMs({ faults }: GossipHistory, fromMs: number): number {
  return faults.reduce(
    (ms, fault) => (fault.fromMs <= ms ? Math.max(ms, recoveredMs(fault)) : ms),
    fromMs + SPREAD_MS,
  );
}

/** The nodes that joined before a run closed, unless a partition or a pause hid them throughout the run. */
function possiblePeers(history: GossipHistory, run: Run): Run[] {
  const splits = faultsAround(history, run.startMs).filter(
    (fault) => isSplit(fault) && run.closeMs <= recoveredMs(fault),
  );
  const pauses = history.faults.filter(
    ({ kind, fromMs, toMs }) => kind === "pause" && fromMs <= run.startMs && run.exitMs <= toMs,
  );
  return history.runs.filter(
    (other) =>
      other !== run &&
      pauses.every(({ side }) => !side.has(other)) &&
      other.readyMs <= run.exitMs &&
      // A run that has never joined knows only its seeds.
      (run.readyMs < Infinity || SEED_NODES.includes(other.name)) &&
      other.exitMs >= run.startMs &&
      splits.every(({ side }) => side.has(other) === side.has(run)),
  );
}

/** Whether some nodes may have been out of contact for 30 s. A new seed node waits longer than that. */
export function hasLongSeparation({ faults }: GossipHistory): boolean {
  return faults.some(
    ({ kind, fromMs, toMs }) =>
      kind === "no seed" ||
      ((kind === "partition" || kind === "pause") && Math.round(toMs - fromMs) >= 30_000),
  );
}

/** Whether a run may have had no reachable peer throughout the minute before `atMs`. */
export function mayHaveBeenAlone(history: GossipHistory, run: Run, atMs: number): boolean {
  const isAloneAt = (ms: number): boolean =>
    history.runs.every(
      (other) => other === run || ms < other.readyMs || Math.min(other.closeMs, other.exitMs) <= ms,
    ) || faultsAround(history, ms).some((fault) => isSplit(fault) || fault.kind === "pause");
  // The minute of waiting begins with the last message, whose confirmation can take some seconds.
  return Array.from({ length: 55 }, (_, second) => atMs - second * 1000).every(isAloneAt);
}

/** Whether the sender closed without a report, and nothing can have destroyed the copies of its peers. */
export function wasHandedOver(history: GossipHistory, sender: Run, call: SeenCall): boolean {
  if (sender.exitMs === Infinity || exitedBadly(sender)) return false;
  const safeMs = spreadMs(history, sender.exitMs);
  const peers = possiblePeers(history, sender);
  if (peers.length > 0 && peers.every(({ exitMs }) => exitMs <= safeMs)) return false;
  return !history.runs.some(
    (run) => exitedBadly(run) && call.calledMs <= run.exitMs && run.exitMs <= safeMs,
  );
}

/** Whether all nodes that had the data of `fromMs` may have exited before a newer node had copied it. */
export function mayHaveLostAllCopies(history: GossipHistory, fromMs: number): boolean {
  let keptMs = fromMs;
  for (const { readyMs, exitMs } of history.runs) {
    if (readyMs <= fromMs || spreadMs(history, readyMs) <= keptMs)
      keptMs = Math.max(keptMs, exitMs);
  }
  if (keptMs === Infinity) return false;
  return (
    history.runs.some((run) => exitedBadly(run) && run.exitMs >= fromMs) ||
    faultsAround(history, keptMs, Infinity).some(isSplit)
  );
}

/** Whether newcomers may have formed a cluster of their own, as they do if one seed is new and the other is paused. */
export function mayHaveBeenSplit(history: GossipHistory, fromMs: number, toMs: number): boolean {
  const seeds = history.runs.filter(({ name }) => SEED_NODES.includes(name));
  const hidesCluster = (fault: Fault): boolean =>
    seeds.some((seed) => fault.side.has(seed)) &&
    seeds.some(({ startMs, readyMs }) => startMs <= fault.toMs && fault.fromMs <= readyMs);
  return faultsAround(history, fromMs, toMs).some((fault) => isSplit(fault) || hidesCluster(fault));
}

function exitedBadly({ wasKilled, troubles, closeMs }: Run): boolean {
  return wasKilled || troubles.some(({ atMs }) => atMs >= closeMs);
}
