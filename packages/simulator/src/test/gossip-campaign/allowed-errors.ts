/**
 * The errors that each fault allows. Every other error is a false alarm.
 * @module
 */
import { mayReportClock } from "../clock-errors.ts";
import {
  faultsAround,
  faultsDelaying,
  floodedMs,
  hasSteadySeed,
  isRunningThroughout,
  mayHaveBeenAlone,
  SEEDS_AT_ONCE,
  seedsWithinReach,
  SPREAD_MS,
} from "./faults.ts";
import type { Fault, GossipHistory, Run, SeenCall, SeenError } from "./history.ts";
import { isWithinLimits } from "./limits.ts";

/** The longest wait that ends with a report: that of `publish()`. */
const WAIT_MS = 60_000;

const CUT_OFF = ["ERR_JOIN", "ERR_TIMEOUT", "ERR_SEPARATED"];
const ALLOWED_CODES = {
  partition: CUT_OFF,
  "no seed": CUT_OFF,
  pause: CUT_OFF,
  loss: CUT_OFF,
  "slow link": CUT_OFF,
  kill: ["ERR_SEPARATED"],
  "incomplete source": ["ERR_SEPARATED"],
  "no other seed": ["ERR_JOIN"],
  "long search": ["ERR_JOIN", "ERR_TIMEOUT"],
  "unexplained silence": ["ERR_TIMEOUT"],
  "silent seed": ["ERR_TIMEOUT"],
  "clock step": ["ERR_CLOCK"],
  "exceeded limit": ["ERR_MISSED"],
} satisfies Record<Fault["kind"], string[]> & Record<string, string[]>;

type Cause = keyof typeof ALLOWED_CODES;

export function mayReport(history: GossipHistory, run: Run, trouble: SeenError): boolean {
  const { code = "", atMs } = trouble;
  if (code === "ERR_SEPARATED" && !mayLackMap(history, run, atMs)) return false;
  return [...causesOf(history, run, trouble)].some((cause) => ALLOWED_CODES[cause].includes(code));
}

export function mayReject(history: GossipHistory, run: Run, call: SeenCall): boolean {
  const { method, error, calledMs, settledMs } = call;
  if (error?.code === "ERR_QUEUE_FULL")
    return method === "publish" && mayHaveBeenAlone(history, run, settledMs);
  if (error?.code === "ERR_TIMEOUT") {
    const copies = history.writes.find((write) => write.copies?.call === call)?.copies;
    if (copies === undefined) return false;
    return (
      companions(history, run, calledMs, settledMs).length < copies.count ||
      isSearching(history, run, calledMs) ||
      faultsAround(history, calledMs, settledMs).length > 0
    );
  }
  // close() ends the calls that are still waiting.
  return error?.code === "ERR_STATE" && method !== "close" && settledMs >= run.closeMs;
}

/** What has affected a run while it waited for the thing that it reports. */
function* causesOf(history: GossipHistory, run: Run, { code, atMs }: SeenError): Iterable<Cause> {
  const isOfClose = code === "ERR_TIMEOUT" && atMs >= run.closeMs;
  const waitMs = code === "ERR_JOIN" ? SPREAD_MS : WAIT_MS;
  const fromMs = isOfClose ? run.closeMs : Math.max(run.startMs, atMs - waitMs);
  const isAlone = companions(history, run, fromMs, atMs).length === 0;
  // A fault elsewhere is no excuse for a run that could reach a seed all the time.
  const isExposed =
    history.plan.api === "createNode" ||
    seedsWithinReach(history, run, fromMs, atMs).length === 0 ||
    (code === "ERR_SEPARATED" && hasUnspreadWrite(history, fromMs, atMs));
  for (const { kind, side } of isExposed ? faultsDelaying(history, fromMs, atMs) : []) {
    if (kind !== "no seed" || !isOfClose || side.has(run)) yield kind;
  }
  if (hasIncompleteSource(history, run, atMs)) yield "incomplete source";
  if (!hasSteadySeed(history, run, fromMs, atMs)) yield "no other seed";
  if (isSearching(history, run, fromMs)) yield "long search";
  if (isAlone && hasUnexplainedSilence(history, run, atMs)) yield "unexplained silence";
  if (isOfClose && isAlone && hasSilentSeed(history, run, atMs)) yield "silent seed";
  if (mayReportClock(history.clockSteps, atMs)) yield "clock step";
  if (!isWithinLimits(history)) yield "exceeded limit";
}

/** Whether a run can have copied a replica whose earlier report is judged on its own. */
function hasIncompleteSource({ runs }: GossipHistory, run: Run, atMs: number): boolean {
  return runs.some(
    (other) =>
      other.exitMs >= run.startMs &&
      other !== run &&
      other.troubles.some((one) => one.code === "ERR_SEPARATED" && one.atMs < atMs),
  );
}

/** Whether another run has written to a map that this run may not have loaded yet. */
function mayLackMap({ writes, maps }: GossipHistory, run: Run, atMs: number): boolean {
  const isLoaded = (name: string): boolean =>
    maps.some((map) => map.run === run && map.name === name && map.ready.settledMs < atMs);
  return writes.some(
    ({ writer, call, map }) => writer !== run && call.calledMs <= atMs && !isLoaded(map),
  );
}

/** Whether a map may have existed only at some nodes, because its first write had not spread. */
function hasUnspreadWrite(history: GossipHistory, fromMs: number, toMs: number): boolean {
  const writes = history.writes.filter(({ call }) => call.calledMs <= toMs);
  const spread = writes.filter(
    ({ writer, call }) => floodedMs(history, Math.max(call.calledMs, writer.readyMs)) <= fromMs,
  );
  return writes.some(({ map }) => !spread.some((write) => write.map === map));
}

/** The other runs that were ready throughout a period. */
function companions({ runs }: GossipHistory, run: Run, fromMs: number, toMs: number): Run[] {
  return runs.filter(
    (other) => other !== run && other.readyMs <= fromMs && isRunningThroughout(other, fromMs, toMs),
  );
}

/** Whether a run was still joining, with a list in which silent addresses can hide the running nodes. */
function isSearching({ plan, runs }: GossipHistory, run: Run, atMs: number): boolean {
  if (plan.formerAddresses === "refusing" || run.readyMs <= atMs) return false;
  const { lagMs = Infinity, pageSize = Infinity } = plan.discovery ?? {};
  const silent = runs.filter(
    ({ listedMs, silentMs, exitMs }) =>
      listedMs < Infinity && silentMs <= atMs && run.startMs <= exitMs + lagMs,
  );
  return plan.staleEntries + silent.length >= Math.min(SEEDS_AT_ONCE, pageSize);
}

/** Whether a listed node has closed before the run, and a new run may be at its silent address. */
function hasSilentSeed({ runs, plan }: GossipHistory, run: Run, atMs: number): boolean {
  return runs.some(({ silentMs, closeMs, exitMs, listedMs }) => {
    const isListed =
      listedMs < Infinity && run.closeMs <= exitMs + (plan.discovery?.lagMs ?? Infinity);
    return isListed && closeMs < run.closeMs && silentMs <= atMs;
  });
}

/** Whether an address is silent, and the run cannot have seen its node close gracefully. */
function hasUnexplainedSilence(history: GossipHistory, run: Run, atMs: number): boolean {
  const { staleEntries, formerAddresses, discovery } = history.plan;
  if (staleEntries > 0 && formerAddresses !== "refusing") return true;
  return history.runs.some(({ silentMs, wasKilled, closeMs, exitMs, listedMs }) => {
    if (silentMs > atMs) return false;
    if (wasKilled || faultsAround(history, closeMs, exitMs).length > 0) return true;
    const isListed = listedMs < Infinity && run.startMs <= exitMs + (discovery?.lagMs ?? Infinity);
    return isListed && closeMs <= run.readyMs;
  });
}
