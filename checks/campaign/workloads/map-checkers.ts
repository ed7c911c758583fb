/**
 * The guarantees of maps and sets, for both kinds of node.
 * @see docs/guarantees.md#maps
 * @module
 */
import { clockErrorMs, skewMs } from "../conditions/clocks.ts";
import type { Conditions } from "../conditions/conditions.ts";
import { isKept, SPREAD_MS } from "../conditions/copies.ts";
import { hasNoSeeds, isStatic } from "../plan/plan.ts";
import { describeCall, hasSucceeded, ms, overlaps } from "../run/history.ts";
import type { Call, History } from "../run/history.ts";
import type { Checker, Violation, Workload } from "../run/workload.ts";
import { isOpen } from "./shared-values.ts";
import type { Reading, Shared, SharedValues } from "./shared-values.ts";

/** Timestamps are whole milliseconds. */
const TIE_MS = 2;
/** A value expires within about a second of its time, even on a busy node. */
const EXPIRY_MS = 1500;
/** A wrong clock is reported within this time after the write of a short-lived key. */
const CLOCK_REPORT_MS = 40_000;

/** For each key, the number of the write whose value the key has. */
export type Contents = ReadonlyMap<string, number>;

export interface Write {
  /** The index in `writes`. */
  readonly id: number;
  readonly name: string;
  /** `*` for `destroy()`, which deletes every key. */
  readonly key: string;
  /** 0 for a deletion, and `Infinity` for a value that does not expire. */
  readonly lifeMs: number;
  readonly copies: 0 | 1 | "all";
  readonly call: Call;
}

export interface MapRecord {
  readonly prefix: string;
  readonly history: History;
  readonly given: () => Conditions;
  readonly values: Pick<
    SharedValues<Shared, Contents>,
    "readings" | "replicas" | "finalReadings" | "isDurable"
  >;
  readonly writes: Write[];
  /** For each open map, its first contents and then what its watcher was told. */
  readonly sightings: Map<Shared, { key: string; id: number | undefined; atMs: number }[]>;
}

type MapReading = Reading<Shared, Contents>;

export function mapCheckers(record: MapRecord): Record<string, Checker> {
  const { prefix, history, given, values, writes, sightings } = record;
  const errorMs = (atMs: number): number => (values.isDurable ? 0 : skewMs(history, atMs));
  const sawAt = (value: Shared, { id }: Write): number =>
    sightings.get(value)?.find((it) => it.id === id)?.atMs ?? Infinity;

  /** Wall clocks order the writes, so an earlier write can win by as much as the clocks differ. */
  function mayOverride(other: Write, write: Write, key: string): boolean {
    if (other.name !== write.name || (other.key !== key && other.key !== "*")) return false;
    const { calledMs, settledMs, error } = other.call;
    if (error?.mayHaveRun === false) return false;
    // A write whose outcome is unknown can commit late, and `destroy()` acts while it waits.
    const lastMs =
      values.isDurable || other.key === "*" ? (error ? Infinity : settledMs) : calledMs;
    return other === write || lastMs + TIE_MS + errorMs(write.call.calledMs) >= write.call.calledMs;
  }

  /** Whether a reading shows the effect of a write on a key, or that of a later write. */
  function reflects(
    { contents, atMs }: Pick<MapReading, "contents" | "atMs">,
    write: Write,
    key = write.key,
  ): boolean {
    const id = contents.get(key);
    const mayBeGone = ({ call, lifeMs }: Write): boolean =>
      call.calledMs + lifeMs <= atMs + TIE_MS + (lifeMs === 0 ? 0 : 2 * errorMs(atMs));
    if (id !== undefined) return writes[id] !== undefined && mayOverride(writes[id], write, key);
    return writes.some((other) => mayOverride(other, write, key) && mayBeGone(other));
  }

  /** Yields a violation for each write of which a reading shows no effect. */
  function* lacking(reading: MapReading, owed: readonly Write[], why: string): ReturnType<Checker> {
    const { replica, contents, atMs } = reading;
    for (const write of owed.filter(({ name }) => name === replica.name)) {
      yield 1;
      const keys = write.key === "*" ? [...contents.keys()] : [write.key];
      const key = keys.find((it) => !reflects(reading, write, it));
      if (key === undefined) continue;
      const shown = contents.has(key) ? `#${contents.get(key)}` : "nothing";
      const text = `${replica.by} has ${shown} in ${key} at ${ms(atMs)}, in spite of ${describeCall(write.call)}, ${why}`;
      yield { text, atMs, sinceMs: write.call.calledMs, by: replica.by, call: write.call };
    }
  }

  /** Whether the cluster must still have a write at some time. */
  function mustKeep({ call, copies }: Write, atMs: number): boolean {
    if (!hasSucceeded(call)) return false;
    if (values.isDurable) return call.settledMs <= atMs;
    // A writer that is not ready has not met its cluster yet.
    const sentMs = Math.max(call.settledMs, Math.min(call.by.readyMs, call.by.endMs));
    const copiedMs = copies === 1 ? call.settledMs : given().calmFrom(sentMs, SPREAD_MS);
    return isKept(given(), { fromMs: call.calledMs, copiedMs }, atMs);
  }

  const checkers: Record<string, Checker> = {
    *"replicas converge"() {
      for (const reading of values.finalReadings) {
        const { replica, contents, atMs } = reading;
        const first = values.finalReadings.find(
          (it) => it.replica.name === replica.name,
        ) as MapReading;
        yield 1;
        for (const key of differingKeys(contents, first.contents)) {
          const write = writes[contents.get(key) ?? first.contents.get(key) ?? -1];
          const endMs = write === undefined ? 0 : write.call.calledMs + write.lifeMs;
          if (Math.abs(endMs - atMs) <= EXPIRY_MS + errorMs(atMs)) continue;
          yield {
            text: `${replica.by} and ${first.replica.by} differ in ${replica.name}/${key}`,
            atMs,
          };
        }
      }
    },

    *"watchers agree"() {
      for (const { replica, contents, atMs } of values.finalReadings) {
        const watched = new Map(
          sightings
            .get(replica.value)
            ?.filter((it) => it.atMs <= atMs)
            .map(({ key, id }) => [key, id]),
        );
        yield 1;
        for (const key of differingKeys(contents, watched)) {
          const write = writes[watched.get(key) ?? -1];
          // A key disappears at its time, and its watcher is told a moment later.
          if (
            write &&
            Math.abs(write.call.calledMs + write.lifeMs - atMs) <= EXPIRY_MS + errorMs(atMs)
          )
            continue;
          yield { text: `${replica.name} and its watcher differ in ${key} on ${replica.by}`, atMs };
        }
      }
    },

    /** Every value was set for its key, by a call that has not said that it had no effect. */
    *"no invented values"() {
      for (const { name, by, value } of values.replicas) {
        for (const { key, id, atMs } of sightings.get(value) ?? []) {
          if (id === undefined) continue;
          const write = writes[id];
          yield 1;
          const isSet = write?.name === name && write.key === key && write.lifeMs > 0;
          if (isSet && write.call.error?.mayHaveRun !== false) continue;
          yield { text: `${by} saw #${id} in ${name}/${key}, which no call has set`, atMs, by };
        }
      }
    },

    /** No write is lost while a replica that had it stays open. */
    *"seen writes stay"() {
      const lasting = values.replicas.filter((it) => isOpen(it));
      const owed = writes.filter((write) =>
        lasting.some(({ name, by, value, ready }) => {
          if (name !== write.name) return false;
          const isOwn = by === write.call.by && ready.calledMs <= write.call.calledMs;
          return (isOwn && hasSucceeded(write.call)) || sawAt(value, write) < Infinity;
        }),
      );
      for (const reading of values.finalReadings)
        yield* lacking(reading, owed, "which a replica had");
    },

    *"kept writes"() {
      for (const reading of values.finalReadings) {
        const owed = writes.filter((write) => mustKeep(write, reading.fromMs));
        yield* lacking(reading, owed, "which no exit can have lost");
      }
    },

    /** A complete copy has what one other open replica had, and every write that has had time to spread. */
    *"complete copy"() {
      for (const reading of values.readings.filter(({ isFinal }) => !isFinal)) {
        const { replica, fromMs, atMs, sources } = reading;
        const mayBeApart = [replica, ...sources.map((it) => it.replica)].some(({ by }) =>
          given().mayBeApart(by, fromMs, atMs),
        );
        if (mayBeApart && !values.isDurable) continue;
        // A node of 0.9 without seeds calls its empty maps complete at its start, also to its peers.
        const isMisled = history.instances.some(
          (it) =>
            it.release === "previous" &&
            hasNoSeeds(history.service, it.machine) &&
            overlaps(
              { fromMs: it.startMs, toMs: Math.min(it.readyMs + SPREAD_MS, it.exitMs) },
              fromMs,
              atMs,
            ),
        );
        if (isMisled && !values.isDurable) continue;
        // No member can know of a replica that was opened behind a partition, and an instance that
        // discovery has dropped no longer counts.
        const faults = given()
          .faultsAround(fromMs, atMs)
          .map(({ kind }) => kind);
        const mayBeDropped =
          !isStatic(history.service) &&
          (faults.includes("offline") || history.service.find === "postgres");
        const isKnown = ({ ready }: typeof replica): boolean =>
          given().isConnected(fromMs, atMs) ||
          (!mayBeDropped && given().isConnected(ready.calledMs, ready.settledMs));
        const hasSource = sources.some(
          (it) => it.replica.by !== replica.by && isOpen(it.replica, atMs) && isKnown(it.replica),
        );
        const isDue = (write: Write): boolean => {
          const { settledMs, by } = write.call;
          if (write.name !== replica.name || settledMs > fromMs) return false;
          if (values.isDurable) return mustKeep(write, fromMs);
          // A spare that is opened counts as complete, although the latest writes are in flight.
          if (settledMs + SPREAD_MS > fromMs) return false;
          const hasAll = (it: MapReading["sources"][number]): boolean =>
            it.contents.get(write.key) === write.id &&
            sawAt(it.replica.value, write) + SPREAD_MS <= fromMs;
          // A gossip node keeps a replica of every map, even while its program has the map closed.
          const isReplica = history.service.kind === "gossip" && replica.by.readyMs < fromMs;
          if (hasSource && !isReplica && sources.every(hasAll)) return true;
          const spreadMs = given().calmFrom(
            Math.max(settledMs, Math.min(by.readyMs, by.exitMs)),
            SPREAD_MS,
          );
          return spreadMs <= fromMs && mustKeep(write, atMs);
        };
        yield* lacking(reading, writes.filter(isDue), "although ready() called the copy complete");
      }
    },

    *"keys expire"() {
      for (const { replica, contents, atMs } of values.finalReadings) {
        for (const { id, key, lifeMs, call } of writes.filter(
          ({ name }) => name === replica.name,
        )) {
          const endMs =
            Math.min(call.settledMs, call.by.exitMs) + lifeMs + errorMs(atMs) + EXPIRY_MS;
          if (lifeMs === 0 || endMs >= atMs) continue;
          yield 1;
          if (contents.get(key) !== id) continue;
          yield {
            text: `${replica.by} still has ${describeCall(call)}`,
            atMs,
            sinceMs: call.calledMs,
          };
        }
      }
    },

    /** With `copies`, a write resolves only when another instance, or every open replica, has it. */
    *"confirmed copies"() {
      for (const write of writes.filter(({ copies, call }) => copies !== 0 && hasSucceeded(call))) {
        const { by, calledMs, settledMs: atMs, result } = write.call;
        const lack = (text: string): Violation => ({
          text: `${describeCall(write.call)} resolved ${text}`,
          atMs,
          by,
        });
        const isReached = (it: (typeof history.instances)[number]): boolean =>
          it !== by &&
          it.startMs <= atMs &&
          calledMs <= it.exitMs &&
          !given().isSilent(it.machine, by.machine, calledMs, atMs);
        yield 1;
        if (write.copies === 1 && !history.instances.some(isReached)) yield lack("without a peer");
        if (write.copies !== "all" || !given().isSteady(calledMs - SPREAD_MS, atMs)) continue;
        const { unconfirmed = [] } = (result ?? {}) as { unconfirmed?: string[] };
        for (const replica of values.replicas.filter(
          (it) => it.name === write.name && isOpen(it, atMs),
        )) {
          if (
            replica.ready.settledMs + SPREAD_MS > calledMs ||
            unconfirmed.includes(replica.by.name)
          )
            continue;
          const isReplaced = writes.some(
            (it) => it !== write && mayOverride(it, write, write.key) && it.call.calledMs <= atMs,
          );
          if (!isReplaced && sawAt(replica.value, write) > atMs)
            yield lack(`before ${replica.by} had it`);
        }
      }
    },

    /** The manual: `ERR_CLOCK` reports a difference of more than both 5 s and half the life of a key. */
    *"wrong clocks are reported"() {
      for (const { name, lifeMs, call } of values.isDurable ? [] : writes) {
        const [fromMs, atMs] = [call.calledMs, call.calledMs + CLOCK_REPORT_MS];
        if (name !== prefix || lifeMs === 0 || lifeMs === Infinity || atMs > history.endMs)
          continue;
        const isStepped = history.faults.some(
          (it) =>
            ["clock", "drift"].includes(it.kind) &&
            fromMs < it.toMs &&
            it.fromMs <= atMs &&
            (it.kind === "drift" || fromMs < it.fromMs),
        );
        if (isStepped || !given().isSteady(fromMs - SPREAD_MS, atMs)) continue;
        const replicas = values.replicas.filter(
          (it) => it.name === name && it.ready.settledMs < fromMs && isOpen(it, atMs),
        );
        const errors = replicas.map(({ by }) => clockErrorMs(history, by.machine, fromMs));
        if (!replicas.some(({ by }) => by === call.by)) continue;
        if (Math.max(...errors) - Math.min(...errors) <= Math.max(5000, lifeMs / 2) + 500) continue;
        yield 1;
        if (history.instances.some((it) => it.hasReported("ERR_CLOCK", 0, atMs))) continue;
        yield {
          text: `no instance has reported the clock errors ${errors.join(", ")}`,
          atMs,
          sinceMs: fromMs,
        };
      }
    },
  };
  return Object.fromEntries(
    Object.entries(checkers).map(([name, it]) => [`${prefix}s: ${name}`, it]),
  );
}

export function mapCosts({
  history,
  given,
  values,
  writes,
  sightings,
}: MapRecord): Workload["costs"] & {} {
  const { latencyMs } = history.service;
  return {
    /** Repair delivers every write in the end, so only its delay shows a broken broadcast. */
    *"delay of a write, latencies"() {
      for (const { id, name, lifeMs, call } of values.isDurable ? [] : writes) {
        const { calledMs } = call;
        if (lifeMs < Infinity || !given().isSteady(calledMs - 5000, calledMs + SPREAD_MS)) continue;
        for (const replica of values.replicas.filter(
          (it) => it.name === name && it.by !== call.by,
        )) {
          const seen = sightings.get(replica.value)?.find((it) => it.id === id);
          if (seen === undefined || replica.ready.settledMs + SPREAD_MS > calledMs) continue;
          yield (seen.atMs - calledMs) / Math.max(10, latencyMs);
        }
      }
    },
  };
}

function differingKeys(
  one: ReadonlyMap<string, unknown>,
  other: ReadonlyMap<string, unknown>,
): string[] {
  return [...new Set([...one.keys(), ...other.keys()])].filter(
    (key) => one.get(key) !== other.get(key),
  );
}
