/** What a database adds to the guarantees. These checkers excuse no history: instances need not survive, or end gracefully. */
import { DELETED, ms, named } from "./history.ts";
import type { Call, FinalState, History } from "./history.ts";

/** Each call has a timeout of at most 10 s. A session store may make two calls, one after the other. */
const CALL_WITHIN_MS = 21_000;

/** An acknowledged write is in every copy that is loaded later, and in the end on every instance. */
export function* acknowledgedWrites(
  history: History,
  ends: readonly FinalState[],
): Iterable<string> {
  for (const { by, key, version, confirmedAt } of history.writes) {
    if (confirmedAt === undefined || version === DELETED) continue;
    const deletion = history.writes.find((it) => it.key === key && it.version === DELETED);
    const lacks = (held: number, at: number): boolean => {
      const isAbsent = held === 0 || held === DELETED;
      return isAbsent ? deletion === undefined || deletion.calledAt > at : held < version;
    };
    const what = `${named(key, version)}, which was acknowledged to ${by.name} at ${ms(confirmedAt)}`;
    for (const life of history.lives) {
      const at = life.mapReadyAt;
      if (life.process.startedAt < confirmedAt || at === Infinity) continue;
      if (lacks(life.versionAt(key, at), at)) yield `${life.name} was ready without ${what}`;
    }
    for (const { life, map } of ends) {
      if (lacks(map.get(key) ?? 0, Infinity)) yield `${life.name} lacks ${what}`;
    }
  }
}

/** No replica goes back to an earlier version, and a key whose deletion was acknowledged is in no later copy. */
export function* noKeyReturns(history: History, ends: readonly FinalState[]): Iterable<string> {
  for (const { name, versions } of history.lives) {
    for (const [key, seen] of versions) {
      const i = seen.findIndex(({ version }, n) => n > 0 && version < seen[n - 1]!.version);
      if (i < 0) continue;
      yield `${name} has ${named(key, seen[i]!.version)} at ${ms(seen[i]!.at)}, after ${named(key, seen[i - 1]!.version)}`;
    }
  }
  for (const { key, version, confirmedAt } of history.writes) {
    if (confirmedAt === undefined || version !== DELETED) continue;
    const later = history.lives.find(({ process, versions, mapReadyAt }) => {
      const isBack = (it: { version: number; at: number }) =>
        it.version !== DELETED && it.at >= mapReadyAt;
      return process.startedAt > confirmedAt && versions.get(key)?.some(isBack);
    });
    const life = later ?? ends.find(({ map }) => map.has(key))?.life;
    if (life)
      yield `${life.name} has ${key}, whose deletion was acknowledged at ${ms(confirmedAt)}`;
  }
}

/** A write that has failed with `mayHaveRun: false` is on no instance. */
export function* honestFailures({ writes, lives }: History): Iterable<string> {
  for (const { by, key, version, mayHaveRun } of writes) {
    if (mayHaveRun !== false) continue;
    const holder = lives.find((life) =>
      life.versions.get(key)?.some((it) => it.version === version),
    );
    if (holder)
      yield `${holder.name} has ${named(key, version)}, which ${by.name} was told had not been written`;
  }
}

/** `add` returns each number once, and a call gets a higher number than the calls that returned before it began. */
export function* noNumberTwice({ additions }: History): Iterable<string> {
  const drawn = additions.filter(({ number }) => number !== undefined);
  for (const call of drawn) {
    const other = drawn.find((it) => {
      const isOutOfOrder = it.returnedAt! < call.calledAt && it.number! > call.number!;
      return it !== call && (it.number === call.number || isOutOfOrder);
    });
    if (other === undefined) continue;
    yield `${call.by.name} got ${call.number} at ${ms(call.returnedAt!)}, and ${other.by.name} got ${other.number} at ${ms(other.returnedAt!)}`;
  }
}

/** No call of `add` counts twice, and none counts that has failed with `mayHaveRun: false`. */
export function* noCallCountsTwice({ additions }: History): Iterable<string> {
  for (const { by, number, returnedAt } of additions) {
    if (number === undefined) continue;
    const { length } = additions.filter(
      (it) => it.calledAt <= returnedAt! && it.mayHaveRun !== false,
    );
    if (number > length)
      yield `${by.name} got ${number} at ${ms(returnedAt!)}, after only ${length} calls`;
  }
}

/** Every call returns in time, whatever the database does, and in the end `add` works on every instance. */
export function* nothingStuck(history: History, ends: readonly FinalState[]): Iterable<string> {
  for (const { life, additionError, at } of ends) {
    if (additionError !== undefined) yield `${life.name} at ${ms(at)}: ${additionError}`;
  }
  for (const { by, calledAt, returnedAt } of callsOf(history)) {
    const until = returnedAt ?? Math.min(by.process.exitedAt, ends[0]!.at);
    if (until - calledAt <= CALL_WITHIN_MS) continue;
    yield `a call of ${by.name} at ${ms(calledAt)} was still waiting at ${ms(until)}`;
  }
}

/** A call of a serving instance fails only during a fault of the database, whatever happens to other instances. */
export function* failuresHaveCauses(history: History): Iterable<string> {
  for (const { by, calledAt, returnedAt, error } of callsOf(history)) {
    if (error === undefined || returnedAt === undefined || returnedAt >= by.process.stoppingAt)
      continue;
    if (!history.isFaulty(calledAt, returnedAt))
      yield `${by.name} from ${ms(calledAt)} to ${ms(returnedAt)}: ${error}`;
  }
  for (const { by, error, returnedAt, mayHaveRun } of [...history.writes, ...history.additions]) {
    if (error === undefined || returnedAt === undefined || returnedAt >= by.process.stoppingAt)
      continue;
    if (mayHaveRun === undefined)
      yield `${by.name} was not told whether its write may have happened: ${error}`;
  }
}

function callsOf({ writes, additions, sessionCalls }: History): Call[] {
  return [...writes, ...additions, ...sessionCalls];
}
