/**
 * What holds for the calls and the reports of every feature: each call ends, and each failure and
 * each report has a cause that the manual states.
 * @module
 */
import { skewMs } from "../conditions/clocks.ts";
import type { Conditions } from "../conditions/conditions.ts";
import { ruleOf } from "../plan/plan.ts";
import { describeCall, ms } from "../run/history.ts";
import type { Call, Fault, History, Instance, SeenError } from "../run/history.ts";
import type { MakeWorkload } from "../run/workload.ts";

/** Timers fire a little late, and a clock may drift by 8%. */
const LATE_SHARE = 1.1;
/** A node waits 30 s for a silent address. A gossip node waits 45 s for addresses that refuse. */
const START_MS = 50_000;
/** The longest wait that ends with a report. */
const REPORT_MS = 65_000;
/** The manual: `close()` reports data that is still moving, and continues for up to a minute. */
const TRANSFER_MS = 60_000;
/** A smaller difference between two clocks is never reported. */
const TOLERATED_MS = 5000;

type Cause = (given: Conditions, by: Instance, atMs: number) => boolean;

const after =
  (...kinds: string[]): Cause =>
  (given, { reports }, atMs) => {
    // A further episode is reported when the minute after the previous report is over.
    const previous = reports.find((it) => atMs - REPORT_MS <= it.atMs) as SeenError;
    return given.faultsAround(previous.atMs, atMs).some(({ kind }) => kinds.includes(kind));
  };
const STALLS = ["pause", "stall", "slow"];

/** Whether an instance may have looked for others in vain. */
const isLonely: Cause = (given, _, atMs) =>
  !given.isCalm(atMs - REPORT_MS, atMs) || given.hasSilentEntry(atMs - REPORT_MS, atMs);

const isOfNetwork: Cause = (given, _, atMs) => !given.isConnected(atMs - REPORT_MS, atMs);

const mayHaveHalted: Cause = ({ history }, _, atMs) =>
  history.rings.some((ring) => ring.mayHalt(Math.max(0, atMs - REPORT_MS), atMs));

/** Whether a node may be unable to tell what other instances have had. */
const mayHaveLost: Cause = (given, _, atMs) =>
  !given.isCalm(0, atMs) || given.hasSilentEntry(atMs - REPORT_MS, atMs);

/**
 * The manual: a gossip node that finds only refusing addresses does not become ready. Unlisted nodes
 * may be running behind a partition, so its `close()` must report the data that no peer has.
 */
const hasNeverJoined: Cause = (given, by, atMs) => {
  const { service, instances } = given.history;
  const isRefused = given.lacksSeed(by.startMs, atMs) || given.findsOnlyExited(by, atMs);
  const isOnly = instances.every((it) => it === by || !it.runs(by.closeMs, atMs));
  return service.kind === "gossip" && atMs < by.readyMs && isRefused && isOnly;
};

/** Among processes of the previous release, one that closes while all are starting counts as lost. */
const hasOldPeerClosedEarly: Cause = ({ history }, by, atMs) =>
  by.release === "previous" &&
  history.instances.some(
    ({ release, readyMs, closeMs }) =>
      release === "previous" &&
      by.startMs <= closeMs &&
      closeMs < Math.min(readyMs, by.readyMs, atMs),
  );

/** What each code of a `trouble` event needs. Workloads judge the codes that belong to one feature. */
const CAUSES: Readonly<Record<string, Cause>> = {
  ERR_ARBITER: after("store", "offline", ...STALLS),
  ERR_CLOCK: ({ history }, _, atMs) => skewMs(history, atMs) > TOLERATED_MS,
  ERR_DATABASE: after("store", "offline", ...STALLS),
  ERR_DISCOVERY: after("discovery", "store", "offline", ...STALLS),
  ERR_HALTED: mayHaveHalted,
  ERR_JOIN: (given, by, atMs) =>
    isLonely(given, by, atMs) ||
    given.lacksSeed(atMs - REPORT_MS, atMs) ||
    given.findsOnlyExited(by, atMs),
  ERR_LINK_BROKEN: isOfNetwork,
  // A fixed quorum is too low once the operator runs twice as many instances.
  ERR_OPTION: ({ history: { service, instances } }, _, atMs) =>
    service.policy === "quorum" &&
    instances.filter((it) => it.runs(atMs)).length >= 2 * service.quorum,
  ERR_PATH_STALLED: isOfNetwork,
  ERR_MEMORY_LOST: (given, _, atMs) =>
    ruleOf(given.history.service) !== "database" &&
    (!given.isCalm(0, atMs) || given.history.rings.some((it) => it.mayReportLoss(atMs))),
  ERR_SEPARATED: (given, by, atMs) =>
    mayHaveLost(given, by, atMs) ||
    hasOldPeerClosedEarly(given, by, atMs) ||
    given.lacksSeed(atMs - REPORT_MS, atMs) ||
    given.findsOnlyExited(by, atMs),
  ERR_SNAPSHOT: after("disk"),
  ERR_TICK_SKIPPED: (given, by, atMs) =>
    mayHaveLost(given, by, atMs) || mayHaveHalted(given, by, atMs),
  ERR_TIMEOUT: (given, by, atMs) =>
    isLonely(given, by, atMs) ||
    hasNeverJoined(given, by, atMs) ||
    // In the previous release, `leave()` gives up on a working ring after a second.
    (by.release === "previous" &&
      by.reports.some(
        (it) => it.atMs === atMs && /^leave\(\).* the leave from ring/u.test(it.message),
      )) ||
    // In the previous release, the only gossip node waits for a peer.
    (by.release === "previous" &&
      given.history.service.kind === "gossip" &&
      given.history.instances.every((it) => it === by || !it.runs(atMs))),
};

export const calls: MakeWorkload = (history, given) => ({
  open: () => ({}),
  checkers: {
    *"no internal error"() {
      for (const text of history.uncaught) yield { text, atMs: history.endMs };
      const errors = [
        ...history.instances.flatMap((by) => by.reports.map((error) => ({ by, error }))),
        ...history.calls.flatMap(({ by, error }) => (error ? { by, error } : [])),
      ];
      yield errors.length;
      for (const { by, error } of errors.filter((it) => isInternal(it.error))) {
        yield { text: `${by}: ${error.code}: ${error.message}`, atMs: error.atMs, by };
      }
    },

    *"calls settle"() {
      for (const call of history.calls) {
        const { by, calledMs, settledMs } = call;
        const atMs = Math.min(settledMs, by.exitMs, history.endMs);
        yield 1;
        if (!isOverdue(given(), call, atMs)) continue;
        const text = `${describeCall(call)} was still waiting at ${ms(atMs)}`;
        yield { text, atMs, sinceMs: calledMs, by, call };
      }
    },

    *"calls succeed"() {
      const untilMs = faultAfterRollbackMs(history);
      for (const call of history.calls) {
        const { by, calledMs, settledMs, error, mayLack } = call;
        if (calledMs >= untilMs) continue;
        const isOfClose = call.what.startsWith("node.close");
        if (settledMs >= by.endMs && !isOfClose) continue;
        if (!given().isCalm(calledMs, settledMs)) continue;
        yield 1;
        if (error === undefined || mayLack?.(calledMs, settledMs)) continue;
        if (error.code === "ERR_SEPARATED" && hasOldPeerClosedEarly(given(), by, settledMs))
          continue;
        const text = `${describeCall(call)} failed with ${error.code}: ${error.message}`;
        yield { text, atMs: settledMs, sinceMs: calledMs, by, call };
      }
    },

    *"reports have causes"() {
      for (const by of history.instances) {
        yield 1;
        for (const { code = "", message, atMs } of by.reports) {
          if (CAUSES[code]?.(given(), by, atMs)) continue;
          yield { text: `${by} reported ${code} at ${ms(atMs)}: ${message}`, atMs, by };
        }
      }
    },

    *"halts are reported"() {
      yield history.interventions.filter(({ what }) => what === "forceLeave").length;
      for (const by of history.silentHalts) {
        yield { text: `${by} has halted without a report`, atMs: history.endMs, by };
      }
    },
  },
});

/**
 * The start of the first fault that only the previous release meets, after a complete rollback.
 * Crashes do not count, because a restart reads what this release has stored.
 */
function faultAfterRollbackMs({ instances, faults }: History): number {
  const exits = instances.filter((it) => it.release === "current").map((it) => it.exitMs);
  const rolledBackMs = exits.length === 0 ? Infinity : Math.max(...exits);
  const isLater = ({ kind, fromMs }: Fault): boolean => kind !== "crash" && fromMs > rolledBackMs;
  return faults.find(isLater)?.fromMs ?? Infinity;
}

function isInternal({ code, message }: SeenError): boolean {
  return code === undefined || code === "ERR_INTERNAL" || message.includes("BUG:");
}

function hasAnnouncedTransfer({ reports }: Instance, byMs: number): boolean {
  return reports.some(({ atMs, message }) => atMs <= byMs && message.includes("is still waiting"));
}

function isOverdue(given: Conditions, call: Call, atMs: number): boolean {
  const { by, calledMs, timeoutMs, mayLack } = call;
  if (timeoutMs !== undefined) {
    const dueMs = calledMs + LATE_SHARE * timeoutMs;
    const isExtended = call.what === "node.close()" && hasAnnouncedTransfer(by, dueMs);
    const lastMs = dueMs + (isExtended ? LATE_SHARE * TRANSFER_MS : 0);
    return atMs > lastMs && !given.isStalled(by, calledMs, atMs);
  }
  // A call without a timeout ends once the service has been calm for as long as a node can take.
  const waitMs = calledMs < by.readyMs ? START_MS : START_MS / 2;
  const dueMs = given.calmFrom(calledMs, waitMs);
  if (atMs <= dueMs || mayLack?.(atMs - waitMs, atMs)) return false;
  // A lone gossip node waits while a listed address is silent, or a seed refuses connections.
  const fromMs = atMs - waitMs;
  const isListed = (it: Instance) =>
    it !== by && given.listedMs(it) <= fromMs && it.serves(fromMs, atMs);
  const mayBeLone =
    !given.history.instances.some(isListed) &&
    (given.hasSilentEntry(fromMs, atMs) || given.lacksSeed(fromMs, atMs));
  return !(given.history.service.kind === "gossip" && calledMs < by.readyMs && mayBeLone);
}
