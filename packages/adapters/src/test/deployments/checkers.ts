/** The guarantees of the manual, as functions of a history. Each checker yields its violations. */
import {
  acknowledgedWrites,
  failuresHaveCauses,
  honestFailures,
  noCallCountsTwice,
  noKeyReturns,
  noNumberTwice,
  nothingStuck,
} from "./database-checkers.ts";
import { DELETED, ms, named } from "./history.ts";
import type { FinalState, History, Life, SessionCall } from "./history.ts";

type Checker = (history: History, ends: readonly FinalState[]) => Iterable<string>;

/** At the quorum level, these also hold during partitions. */
const OF_AGREEMENT = {
  "one job at a time": oneJobAtATime,
  "tokens grow": tokensGrow,
  "job resumes": jobResumes,
  "no tick twice": noTickTwice,
  "logins hold": loginsHold,
  "logouts hold": logoutsHold,
  "sessions resume": sessionsResume,
} satisfies Record<string, Checker>;

const OF_EVERY_RUN = {
  "complete copy": completeCopy,
  "kept writes": keptWrites,
  "messages once": messagesOnce,
  "messages or a report": messagesOrReport,
  "complete presence": completePresence,
  "presence converges": presenceConverges,
  ...OF_AGREEMENT,
  "no tick lost": noTickLost,
  "no failed call": noFailedCall,
} satisfies Record<string, Checker>;

const IN_MEMORY = {
  ...OF_EVERY_RUN,
  "confirmed copies": confirmedCopies,
  "graceful hand-over": gracefulHandOver,
  "losses are reported": lossesAreReported,
} satisfies Record<string, Checker>;

const WITH_DATABASE = {
  ...OF_EVERY_RUN,
  "acknowledged writes": acknowledgedWrites,
  "no key returns": noKeyReturns,
  "honest failures": honestFailures,
  "no number twice": noNumberTwice,
  "no call counts twice": noCallCountsTwice,
  "no loss reported": noLossReported,
  "nothing stuck": nothingStuck,
  "failures have causes": failuresHaveCauses,
} satisfies Record<string, Checker>;

export type MemoryCheckerName = keyof typeof IN_MEMORY;
/** The checkers that only judge runs with a database. */
export type DatabaseCheckerName = Exclude<keyof typeof WITH_DATABASE, MemoryCheckerName>;
export type CheckerName = MemoryCheckerName | DatabaseCheckerName;

export function checkersOf({ hasDatabase, plan }: History): [CheckerName, Checker][] {
  const inMemory = plan.strands === undefined ? IN_MEMORY : OF_AGREEMENT;
  return Object.entries(hasDatabase ? WITH_DATABASE : inMemory) as [CheckerName, Checker][];
}

const LOSSES = new Set(["ERR_MEMORY_LOST", "ERR_SEPARATED"]);

/** Whether a replica with the version `held` reflects a write. A key that is absent counts as deleted, if anyone has deleted it. */
function reflects(history: History, key: string, held: number, version: number): boolean {
  const isAbsent = held === 0 || held === DELETED;
  return isAbsent ? version === 0 || history.latest.get(key)?.version === DELETED : held >= version;
}

/** `map.ready()` resolves with everything that all complete replicas had, if one of them serves throughout the wait. */
function* completeCopy(history: History): Iterable<string> {
  for (const life of history.lives) {
    const [from, to] = [life.process.startedAt, life.mapReadyAt];
    const sources = history.lives.filter((other) => {
      return other !== life && other.mapReadyAt <= to && other.process.exitedAt > from;
    });
    if (to === Infinity || !sources.some((other) => other.serves(from, to))) continue;
    for (const key of history.latest.keys()) {
      const versions = sources.map((other) =>
        other.versionAt(key, Math.max(from, other.mapReadyAt)),
      );
      const version = Math.min(...versions);
      if (reflects(history, key, life.versionAt(key, to), version)) continue;
      yield `map.ready() resolved on ${life.name} at ${ms(to)} without ${named(key, version)}`;
    }
  }
}

/** A write with `copies: 1` resolves when another replica has it, and with `"all"` when every serving replica has it. */
function* confirmedCopies(history: History): Iterable<string> {
  for (const { by, key, version, copies, calledAt, confirmedAt } of history.writes) {
    if (copies === 0 || confirmedAt === undefined) continue;
    const has = (life: Life) => reflects(history, key, life.versionAt(key, confirmedAt), version);
    const others = history.lives.filter((life) => life !== by);
    const isCopied =
      copies === 1
        ? others.some(has)
        : others.filter((life) => life.serves(calledAt, confirmedAt)).every(has);
    if (isCopied) continue;
    yield `${named(key, version)} was confirmed to ${by.name} at ${ms(confirmedAt)} without its copies (${copies})`;
  }
}

/** No write or deletion is lost while a replica that had it lives: in the end, every survivor has it. */
function* keptWrites(history: History, ends: readonly FinalState[]): Iterable<string> {
  for (const key of history.latest.keys()) {
    const had = ends.flatMap(({ life }) => life.versions.get(key) ?? []);
    const version = Math.max(0, ...had.map((seen) => seen.version));
    if (version === DELETED && history.latest.get(key)?.version !== DELETED) {
      yield `${key} has vanished, and nobody deleted it`;
    }
    for (const { life, map } of ends) {
      if (map.get(key) === (version === 0 || version === DELETED ? undefined : version)) continue;
      yield `${life.name} lacks ${named(key, version)}, which a survivor had`;
    }
  }
}

/** If instances close and one of them always serves, no write or deletion is lost at all. */
function* gracefulHandOver(history: History, ends: readonly FinalState[]): Iterable<string> {
  for (const { by, key, version, calledAt } of history.writes) {
    const lacking = ends.find(({ map }) => !reflects(history, key, map.get(key) ?? 0, version));
    if (lacking === undefined || !history.isGraceful || !history.isContinuous(calledAt)) continue;
    yield `${lacking.life.name} lacks ${named(key, version)}, which ${by.name} wrote at ${ms(calledAt)}`;
  }
}

/** A process gets each message once, and those of one publisher in order. */
function* messagesOnce({ lives }: History): Iterable<string> {
  for (const { name, received } of lives) {
    for (const [origin, numbers] of received) {
      const at = numbers.findIndex((number, i) => i > 0 && number <= numbers[i - 1]!);
      if (at > 0) yield `${name} got message ${numbers[at]} of ${origin} after ${numbers[at - 1]}`;
    }
  }
}

/**
 * From `topic.ready()` on, a subscriber gets every message or is told that it has missed it, unless the publisher and
 * all receivers were killed. A subscriber that ends is judged up to the last message that it got.
 */
function* messagesOrReport(history: History): Iterable<string> {
  const lastAt = (life: Life, origin: Life) => life.received.get(origin.name)?.at(-1) ?? -1;
  for (const origin of history.lives) {
    const known = Math.max(...history.survivors.map((life) => lastAt(life, origin)));
    const last = origin.survives || history.isGraceful ? origin.published.length - 1 : known;
    for (const life of history.lives) {
      const got = new Set(life.received.get(origin.name));
      const due = life.survives ? last : lastAt(life, origin);
      const lacking = origin.published.flatMap((at, number) => {
        return at > life.topicReadyAt && number <= due && !got.has(number) ? number : [];
      });
      const reported = life.missed.get(origin.name) ?? 0;
      if (lacking.length <= reported) continue;
      yield `${life.name} lacks the messages ${lacking.join(", ")} of ${origin.name}, and was told of ${reported}`;
    }
  }
}

/** `presence.ready()` resolves with the entries of every instance that serves throughout the wait. */
function* completePresence({ lives }: History): Iterable<string> {
  for (const { name, process, presenceReadyAt, firstPresent } of lives) {
    for (const other of lives) {
      if (!other.serves(process.startedAt, presenceReadyAt)) continue;
      if (firstPresent.includes(other.name)) continue;
      yield `presence.ready() resolved on ${name} at ${ms(presenceReadyAt)} without ${other.name}`;
    }
  }
}

/** In the end, every survivor lists exactly what the survivors track. */
function* presenceConverges(history: History, ends: readonly FinalState[]): Iterable<string> {
  const tracked = history.survivors.flatMap((life) => life.tracked);
  for (const { life, present } of ends) {
    if (present.toSorted().join() === tracked.toSorted().join()) continue;
    yield `${life.name} lists ${present.join(" ")} instead of ${tracked.join(" ")}`;
  }
}

/** A run of the job ends before the next run starts. */
function* oneJobAtATime({ jobRuns }: History): Iterable<string> {
  for (const [i, { by, from }] of jobRuns.entries()) {
    const other = jobRuns
      .slice(0, i)
      .find((run) => Math.min(run.to, run.by.process.exitedAt) > from);
    if (other)
      yield `the job started on ${by.name} at ${ms(from)} while it ran on ${other.by.name}`;
  }
}

/** No loss excuses a fencing token that does not grow, because the wall clocks are right. */
function* tokensGrow({ jobRuns }: History): Iterable<string> {
  for (const [i, { by, from, token }] of jobRuns.entries()) {
    const earlier = jobRuns[i - 1]?.token ?? -Infinity;
    if (token <= earlier)
      yield `${by.name} got the token ${token} at ${ms(from)}, after ${earlier}`;
  }
}

function* jobResumes({ jobRuns }: History): Iterable<string> {
  if (!jobRuns.some(({ by, to }) => by.survives && to === Infinity)) yield "the job runs nowhere";
}

/** A tick runs once as long as an instance or the database remembers it. */
function* noTickTwice(history: History): Iterable<string> {
  const runs = history.ticks.filter(({ ranAt }) => ranAt !== undefined);
  for (const first of runs) {
    for (const second of runs) {
      if (second === first || second.slot !== first.slot || second.ranAt! < first.ranAt!) continue;
      if (history.mayForget(first.ranAt!, second.ranAt!)) continue;
      yield `${first.slot} ran on ${first.by.name} at ${ms(first.ranAt!)} and on ${second.by.name} at ${ms(second.ranAt!)}`;
    }
  }
}

/** A tick for which an instance stays runs, unless its skip is reported, or an instance that may have been chosen is killed before its answer. */
function* noTickLost(history: History): Iterable<string> {
  const { ticks, hasDatabase } = history;
  for (const slot of new Set(ticks.map((tick) => tick.slot))) {
    const asked = ticks.filter((tick) => tick.slot === slot);
    if (asked.some(({ ranAt }) => ranAt !== undefined)) continue;
    if (asked.some(({ by, answeredAt }) => by.process.wasKilled && answeredAt === undefined))
      continue;
    const stayed = asked.find(
      ({ by, answeredAt = Infinity }) => answeredAt <= by.process.stoppingAt,
    );
    // With a database, only a fault of the database may skip a tick, and the instance whose claim is in doubt reports it.
    const isReported = (hasDatabase ? asked : [stayed]).some((tick) => {
      return tick?.by.troubles.some(({ code, at }) => {
        const hasCause = !hasDatabase || history.isFaulty(tick.askedAt, at);
        return code === "ERR_TICK_SKIPPED" && at >= tick.askedAt && hasCause;
      });
    });
    if (stayed && !isReported)
      yield `${slot} ran nowhere, though ${stayed.by.name} asked at ${ms(stayed.askedAt)}`;
  }
}

const hasSucceeded = (call: SessionCall): boolean => {
  return call.returnedAt !== undefined && call.error === undefined;
};

/** The calls of an action that had succeeded before a read of the same session began. */
function before(calls: readonly SessionCall[], action: string, read: SessionCall) {
  return calls.find((call) => {
    const isSame = call.id === read.id && call.action === action;
    return isSame && hasSucceeded(call) && call.callsBeforeReturn! <= calls.indexOf(read);
  });
}

/** The reads that have not found a session between its login and its logout. */
function* lostLogins(history: History): Iterable<{ login: SessionCall; read: SessionCall }> {
  const calls = history.sessionCalls;
  for (const read of calls.filter((call) => hasSucceeded(call) && call.isFound === false)) {
    const login = before(calls, "login", read);
    if (login === undefined) continue;
    const isLoggedOut = calls.some(({ id, action, calledAt }) => {
      return id === read.id && action === "logout" && calledAt <= read.returnedAt!;
    });
    if (!isLoggedOut) yield { login, read };
  }
}

/** A login is known everywhere until its logout: with a database always, otherwise as long as an instance serves. */
function* loginsHold(history: History): Iterable<string> {
  for (const { login, read } of lostLogins(history)) {
    if (history.mayForget(login.returnedAt!, read.returnedAt!)) continue;
    yield `${read.by.name} lacks session ${read.id} at ${ms(read.calledAt)}, which was saved at ${ms(login.returnedAt!)}`;
  }
}

/** A lost login is reported, unless all instances that knew of the session store have exited. */
function* lossesAreReported(history: History): Iterable<string> {
  const reports = history.lives.flatMap(({ troubles }) => troubles);
  for (const { login, read } of lostLogins(history)) {
    const [from, to] = [login.calledAt, read.returnedAt!];
    if (!history.isWitnessed(from, to)) continue;
    const isReported = reports.some(({ code, at }) => LOSSES.has(code) && from <= at && at <= to);
    if (!isReported) yield `session ${read.id} was lost before ${ms(to)} without a report`;
  }
}

/** With a database no ring loses state that matters, so no instance says otherwise. */
function* noLossReported({ lives }: History): Iterable<string> {
  for (const { name, troubles } of lives) {
    for (const { code, message, at } of troubles) {
      if (code === "ERR_MEMORY_LOST") yield `${name} at ${ms(at)}: ${message}`;
    }
  }
}

/** A logout holds everywhere as soon as `destroy` has called back. */
function* logoutsHold({ sessionCalls: calls }: History): Iterable<string> {
  for (const read of calls.filter((call) => hasSucceeded(call) && call.isFound === true)) {
    const logout = before(calls, "logout", read);
    if (logout === undefined) continue;
    yield `${read.by.name} accepts session ${read.id} at ${ms(read.calledAt)}, which was destroyed at ${ms(logout.returnedAt!)}`;
  }
}

/** In the end, the session store answers on every instance, without an operator. */
function* sessionsResume(_: History, ends: readonly FinalState[]): Iterable<string> {
  for (const { life, sessionError } of ends) {
    if (sessionError !== undefined) yield `${life.name}: ${sessionError}`;
  }
}

/** No call fails on an instance that serves. Calls of the session store may fail when other instances are killed; with a database, `failuresHaveCauses` judges them. */
function* noFailedCall(history: History): Iterable<string> {
  const failures = [...history.errors];
  for (const { by, error: message, returnedAt: at } of history.sessionCalls) {
    if (history.isGraceful && message !== undefined && at !== undefined)
      failures.push({ by, message, at });
  }
  for (const { by, message, at } of failures) {
    if (at < by.process.stoppingAt) yield `${by.name} at ${ms(at)}: ${message}`;
  }
}
