/**
 * What the injected faults mean for the nodes: when they were disturbed, and whom they could reach.
 * @module
 */
import type { Fault, GossipHistory, Run, SeenCall } from "./history.ts";

/** Several rounds of repair, which is time enough for a connected cluster to spread a message. */
export const SPREAD_MS = 15_000;
/** Separate clusters merge through their seeds, which a node contacts about once a minute. */
const MERGE_MS = 75_000;
/** Without faults, a write of a node that has joined is everywhere after this time. */
const FLOOD_MS = 2000;
/** The same for a rumor, which travels in cycles of 200 ms. */
export const RUMOR_MS = 3000;
/** A node that has confirmed a message must hand it over until the message is this old. */
const OWED_MS = 60_000;
/** A node tries this many addresses at a time. */
export const SEEDS_AT_ONCE = 8;
/** With discovery, a node is the first if no other instance is listed for this long. */
const EMPTY_LIST_MS = 5000;
/** It is also the first if all listed instances refuse connections for this long. */
export const REFUSALS_MS = 45_000;

export function isSeed({ listedMs }: Run): boolean {
  return listedMs < Infinity;
}

export function isRunningThroughout(run: Run, fromMs: number, toMs: number): boolean {
  return run.startMs <= fromMs && toMs < Math.min(run.closeMs, run.exitMs);
}

/** Whether another run was listed and running throughout a period. */
export function hasSteadySeed(
  { runs }: GossipHistory,
  run: Run,
  fromMs: number,
  toMs: number,
): boolean {
  return runs.some(
    (seed) => seed !== run && seed.listedMs <= fromMs && isRunningThroughout(seed, fromMs, toMs),
  );
}

function isSplit({ kind }: Fault): boolean {
  return kind === "partition" || kind === "no seed";
}

function recoveredMs(fault: Fault): number {
  return fault.toMs + (isSplit(fault) ? MERGE_MS : SPREAD_MS);
}

/** The faults that were active in a period, or from which the cluster was still recovering. */
export function faultsAround(
  { faults }: Pick<GossipHistory, "faults">,
  fromMs: number,
  toMs = fromMs,
): Fault[] {
  return faults.filter((fault) => fault.fromMs <= toMs && fromMs <= recoveredMs(fault));
}

/** Whether a fault lay on the path between two runs. */
function disturbs({ kind, side }: Fault, one: Run, other: Run): boolean {
  if (kind === "loss" || kind === "kill") return kind === "loss";
  if (kind === "partition" || kind === "no seed") return side.has(one) !== side.has(other);
  return [...side].some(({ name }) => name === one.name || name === other.name);
}

/** The faults that can still delay a call. A node that needs a peer does not wait for a merge. */
export function faultsDelaying(history: GossipHistory, fromMs: number, toMs: number): Fault[] {
  return faultsAround(history, fromMs, toMs).filter(
    (fault) => fault.kind === "no seed" || fromMs <= fault.toMs + SPREAD_MS,
  );
}

/** The seeds that were ready throughout a period, and from which no fault separated a run. */
export function seedsWithinReach(
  history: GossipHistory,
  run: Run,
  fromMs: number,
  toMs: number,
): Run[] {
  const faults = faultsDelaying(history, fromMs, toMs);
  const { discovery, staleEntries, formerAddresses } = history.plan;
  const others = history.runs.filter((seed) => seed !== run && seed.listedMs <= toMs);
  const isHidden = (seed: Run): boolean => faults.some((fault) => disturbs(fault, run, seed));
  // Silent addresses can fill the page, or the sample of the list, that the run tries first.
  const obstacles = others.filter(
    (seed) =>
      fromMs <= seed.exitMs + (discovery?.lagMs ?? Infinity) &&
      (isHidden(seed) || seed.silentMs <= toMs),
  );
  const stale = formerAddresses === "refusing" ? 0 : staleEntries;
  const addresses = new Set(obstacles.map(({ name }) => name)).size + stale;
  if (addresses >= Math.min(SEEDS_AT_ONCE, discovery?.pageSize ?? Infinity)) return [];
  return others.filter(
    (seed) =>
      Math.max(seed.listedMs, seed.readyMs) <= fromMs &&
      isRunningThroughout(seed, fromMs, toMs) &&
      !isHidden(seed),
  );
}

/** Whether no seed is left, and some survivors have no other way to meet. */
export function needsSeed(history: GossipHistory): boolean {
  const { survivors, faults, plan } = history;
  if (survivors.some(isSeed)) return false;
  const outage = faults.findLast(({ kind }) => kind === "no seed");
  if (outage === undefined || plan.api === "createNode") return true;
  return (
    survivors.some((run) => outage.side.has(run)) ||
    faultsAround(history, outage.fromMs, Infinity).some((fault) => fault !== outage)
  );
}

/** Whether the first peer of a run may have had another time than the rest of the cluster. */
export function mayHaveMetWrongClock(history: GossipHistory, run: Run): boolean {
  const faults = faultsAround(history, run.startMs, run.readyMs);
  const isCutOff = faults.some((fault) => isSplit(fault) || fault.kind === "pause");
  return isCutOff && history.clockSteps.some(({ atMs }) => atMs <= run.readyMs);
}

/** When every node has a write that one node had at `fromMs`. */
export function floodedMs(
  history: Pick<GossipHistory, "faults">,
  fromMs: number,
  floodMs = FLOOD_MS,
): number {
  const isCalm = faultsAround(history, fromMs, fromMs + floodMs).length === 0;
  return isCalm ? fromMs + floodMs : spreadMs(history, fromMs);
}

/** When the cluster has had time to spread a message that one node had at `fromMs`. */
export function spreadMs({ faults }: Pick<GossipHistory, "faults">, fromMs: number): number {
  return faults.reduce(
    (ms, fault) => (fault.fromMs <= ms ? Math.max(ms, recoveredMs(fault)) : ms),
    fromMs + SPREAD_MS,
  );
}

/** The nodes that joined or were listed before a run closed. */
function contemporaries(history: GossipHistory, run: Run): Run[] {
  if (wasListEmpty(history, run)) return [];
  return history.runs.filter(
    (other) =>
      other !== run &&
      (other.readyMs <= run.exitMs || other.listedMs <= run.closeMs) &&
      other.startMs < run.exitMs &&
      // A run that has never joined knows only its seeds.
      (run.readyMs < Infinity || isSeed(other)) &&
      other.exitMs >= run.startMs,
  );
}

/** The contemporaries of a run, unless a partition or a pause hid them throughout the run. */
function possiblePeers(history: GossipHistory, run: Run): Run[] {
  const splits = faultsAround(history, run.startMs).filter(
    (fault) => isSplit(fault) && run.closeMs <= recoveredMs(fault),
  );
  const pauses = history.faults.filter(
    ({ kind, fromMs, toMs }) => kind === "pause" && fromMs <= run.startMs && run.exitMs <= toMs,
  );
  return contemporaries(history, run).filter(
    (other) =>
      pauses.every(({ side }) => !side.has(other)) &&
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
  // A job that closes within a second of being ready may not have confirmed anything.
  const isAloneAt = (ms: number): boolean =>
    history.runs.every(
      (other) =>
        other === run || ms < other.readyMs + 1000 || Math.min(other.closeMs, other.exitMs) <= ms,
    ) || faultsAround(history, ms).some((fault) => isSplit(fault) || fault.kind === "pause");
  // The minute of waiting begins with the last message, whose confirmation can take some seconds.
  return Array.from({ length: 55 }, (_, second) => atMs - second * 1000).every(isAloneAt);
}

/** A message or a write whose copies a crash can destroy. */
export interface Copy {
  /** When its first copy was made. */
  readonly fromMs: number;
  /** Whether a full queue may have dropped it from the broadcast, so that only repair spreads it. */
  readonly mayNeedRepair?: boolean | undefined;
  readonly isRumor?: boolean | undefined;
  /** False if what the run has seen shows that the run had no copy. */
  mayBeAt(run: Run): boolean;
}

/** Whether the sender closed without a report, and nothing can have destroyed the copies at its peers. */
export function wasHandedOver(history: GossipHistory, sender: Run, copy: Copy): boolean {
  return (
    sender.exitMs < Infinity && !exitedBadly(sender) && havePeersSurvived(history, sender, copy)
  );
}

/** Whether the peers of a run that has exited had time to spread their copies. */
export function havePeersSurvived(history: GossipHistory, sender: Run, copy: Copy): boolean {
  const safeMs = spreadMs(history, sender.exitMs);
  const peers = possiblePeers(history, sender);
  // A node whose peers are all gone does not wait, even if one of them restarts a moment later.
  const { readyMs, closeMs, exitMs } = sender;
  const enteredMs = (run: Run): number => (isSeed(run) ? run.startMs : run.readyMs);
  const wasAlone =
    peers.every((run) => run.exitMs < closeMs || closeMs < enteredMs(run)) ||
    peers.some(
      ({ exitMs: ms }) =>
        closeMs <= ms &&
        ms <= exitMs &&
        peers.every((run) => run.exitMs <= ms || ms <= enteredMs(run)),
    );
  const all = contemporaries(history, sender);
  const wasLast = all.length > 0 && all.every((run) => run.exitMs < closeMs);
  const hadNoPeerLeft = wasLast || (peers.length > 0 && wasAlone);
  if (!sender.wasKilled && readyMs < closeMs && hadNoPeerLeft) return false;
  if (peers.length === 0 && mayBeFirst(history, sender)) return false;
  const lastMs = Math.max(...peers.map((peer) => peer.exitMs));
  const last = peers.find((peer) => peer.exitMs === lastMs);
  // Peers that exit before the copies have spread must hand them over in turn, as in a rollout.
  const haveAllExited = last !== undefined && lastMs < Infinity && lastMs <= safeMs;
  const mustPassOn = exitMs < lastMs && lastMs < copy.fromMs + OWED_MS;
  if (haveAllExited && !(mustPassOn && wasHandedOver(history, last, copy))) return false;
  return !history.runs.some(
    (run) => run !== sender && mayHaveDestroyed(history, run, sender, copy),
  );
}

/** Whether a run may have had the only copy when it crashed, or when its own hand-over failed. */
function mayHaveDestroyed(history: GossipHistory, run: Run, sender: Run, copy: Copy): boolean {
  if (!exitedBadly(run) || run.exitMs < copy.fromMs) return false;
  const endMs = Math.min(run.closeMs, run.exitMs);
  const earlier = { faults: history.faults.filter(({ fromMs }) => fromMs < endMs) };
  const safeMs = copy.mayNeedRepair
    ? spreadMs(earlier, sender.exitMs)
    : floodedMs(earlier, sender.exitMs, copy.isRumor ? RUMOR_MS : FLOOD_MS);
  return (
    endMs <= safeMs &&
    !wereSeparated(history, sender, run, copy.fromMs, run.exitMs) &&
    copy.mayBeAt(run)
  );
}

/** Whether the list named no other node, or discovery listed no running node for as long as a node waits. */
function mayBeFirst(history: GossipHistory, run: Run): boolean {
  const { discovery, seedCount } = history.plan;
  if (discovery === undefined) return seedCount === 1 && isSeed(run);
  const toMs = Math.min(run.readyMs, run.exitMs);
  const fromMs = toMs - EMPTY_LIST_MS;
  if (fromMs + 1 < run.startMs || hasSteadySeed(history, run, fromMs, toMs)) return false;
  const listsOther = history.runs.some(
    ({ name, listedMs, exitMs }) =>
      name !== run.name && listedMs <= fromMs && toMs < exitMs + discovery.lagMs,
  );
  return !listsOther || toMs + 1 >= run.startMs + REFUSALS_MS;
}

/** Whether the address of a run was listed by `toMs`, if only on behalf of an earlier run. */
function wasListed({ plan, runs }: GossipHistory, run: Run, toMs: number): boolean {
  const { lagMs = 0 } = plan.discovery ?? {};
  return runs.some(
    ({ name, listedMs, exitMs }) =>
      name === run.name && listedMs <= toMs && run.startMs <= exitMs + lagMs,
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

/** Whether a run may have belonged to a cluster of newcomers during a call, which cannot know the older maps. */
export function mayHaveJoinedNewcomers(history: GossipHistory, run: Run, call: SeenCall): boolean {
  const toMs = call.settledMs;
  // By then, the newcomers have merged with the older nodes.
  if (spreadMs(history, run.readyMs) <= call.calledMs) return false;
  const established = establishedSeeds(history);
  const founders = history.runs.filter(
    (other) =>
      other.startMs <= Math.min(toMs, floodedMs(history, run.readyMs)) &&
      run.startMs <= spreadMs(history, Math.min(other.readyMs, other.exitMs)) &&
      !wereSeparated(history, run, other, run.startMs, toMs) &&
      startedCutOff(history, other, established),
  );
  const listed = founders.filter((other) => other !== run && wasListed(history, other, toMs));
  // A run that can reach an established seed founds no cluster, but can join one that is ready.
  if (!founders.includes(run)) return listed.some(({ readyMs }) => readyMs <= toMs);
  if (listed.length > 0) return true;
  return (wasListed(history, run, toMs) && founders.length > 1) || mayBeFirst(history, run);
}

/** From when each seed has belonged to the older cluster: from its join, or else from the merge. */
function establishedSeeds(history: GossipHistory): Map<Run, number> {
  const established = new Map<Run, number>();
  for (const seed of history.runs.filter(isSeed)) {
    const isCutOff = startedCutOff(history, seed, established);
    established.set(seed, isCutOff ? floodedMs(history, seed.readyMs) : seed.readyMs);
  }
  return established;
}

/** Whether faults hid every established seed from a run while it started. */
function startedCutOff(history: GossipHistory, run: Run, established: Map<Run, number>): boolean {
  const toMs = Math.min(run.readyMs, run.exitMs);
  const faults = faultsAround(history, run.startMs, toMs).filter(
    (fault) => isSplit(fault) || fault.kind === "pause",
  );
  const isWithinReach = ([seed, sinceMs]: [Run, number]): boolean =>
    Math.max(seed.listedMs, sinceMs) <= run.startMs &&
    isRunningThroughout(seed, run.startMs, toMs) &&
    faults.every(({ kind, side }) => kind === "no seed" || side.has(seed) === side.has(run));
  return faults.length > 0 && ![...established].some(isWithinReach);
}

/** Whether a partition lay between two runs throughout a period. */
export function wereSeparated(
  { faults }: GossipHistory,
  one: Run,
  other: Run,
  fromMs: number,
  toMs: number,
): boolean {
  return faults.some(
    (fault) =>
      fault.kind === "partition" &&
      fault.fromMs <= fromMs &&
      toMs < fault.toMs &&
      fault.side.has(one) !== fault.side.has(other),
  );
}

function exitedBadly({ wasKilled, troubles, closeMs }: Run): boolean {
  return wasKilled || troubles.some(({ code, atMs }) => code === "ERR_TIMEOUT" && atMs >= closeMs);
}

/** Whether discovery listed no node throughout a run, so that the run could meet no peer. */
function wasListEmpty({ plan: { discovery }, runs }: GossipHistory, run: Run): boolean {
  if (discovery === undefined) return false;
  return runs.every(
    ({ listedMs, exitMs }) => run.exitMs < listedMs || exitMs + discovery.lagMs < run.startMs,
  );
}
