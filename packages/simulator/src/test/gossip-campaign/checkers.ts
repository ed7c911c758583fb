/**
 * The guarantees of gossip nodes and of topics in docs/guarantees.md, as functions of a history.
 * @module
 */
import { checkTransfer } from "../line-transfer.ts";
import { ALARM_CHECKERS } from "./alarm-checkers.ts";
import { mayReject, mayReport } from "./allowed-errors.ts";
import {
  faultsAround,
  hasLongSeparation,
  hasSteadySeed,
  isRunningThroughout,
  mayHaveMetWrongClock,
  REFUSALS_MS,
  wasHandedOver,
  wereSeparated,
} from "./faults.ts";
import type { Copy } from "./faults.ts";
import { nameOf } from "./history.ts";
import type { Checker, GossipHistory, Publication, Run } from "./history.ts";
import { LATENESS_CHECKERS } from "./lateness-checkers.ts";
import { exceededLimits, exceededLogLimits, isWithinLimits } from "./limits.ts";
import { STATE_CHECKERS } from "./state-checkers.ts";
import type { StateChecker } from "./state-checkers.ts";

/** A node knows the age of a message only approximately. */
const AGE_SLACK_MS = 1000;
const HISTORY_SLACK_MS = 15_000;
/** A node reports within 30 s that it cannot join. */
const JOIN_REPORT_MS = 31_000;
/** A node that another starting node answers has nothing to report while it searches the list. */
const SEARCH_MS = 120_000;

const CHECKERS = {
  *repeated({ runs }) {
    for (const run of runs) {
      yield run.receipts.length;
      const repeats = run.receipts.length - receivedBy(run).size;
      if (repeats > 0) yield `${nameOf(run)} received ${repeats} messages again`;
    }
  },

  *altered({ runs, publications }) {
    for (const run of runs) {
      yield run.receipts.length;
      for (const { id, origin, bytes } of run.receipts) {
        const sent = publications[id];
        if (sent?.publisher.name !== origin || sent.bytes !== bytes)
          yield `${nameOf(run)} received #${id} from ${origin} with other contents or another origin`;
      }
    }
  },

  *reordered({ runs, publications }) {
    for (const run of runs) {
      yield run.receipts.length;
      const latest = new Map<Run | undefined, number>();
      for (const { id } of run.receipts) {
        const publisher = publications[id]?.publisher;
        if (id < (latest.get(publisher) ?? 0)) yield `${nameOf(run)} received #${id} too late`;
        latest.set(publisher, id);
      }
    }
  },

  *lost(history) {
    const surviving = survivingMessages(history);
    for (const run of history.survivors) {
      yield countSinceStart(run, surviving);
      yield* unreported(history, run, surviving).values();
    }
  },

  *vanished(history) {
    const surviving = survivingMessages(history);
    const { maxMissing, maxHot } = exceededLimits(history);
    const handedOver = history.accepted.filter((message) =>
      wasHandedOver(history, message.publisher, {
        ...copyOf(message),
        mayNeedRepair: maxMissing || maxHot,
        isRumor: (history.plan.options.protocol ?? "plumtree") !== "plumtree",
      }),
    );
    const owed = new Set([...surviving, ...handedOver]);
    for (const run of history.survivors) {
      yield countSinceStart(run, handedOver);
      const lost = unreported(history, run, surviving);
      for (const [origin, text] of unreported(history, run, [...owed])) {
        if (!lost.has(origin)) yield text;
      }
    }
  },

  *falseAlarm(history) {
    const isWithin = isWithinLimits(history);
    const mayBeUncertain = exceededLogLimits(history).maxOrigins && hasLongSeparation(history);
    for (const run of history.runs) {
      yield isWithin ? 1 : run.reports.length;
      if (isWithin && run.reports.length > 0)
        yield `${nameOf(run)} reported a loss within the limits`;
      if (!mayBeUncertain && run.reports.some(({ uncertain }) => uncertain))
        yield `${nameOf(run)} reported a possible loss without a cause`;
      if (run.reports.length === 0) continue;
      // In these two cases the count can include history, as the manual says.
      const mayCountHistory =
        history.plan.api === "createNode" || mayHaveMetWrongClock(history, run);
      const sinceMs = mayCountHistory ? 0 : run.startMs - AGE_SLACK_MS;
      const missing = missingAt(run, history.accepted).filter(
        ({ call }) => call.settledMs >= sinceMs,
      );
      for (const origin of new Set(run.reports.map((report) => report.origin))) {
        const count = Math.max(...run.topics.map((topic) => reportedCount(run, topic, origin)));
        const { length } = missing.filter(({ publisher }) => publisher.name === origin);
        if (count > length)
          yield `${nameOf(run)} reported ${count} messages of ${origin}, but lacks ${length}`;
      }
    }
  },

  *history(history) {
    const owed = isWithinLimits(history) ? survivingMessages(history) : [];
    for (const run of history.survivors.filter(({ wantsHistory }) => wantsHistory)) {
      yield owed.length - countSinceStart(run, owed);
      const missing = missingAt(run, owed).filter(({ call }) => call.calledMs <= run.startMs);
      if (missing.length > 0) yield `${nameOf(run)} lacks the earlier ${listOf(missing)}`;
    }
    if (history.faults.some(({ kind }) => kind === "pause")) return;
    for (const run of history.runs.filter(({ wantsHistory }) => !wantsHistory)) {
      // An age omits the time in transit, and a message can wait in a connection until a partition ends.
      const partitions = faultsAround(history, run.startMs).filter(
        ({ kind }) => kind === "partition",
      );
      const sinceMs = Math.min(run.startMs, ...partitions.map(({ fromMs }) => fromMs));
      const old = run.receipts
        .flatMap(({ id }) => history.publications[id] ?? [])
        .filter(({ call }) => call.settledMs < sinceMs - HISTORY_SLACK_MS);
      if (old.length > 0) yield `${nameOf(run)} wants no history, but received ${listOf(old)}`;
    }
  },

  *silentWait(history) {
    for (const run of history.runs) {
      const { startMs, readyMs, closeMs, exitMs, troubles } = run;
      const mayMeetRefusals =
        history.plan.discovery !== undefined &&
        !hasSteadySeed(history, run, startMs, startMs + JOIN_REPORT_MS);
      const reportMs = startMs + JOIN_REPORT_MS;
      const isInGroup = history.runs.some(
        (other) =>
          other !== run &&
          other.listedMs <= reportMs &&
          other.readyMs > startMs &&
          isRunningThroughout(other, reportMs, reportMs) &&
          !wereSeparated(history, run, other, startMs, reportMs),
      );
      const dueMs = isInGroup
        ? startMs + SEARCH_MS
        : reportMs + (mayMeetRefusals ? REFUSALS_MS : 0);
      const faults = faultsAround(history, startMs, dueMs);
      if (Math.min(readyMs, closeMs, exitMs) <= dueMs) continue;
      if (faults.some(({ kind, side }) => kind === "pause" && side.has(run))) continue;
      yield 1;
      if (!troubles.some(({ code, atMs }) => code === "ERR_JOIN" && atMs <= dueMs))
        yield `${nameOf(run)} was not ready at ${Math.round(dueMs)}, and had not reported ERR_JOIN`;
    }
  },

  *errors(history) {
    yield* history.uncaught;
    for (const run of history.runs) {
      yield run.calls.length + run.troubles.length;
      for (const call of run.calls) {
        if (call.settledMs === Infinity && !run.wasKilled)
          yield `${call.method}() of ${nameOf(run)} never settled`;
        if (call.error !== undefined && !mayReject(history, run, call))
          yield `${call.method}() of ${nameOf(run)} failed with ${call.error.code}: ${call.error.message}`;
      }
      for (const trouble of run.troubles) {
        if (!mayReport(history, run, trouble))
          yield `${nameOf(run)} reported ${trouble.code}: ${trouble.message}`;
      }
      for (const { id } of run.receipts) {
        if (history.publications[id]?.call.error)
          yield `${nameOf(run)} received the rejected #${id}`;
      }
    }
  },

  *lineBytes({ transfers }) {
    yield transfers.length;
    for (const transfer of transfers) yield* checkTransfer(transfer);
  },
} satisfies Record<string, Checker>;

export type GossipChecker =
  | keyof typeof CHECKERS
  | StateChecker
  | keyof typeof LATENESS_CHECKERS
  | keyof typeof ALARM_CHECKERS;

const CHECKERS_OF = {
  createGossip: Object.entries<Checker>({
    ...CHECKERS,
    ...STATE_CHECKERS,
    ...LATENESS_CHECKERS,
    ...ALARM_CHECKERS,
  }).filter(([name]) => name !== "reordered"),
  createNode: Object.entries<Checker>(CHECKERS).filter(
    ([name]) => name !== "history" && name !== "silentWait",
  ),
};

/**
 * Returns the first violation that each checker finds.
 * @param examined gains the number of obligations that each checker has examined
 */
export function checkGossip(
  history: GossipHistory,
  examined: Map<string, number> = new Map(),
): Partial<Record<GossipChecker, string>> {
  const violations: Record<string, string> = {};
  for (const [name, check] of CHECKERS_OF[history.plan.api]) {
    let count = examined.get(name) ?? 0;
    for (const finding of check(history)) {
      if (typeof finding === "number") count += finding;
      else violations[name] ??= finding;
    }
    examined.set(name, count);
  }
  return violations;
}

/**
 * A run can hold a message from before its start, or the record of a lost one, without delivering it.
 * It also takes messages over during `close()`, when its subscriptions have ended.
 */
function copyOf({ id, call }: Publication): Copy {
  return {
    fromMs: call.calledMs,
    mayBeAt: (run) =>
      call.calledMs <= run.readyMs ||
      run.closeMs < run.exitMs ||
      run.reports.length > 0 ||
      receivedBy(run).has(id),
  };
}

function countSinceStart({ startMs }: Run, messages: Publication[]): number {
  return messages.filter(({ call }) => call.calledMs > startMs).length;
}

/** For each origin, describes the messages that a run has neither received nor reported. */
function unreported(history: GossipHistory, run: Run, owed: Publication[]): Map<string, string> {
  const isGossip = history.plan.api === "createGossip";
  const violations = new Map<string, string>();
  for (const topic of run.topics) {
    const possibleLosses = run.reports.filter((each) => each.topic === topic && each.uncertain);
    const sinceMs = possibleLosses.at(-1)?.atMs ?? (isGossip ? run.startMs : run.readyMs);
    const missing = missingAt(run, owed).filter(({ call }) => call.calledMs > sinceMs);
    for (const origin of new Set(missing.map(({ publisher }) => publisher.name))) {
      const own = missing.filter(({ publisher }) => publisher.name === origin);
      const count = reportedCount(run, topic, origin);
      if (count >= (isGossip ? minCount(history, run, own) : own.length)) continue;
      violations.set(
        origin,
        `${nameOf(run)} lacks ${listOf(own)} of ${origin}, and reported ${count}`,
      );
    }
  }
  return violations;
}

/** In a gap that spans its start, a run cannot tell how many messages preceded the start. */
function minCount({ accepted }: GossipHistory, run: Run, missing: Publication[]): number {
  const received = receivedBy(run);
  let count = 0;
  for (const publisher of new Set(missing.map((message) => message.publisher))) {
    const published = accepted.filter((message) => message.publisher === publisher);
    const last = published.findLast(({ call }) => call.calledMs <= run.startMs);
    const gapEnd =
      last === undefined || received.has(last.id)
        ? -1
        : (published.find(({ id }) => id > last.id && received.has(id))?.id ?? Infinity);
    const own = missing.filter((message) => message.publisher === publisher);
    const countable = own.filter(({ id }) => id > gapEnd);
    count += Math.min(own.length, countable.length + 1);
  }
  return count;
}

function survivingMessages({ survivors, accepted }: GossipHistory): Publication[] {
  const ids = new Set(survivors.flatMap(({ receipts }) => receipts.map(({ id }) => id)));
  return accepted.filter(({ id }) => ids.has(id));
}

function receivedBy({ receipts }: Run): Set<number> {
  return new Set(receipts.map(({ id }) => id));
}

function missingAt(run: Run, messages: Publication[]): Publication[] {
  const received = receivedBy(run);
  return messages.filter(({ id }) => !received.has(id));
}

function reportedCount({ reports }: Run, topic: string, origin: string): number {
  return reports
    .filter((report) => report.topic === topic && report.origin === origin && !report.uncertain)
    .reduce((sum, { count }) => sum + count, 0);
}

function listOf(messages: Publication[]): string {
  const ids = messages.slice(0, 5).map(({ id }) => `#${id}`);
  return `${ids.join(" ")}${messages.length > 5 ? ` … (${messages.length} messages)` : ""}`;
}
