/**
 * The guarantees of the maps and aggregates of gossip nodes, as functions of a history.
 * @module
 */
import {
  faultsAround,
  mayHaveBeenSplit,
  mayHaveLostAllCopies,
  spreadMs,
  wasHandedOver,
} from "./faults.ts";
import { nameOf } from "./history.ts";
import type { Contents, GossipHistory, SeenMap, Write } from "./history.ts";

/** Timestamps are whole milliseconds. */
const TIE_MS = 2;
/** Without faults, a write of a node that has joined is everywhere after this time. */
const FLOOD_MS = 2000;
const TOLERANCE = { count: 0.05, mean: 0.01, max: 0 } as const;

export type StateChecker =
  | "diverged"
  | "invented"
  | "stale"
  | "expired"
  | "watched"
  | "writeVanished"
  | "readyEarly"
  | "aggregate";

export const STATE_CHECKERS: Record<StateChecker, (history: GossipHistory) => Iterable<string>> = {
  *diverged(history) {
    const maps = survivingMaps(history);
    for (const map of maps) {
      const first = maps.find(({ name }) => name === map.name) as SeenMap;
      for (const key of differingKeys(map.atEnd, first.atEnd))
        yield `${describe(map, key)}, but ${describe(first, key)}`;
    }
  },

  *invented({ maps, writes }) {
    for (const { run, name, changes, atReady = [], atEnd = [] } of maps) {
      for (const [key, id] of [...changes, ...atReady, ...atEnd]) {
        if (id === undefined) continue;
        const write = writes[id];
        if (write?.map !== name || write.key !== key || write.lifeMs === 0 || write.call.error)
          yield `${nameOf(run)} saw #${id} in ${name}/${key}, which no node has set`;
      }
    }
  },

  *stale(history) {
    const owed = survivingWrites(history);
    for (const map of survivingMaps(history)) yield* lacking(history, map, "atEnd", owed);
  },

  *expired(history) {
    if (history.clockStepMs < Infinity) return;
    for (const map of survivingMaps(history)) {
      for (const write of history.writes) {
        if (map.atEnd?.get(write.key) === write.id && endOf(write) + TIE_MS < history.readMs)
          yield `${describe(map, write.key)}, which has expired`;
      }
    }
  },

  *watched(history) {
    for (const map of survivingMaps(history)) {
      for (const key of differingKeys(new Map(map.changes), map.atEnd))
        yield `${describe(map, key)}, but its watcher saw otherwise`;
    }
  },

  *writeVanished(history) {
    const owed = handedOverWrites(history);
    for (const map of survivingMaps(history)) yield* lacking(history, map, "atEnd", owed);
  },

  *readyEarly(history) {
    const owed = [...survivingWrites(history), ...handedOverWrites(history)];
    for (const map of history.maps) {
      const { run, ready } = map;
      // New nodes that reach only each other cannot know of the map.
      if (mayHaveBeenSplit(history, run.startMs, ready.settledMs)) continue;
      if (run.troubles.some(({ code }) => code === "ERR_SEPARATED")) continue;
      const earlier = owed.filter(({ writer, call }) => {
        const sentMs = Math.max(call.settledMs, Math.min(writer.readyMs, writer.exitMs));
        const isCalm = faultsAround(history, sentMs, sentMs + FLOOD_MS).length === 0;
        return (isCalm ? sentMs + FLOOD_MS : spreadMs(history, sentMs)) <= ready.calledMs;
      });
      yield* lacking(history, map, "atReady", earlier);
    }
  },

  *aggregate({ survivors }) {
    const values = survivors.flatMap(({ aggregate }) => aggregate?.value ?? []);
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
  map: SeenMap,
  reading: "atReady" | "atEnd",
  owed: readonly Write[],
): Iterable<string> {
  const { writes, clockStepMs, readMs } = history;
  const contents = map[reading];
  if (contents === undefined) return;
  const atMs = reading === "atEnd" ? readMs : map.ready.settledMs;
  const goneByMs = atMs < clockStepMs ? atMs + TIE_MS : Infinity;
  for (const write of owed.filter((each) => each.map === map.name)) {
    const id = contents.get(write.key);
    const explains = (other: Write): boolean =>
      (id === undefined ? endOf(other) < goneByMs : other.id === id) &&
      mayOverride(history, other, write);
    if (writes.some(explains)) continue;
    yield `${describe(map, write.key, contents)} in spite of ${write.call.method} #${write.id}`;
  }
}

/** Wall clocks order the writes, so the order is unknown after a clock has stepped. */
function mayOverride({ clockStepMs }: GossipHistory, one: Write, other: Write): boolean {
  if (one.map !== other.map || one.key !== other.key || one.call.error) return false;
  if (one.id >= other.id || other.call.settledMs >= clockStepMs) return true;
  return one.writer !== other.writer && other.call.calledMs - one.call.settledMs < TIE_MS;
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

function handedOverWrites(history: GossipHistory): Write[] {
  return history.writes.filter(
    ({ writer, call }) =>
      !call.error &&
      wasHandedOver(history, writer, call) &&
      !mayHaveLostAllCopies(history, writer.exitMs),
  );
}

function differingKeys(one: Contents = new Map(), other: Contents = new Map()): string[] {
  return [...one.keys(), ...other.keys()].filter((key) => one.get(key) !== other.get(key));
}

function describe({ run, name, atEnd }: SeenMap, key: string, contents = atEnd): string {
  const id = contents?.get(key);
  return `${nameOf(run)} has ${id === undefined ? "nothing" : `#${id}`} in ${name}/${key}`;
}
