/**
 * The guarantees of maps in docs/guarantees.md, as functions of a lifecycle history.
 * @module
 */
import { firstIllegalCall, secondTake } from "../agreement/linearizability.ts";
import type { Call } from "../agreement/linearizability.ts";
import {
  boundsUntil,
  errorAt,
  EXPIRY_MS,
  mayReportClock,
  mustReportClock,
} from "../clock-errors.ts";
import { checkTransfer } from "../line-transfer.ts";
import { destroyedWrites, destructionsAmong, mayBeDestroyed } from "./destructions.ts";
import type { LifecycleHistory, MapContents, PublicCall, SeenError, SeenWrite } from "./history.ts";
import { describeSeenError } from "./instance.ts";
import { LIVES_MS } from "./plan.ts";

/** The documented timeouts. */
const LIMITS_MS: Record<string, number> = {
  close: 8000,
  add: 10_000,
  update: 10_000,
  take: 10_000,
  latest: 10_000,
  "set with a copy": 10_000,
};
const TIMER_SLACK_MS = 100;
/** The documented errors of valid calls while other instances come and go. */
const CALL_ERRORS = new Set(["ERR_TIMEOUT", "ERR_UNANSWERED", "ERR_NO_OWNER", "ERR_JOIN"]);

/** Each checker yields its violations. */
const CHECKERS = {
  *"no internal error"({ troubles, calls }) {
    for (const error of [...troubles, ...calls.flatMap((call) => call.error ?? [])]) {
      if (isInternal(error)) yield describeSeenError(error);
    }
  },

  *"calls settle"({ calls }) {
    for (const call of calls) {
      const ms = (call.settledMs ?? 0) - call.calledMs;
      if (call.outcome === "pending") yield `${nameOf(call)} never settled`;
      if (ms > (LIMITS_MS[call.method] ?? Infinity) + TIMER_SLACK_MS)
        yield `${nameOf(call)} took ${ms} ms`;
    }
  },

  *"failures have causes"({ calls, plan, steadyMs }) {
    for (const call of calls) {
      const { error, method, wasOpen, calledMs } = call;
      if (error === undefined || (!wasOpen && !method.endsWith("close"))) continue;
      const needsOthers = plan.level !== "database" || method === "join";
      if (needsOthers && calledMs < steadyMs && CALL_ERRORS.has(error.code ?? "")) continue;
      yield `${nameOf(call)} failed with ${describeSeenError(error)}`;
    }
  },

  *"complete copy"(history) {
    const { readyCopies, writes, plan } = history;
    for (const { call, contents, available, kept } of readyCopies) {
      for (const write of lastWrites(writes)) {
        if (mayHaveExpired(history, write, call.settledMs ?? Infinity)) continue;
        if (mayBeDestroyed(history, write)) continue;
        const isDue =
          plan.level === "database"
            ? (write.call.settledMs as number) < call.calledMs
            : write.value !== undefined && [...available, ...kept].includes(write.key);
        if (isDue && contents.get(write.key) !== write.value)
          yield `${nameOf(call)} resolved without ${nameOf(write.call)}`;
      }
    }
  },

  *"replicas converge"({ finalCopies: [first, ...others] }) {
    for (const { instance, contents } of others) {
      const keys = differences(contents, first?.contents as MapContents);
      if (keys !== "") yield `${first?.instance} and ${instance} differ in ${keys}`;
    }
  },

  *"watchers agree"({ finalCopies }) {
    for (const { instance, contents, watched } of finalCopies) {
      const keys = differences(contents, watched);
      if (keys !== "") yield `the map and the watcher of ${instance} differ in ${keys}`;
    }
  },

  *"kept writes"(history) {
    const { finalCopies, writes, plan, readMs } = history;
    for (const write of lastWrites(writes)) {
      const { key, value, call, isOrphaned } = write;
      if (mayHaveExpired(history, write, readMs) || mayBeDestroyed(history, write)) continue;
      if (isOrphaned && plan.level !== "database") continue;
      const copy = finalCopies.find(({ contents }) => contents.get(key) !== value);
      if (copy !== undefined) yield `${copy.instance} lacks ${nameOf(call)}, of the key ${key}`;
    }
  },

  *"destroyed writes stay deleted"(history) {
    const { destructions, finalCopies, readyCopies, plan } = history;
    // Otherwise the only disks with the deletions can be on machines that are down.
    const isAlwaysKnown = plan.level === "database" || plan.isCareful || !plan.diskMs;
    for (const destruction of destructions) {
      const later = readyCopies.filter(
        ({ call }) => isAlwaysKnown && call.calledMs >= (destruction.call.settledMs ?? Infinity),
      );
      const copies = [
        ...later.map(({ call, contents }) => ({ instance: nameOf(call), contents })),
        ...finalCopies,
      ];
      for (const { key, call } of destroyedWrites(history, destruction)) {
        const copy = copies.find(({ contents }) => contents.has(key));
        if (copy !== undefined)
          yield `${copy.instance} has ${nameOf(call)}, of the key ${key}, after ${nameOf(destruction.call)}`;
      }
    }
  },

  /** All clocks are right in the end, so only the writer's time can have prolonged a life. */
  *"keys expire"({ finalCopies, writes, clockSteps, plan, readMs }) {
    for (const { key, lifeMs, call } of writes) {
      const atMs = call.settledMs ?? readMs;
      const lateMs = plan.level === "database" ? 0 : boundsUntil(clockSteps, atMs).aheadMs;
      if (atMs + lifeMs + lateMs + EXPIRY_MS >= readMs) continue;
      const copy = finalCopies.find(({ contents }) => contents.has(key));
      if (copy !== undefined) yield `${copy.instance} still has ${nameOf(call)}, of the key ${key}`;
    }
  },

  *"wrong clocks are reported"({ clockSteps, clockReportsMs: [firstMs], clocksDueMs, plan }) {
    if (firstMs !== undefined && !mayReportClock(clockSteps, firstMs))
      yield `ERR_CLOCK at ${firstMs.toFixed(0)} ms is a false alarm`;
    const errors = plan.machines.map((machine) => errorAt(clockSteps, machine, clocksDueMs));
    const isDue = plan.level !== "database" && mustReportClock(errors, LIVES_MS["set for seconds"]);
    if (isDue && (firstMs ?? Infinity) > clocksDueMs)
      yield `no instance has reported the clock errors ${errors.join(", ")}`;
  },

  *"linearizable updates"(history) {
    const { level, isCareful } = history.plan;
    if (level !== "database" && !(isCareful && (level === "quorum" || !history.hasCrash))) return;
    const updates = updatesOf(history);
    const { deletions, unordered } = destructionsAmong(history, updates);
    const illegal = firstIllegalCall([...updates, ...deletions], unordered);
    if (illegal !== undefined) yield `no order explains ${JSON.stringify(illegal)}`;
  },

  *"one taker"(history) {
    const second = secondTake(updatesOf(history));
    if (second !== undefined) yield `a value was taken again by ${JSON.stringify(second)}`;
  },

  *"bytes on a line"({ transfers }) {
    for (const transfer of transfers) yield* checkTransfer(transfer);
  },
} satisfies Record<string, (history: LifecycleHistory) => Iterable<string>>;

/** The first violation of each guarantee, by the name of its checker. */
export function checkLifecycle(history: LifecycleHistory): Record<string, string> {
  const violations: Record<string, string> = {};
  for (const [name, check] of Object.entries(CHECKERS)) {
    const [first] = check(history);
    if (first !== undefined) violations[name] = first;
  }
  return violations;
}

/** Among four machines that come and go, any clock can set the time. Durable maps use the database's clock. */
function mayHaveExpired(
  { clockSteps, plan }: LifecycleHistory,
  { call, lifeMs }: SeenWrite,
  atMs: number,
): boolean {
  const { behindMs, aheadMs } = boundsUntil(plan.level === "database" ? [] : clockSteps, atMs);
  return call.calledMs + lifeMs - behindMs - aheadMs <= atMs + 1;
}

function isInternal({ code, message }: SeenError): boolean {
  return code === undefined || code === "ERR_INTERNAL" || message.includes("BUG:");
}

/** The acknowledged writes that no deletion can have replaced. */
function lastWrites(writes: readonly SeenWrite[]): SeenWrite[] {
  const deleted = new Set(writes.filter(({ value }) => value === undefined).map(({ key }) => key));
  return writes.filter(
    ({ key, value, call }) =>
      call.outcome === "resolved" && (value === undefined || !deleted.has(key)),
  );
}

function updatesOf({ updates }: LifecycleHistory): Call[] {
  return updates.flatMap(
    ({ call: { instance, calledMs, settledMs, outcome, error }, ...update }) => {
      const returnedMs = outcome === "resolved" ? (settledMs as number) : null;
      return error?.mayHaveRun === false
        ? []
        : { ...update, process: instance, calledMs, returnedMs };
    },
  );
}

function differences(a: MapContents, b: MapContents): string {
  return [...new Set([...a.keys(), ...b.keys()])]
    .filter((key) => a.get(key) !== b.get(key))
    .join(", ");
}

function nameOf({ method, instance, calledMs }: PublicCall): string {
  return `${method}() on ${instance} at ${calledMs.toFixed(0)} ms`;
}
