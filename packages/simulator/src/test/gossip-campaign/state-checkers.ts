/**
 * The guarantees of the maps and aggregates of gossip nodes, as functions of a history.
 * @module
 */
import { errorAt, EXPIRY_MS, mustReportClock } from "../clock-errors.ts";
import {
  faultsAround,
  floodedMs,
  havePeersSurvived,
  mayHaveJoinedNewcomers,
  mayHaveLostAllCopies,
  seedsWithinReach,
  wasHandedOver,
  wereSeparated,
} from "./faults.ts";
import type { Copy } from "./faults.ts";
import { nameOf } from "./history.ts";
import type { Checker, Contents, GossipHistory, Run, SeenMap, Write } from "./history.ts";
import { MapTime } from "./map-time.ts";

/** Timestamps are whole milliseconds. */
const TIE_MS = 2;
/** A wrong clock is reported within this time after the write of a short-lived key. */
const REPORT_MS = 40_000;
const TOLERANCE = { count: 0.05, mean: 0.01, max: 0 } as const;

export type StateChecker =
  | "diverged"
  | "invented"
  | "stale"
  | "expired"
  | "silentClock"
  | "watched"
  | "writeVanished"
  | "copies"
  | "readyEarly"
  | "aggregate";

export const STATE_CHECKERS: Record<StateChecker, Checker> = {
  *diverged(history) {
    const maps = survivingMaps(history);
    for (const map of maps) {
      const first = maps.find(({ name }) => name === map.name) as SeenMap;
      if (map !== first) yield map.atEnd?.size ?? 0;
      for (const key of differingKeys(map.atEnd, first.atEnd)) {
        const ids = [map, first].flatMap(({ atEnd }) => atEnd?.get(key) ?? []);
        if (ids.length === 1 && ids.every((id) => isExpiring(history, id))) continue;
        yield `${describe(map, key)}, but ${describe(first, key)}`;
      }
    }
  },

  *invented({ maps, writes }) {
    for (const { run, name, changes, atReady = [], atEnd = [] } of maps) {
      for (const [key, id] of [...changes, ...atReady, ...atEnd]) {
        if (id === undefined) continue;
        yield 1;
        const write = writes[id];
        if (write?.map !== name || write.key !== key || write.lifeMs === 0 || write.call.error)
          yield `${nameOf(run)} saw #${id} in ${name}/${key}, which no node has set`;
      }
    }
  },

  *stale(history) {
    const time = new MapTime(history);
    const owed = survivingWrites(history);
    for (const map of survivingMaps(history)) yield* lacking(history, time, map, "atEnd", owed);
  },

  *expired(history) {
    const { writes, readMs } = history;
    const time = new MapTime(history);
    for (const map of survivingMaps(history)) {
      const behindMs = time.isRightInTheEnd() ? 0 : time.ofReader(map.run, readMs).behindMs;
      for (const write of writes.filter((each) => each.map === map.name && each.lifeMs > 0)) {
        if (endOf(write) + time.ofWrite(write).aheadMs + behindMs + EXPIRY_MS >= readMs) continue;
        yield 1;
        if (map.atEnd?.get(write.key) === write.id)
          yield `${describe(map, write.key)}, which has expired`;
      }
    }
  },

  *silentClock(history) {
    const { writes, runs, clockSteps } = history;
    const time = new MapTime(history);
    for (const { id, writer, call, lifeMs } of clockSteps.length > 0 ? writes : []) {
      const [fromMs, toMs] = [call.calledMs, call.calledMs + REPORT_MS];
      if (lifeMs === 0 || lifeMs === Infinity || call.error || toMs > history.readMs) continue;
      if (faultsAround(history, fromMs, toMs).length > 0) continue;
      if (clockSteps.some(({ atMs }) => fromMs < atMs && atMs <= toMs)) continue;
      const steady = runs.filter((run) => time.isSettled(run, fromMs) && time.isSettled(run, toMs));
      const errors = steady.map(({ name }) => errorAt(clockSteps, name, fromMs));
      if (!steady.includes(writer) || !mustReportClock(errors, lifeMs)) continue;
      yield 1;
      const troubles = runs.flatMap((run) => run.troubles);
      if (!troubles.some(({ code, atMs }) => code === "ERR_CLOCK" && atMs <= toMs))
        yield `no node has reported the clock errors ${errors.join(", ")} after #${id}, which lives for ${lifeMs} ms`;
    }
  },

  *watched(history) {
    for (const map of survivingMaps(history)) {
      yield map.atEnd?.size ?? 0;
      for (const key of differingKeys(
        new Map(map.changes.map(([name, id]) => [name, id])),
        map.atEnd,
      ))
        yield `${describe(map, key)}, but its watcher saw otherwise`;
    }
  },

  *writeVanished(history) {
    const time = new MapTime(history);
    const owed = handedOverWrites(history);
    for (const map of survivingMaps(history)) yield* lacking(history, time, map, "atEnd", owed);
  },

  *copies(history) {
    const time = new MapTime(history);
    const owed: Write[] = [];
    for (const write of history.writes) {
      const { id, writer, copies } = write;
      if (copies === undefined || copies.call.error || copies.call.settledMs === Infinity) continue;
      const { calledMs, settledMs } = copies.call;
      const { length } = history.runs.filter(
        (run) =>
          run !== writer &&
          run.startMs <= settledMs &&
          calledMs <= run.exitMs &&
          !wereSeparated(history, writer, run, calledMs, settledMs),
      );
      yield 1;
      if (length < copies.count)
        yield `${nameOf(writer)} had ${copies.count} copies of #${id} confirmed, but could reach ${length} nodes`;
      if (
        writer.wasKilled &&
        havePeersSurvived(history, writer, copyOf(history, write, calledMs)) &&
        !mayHaveLostAllCopies(history, writer.exitMs)
      )
        owed.push(write);
    }
    for (const map of survivingMaps(history)) yield* lacking(history, time, map, "atEnd", owed);
  },

  *readyEarly(history) {
    const time = new MapTime(history);
    const owed = [...new Set([...survivingWrites(history), ...handedOverWrites(history)])];
    for (const map of history.maps) {
      const { run, ready } = map;
      if (map.atReady === undefined || mayHaveJoinedNewcomers(history, run, ready)) continue;
      if (mayBePartial(history, map)) continue;
      const earlier = owed.filter(({ writer, call }) => {
        const sentMs = Math.max(call.settledMs, Math.min(writer.readyMs, writer.exitMs));
        return floodedMs(history, sentMs) <= ready.calledMs;
      });
      yield* lacking(history, time, map, "atReady", earlier);
    }
  },

  *aggregate({ survivors }) {
    const values = survivors.flatMap(({ aggregate }) => aggregate?.value ?? []);
    yield values.length;
    const mean = values.reduce((sum, value) => sum + value, 0) / values.length;
    const truth = { count: values.length, mean, max: Math.max(...values) };
    for (const run of survivors) {
      for (const field of ["count", "mean", "max"] as const) {
        const seen = run.aggregate?.[field];
        if (seen === undefined || Math.abs(seen / truth[field] - 1) <= TOLERANCE[field]) continue;
        yield `${nameOf(run)} has the ${field} ${seen} instead of ${truth[field]}`;
      }
    }
  },
};

/** Describes the writes of which a reading shows neither the effect nor that of a later write. */
function* lacking(
  history: GossipHistory,
  time: MapTime,
  map: SeenMap,
  reading: "atReady" | "atEnd",
  owed: readonly Write[],
): ReturnType<Checker> {
  const { writes, readMs } = history;
  const contents = map[reading];
  if (contents === undefined) return;
  const atMs = reading === "atEnd" ? readMs : map.ready.settledMs;
  const mayBeGone = (write: Write): boolean => {
    const earlyMs = time.ofWrite(write).behindMs + time.ofCopies(write, map.run, atMs).aheadMs;
    return endOf(write) < atMs + TIE_MS + earlyMs;
  };
  for (const write of owed.filter((each) => each.map === map.name)) {
    const id = contents.get(write.key);
    const explains = (other: Write): boolean =>
      mayOverride(time, other, write) && (id === undefined ? mayBeGone(other) : other.id === id);
    yield 1;
    if (writes.some(explains)) continue;
    yield `${describe(map, write.key, contents)} in spite of ${write.call.method} #${write.id}`;
  }
}

/** Wall clocks order the writes, so an earlier write can win by as much as the times may differ. */
function mayOverride(time: MapTime, one: Write, other: Write): boolean {
  if (one.map !== other.map || one.key !== other.key || one.call.error) return false;
  if (one.id >= other.id) return true;
  const errorMs = time.ofStamp(one).aheadMs + time.ofStamp(other).behindMs;
  return one.writer !== other.writer && other.call.calledMs - one.call.settledMs < TIE_MS + errorMs;
}

/** Whether two nodes can disagree on the expiry of a write. Once their clocks agree, they can only for a moment. */
function isExpiring(history: GossipHistory, id: number): boolean {
  const { writes, readMs } = history;
  const write = writes[id];
  if (write === undefined) return false;
  const time = new MapTime(history);
  const marginMs = EXPIRY_MS + (time.isRightInTheEnd() ? 0 : time.skewMs(readMs));
  return time
    .errorsOf(write)
    .some((errorMs) => Math.abs(endOf(write) + errorMs - readMs) <= marginMs);
}

function endOf({ call, lifeMs }: Write): number {
  return call.calledMs + lifeMs;
}

function survivingMaps({ maps, survivors }: GossipHistory): SeenMap[] {
  return maps.filter(({ run }) => survivors.includes(run));
}

/** The writes that a surviving node has made or seen. */
function survivingWrites(history: GossipHistory): Write[] {
  const { writes, survivors } = history;
  const seen = new Set(
    survivingMaps(history).flatMap(({ changes }) => changes.map(([, id]) => id)),
  );
  return writes.filter(
    ({ id, writer, call }) => !call.error && (seen.has(id) || survivors.includes(writer)),
  );
}

/** The writes that a node had made, or could read, when it closed without a report. */
function handedOverWrites(history: GossipHistory): Write[] {
  const isSafe = (run: Run, write: Write, fromMs: number): boolean =>
    wasHandedOver(history, run, copyOf(history, write, fromMs)) &&
    !mayHaveLostAllCopies(history, run.exitMs);
  return history.writes.filter(
    (write) =>
      !write.call.error &&
      (isSafe(write.writer, write, write.call.calledMs) ||
        history.maps.some(
          ({ run, atClose }) =>
            atClose?.get(write.key) === write.id && isSafe(run, write, run.closeMs),
        )),
  );
}

/** A watcher sees each value that its node holds, unless the value has expired or was overwritten. */
function copyOf({ maps, writes }: GossipHistory, write: Write, fromMs: number): Copy {
  const mayBeAt = (run: Run): boolean => {
    const map = maps.find((each) => each.run === run && each.name === write.map);
    if (map === undefined || write.lifeMs < Infinity || run.closeMs < Infinity) return true;
    return (
      map.changes.some(([, id]) => id === write.id) ||
      writes.some((other) => other !== write && other.map === write.map && other.key === write.key)
    );
  };
  return { fromMs, mayBeAt };
}

/** Whether a run has reported in time that this map is partial, and no seed could have completed it. */
function mayBePartial(history: GossipHistory, { run, name, ready }: SeenMap): boolean {
  const report = run.troubles.find(
    ({ code, message, atMs }) =>
      code === "ERR_SEPARATED" && message.includes(`"${name}"`) && atMs <= ready.settledMs,
  );
  if (report === undefined) return false;
  const fromMs = Math.min(ready.calledMs, report.atMs);
  return seedsWithinReach(history, run, fromMs, ready.settledMs).length === 0;
}

function differingKeys(one: Contents = new Map(), other: Contents = new Map()): string[] {
  return [...one.keys(), ...other.keys()].filter((key) => one.get(key) !== other.get(key));
}

function describe({ run, name, atEnd }: SeenMap, key: string, contents = atEnd): string {
  const id = contents?.get(key);
  return `${nameOf(run)} has ${id === undefined ? "nothing" : `#${id}`} in ${name}/${key}`;
}
