/**
 * Stores sessions in a durable map, or in a map with a policy. Each call is answered by the
 * database or by the map's leader, whose leadership is backed by a quorum of the instances. No
 * instance answers from a stale replica, so there is nothing to repair after a partition.
 * @see docs/adapters/sessions.md
 * @module
 */
import { HearsayError } from "hearsay";
import type { ReadyOptions, ReplicatedMap, RingPolicy } from "hearsay";
import { abortable, DAY_MS, HOUR_MS, MINUTE_MS, option, optionTable } from "hearsay/internal";
import type { OptionTable } from "hearsay/internal";
import { pause } from "../node/calls.ts";
import { passedOption } from "../node/option-rows.ts";
import { fakeDateOffsetMs } from "../node/platform.ts";
import { endWithNode, expiryNowMs } from "../node/program-node.ts";
import type { ProgramNode } from "../node/program-node.ts";
import { LoadedSession } from "./loaded-session.ts";
import { isLoggedOut, isLoggedOutRecently, LOGOUT_MS, logoutOf, withLogout } from "./logouts.ts";
import type { Origin } from "./logouts.ts";
import { PendingCalls } from "./pending-calls.ts";
import { numbered, PendingSaves, SaveUnknownError } from "./retried-saves.ts";
import type { Save } from "./retried-saves.ts";
import {
  endsAlike,
  generationOf,
  handleOf,
  isAlike,
  isCookieChanged,
  keyOf,
  keyOfIdOrHandle,
  sessionOf,
  storedOf,
  withCookieMoved,
} from "./stored-session.ts";
import type { NextSession, SessionJson, StoredSession } from "./stored-session.ts";

/** Options of a store for sessions. */
export interface SessionOptions {
  /**
   * Instances with the same name share their sessions. If several applications share a cluster,
   * give each application its own name.
   * @default "sessions"
   */
  readonly name?: string;
  /**
   * Keeps the sessions in memory, and decides which side of a partition continues.
   * @default none if the node has a `database`, which then keeps the sessions; otherwise
   * "listed-majority"
   */
  readonly policy?: RingPolicy;
  /**
   * The lifetime in milliseconds of an unused session whose cookie has no `maxAge`.
   * @default 86400000, a day
   */
  readonly ttlMs?: number;
  /** How long a call waits for the database or a quorum, in milliseconds. @default 10000 */
  readonly timeoutMs?: number;
}

type Settings = Required<Omit<SessionOptions, "policy">> & {
  readonly policy: RingPolicy | undefined;
};

type ListedSession = SessionJson & { readonly id: string };

/** Returns the value to write, or `undefined` to keep the stored value and its time to live. */
type Change = (stored: StoredSession | undefined) => StoredSession | undefined;

/** The error that is thrown to abort an update of the map. */
const NO_WRITE = new Error("the session needs no write");

/** The maximum time to live of a value in a map. */
const YEAR_MS: number = 365 * DAY_MS;
/**
 * The lifetime of the tombstone for an id that has no session. It is short because anonymous
 * requests can destroy any number of such ids.
 */
const UNSAVED_LOGOUT_MS: number = MINUTE_MS;
/**
 * The number of sessions that `clear` ends, or that a listing reads, concurrently. It is large
 * enough to hide the round-trip latency.
 */
const CALLS_AT_ONCE = 256;

/** @internal */
export const SESSION_OPTIONS: OptionTable<Settings> = optionTable<Settings>(
  {
    name: option.rule("text", (value) => typeof value === "string" && value !== "", "sessions"),
    policy: passedOption("the policy of a ring", undefined),
    // The default is the same as in connect-redis.
    ttlMs: option.integer(1, YEAR_MS, DAY_MS),
    // The default is long enough for a failover.
    timeoutMs: option.integer(1, HOUR_MS, 10_000),
  },
  { group: "options" },
);

export class Sessions {
  /**
   * Ends the pending calls, transfers the sessions, and closes the node if the adapter created it.
   */
  readonly close: () => Promise<void>;
  readonly #program: ProgramNode;
  readonly #map: ReplicatedMap<StoredSession>;
  readonly #calls: PendingCalls;
  readonly #saves: PendingSaves;
  /** The origins of framework session objects that have no `LoadedSession`. */
  readonly #origins = new WeakMap<object, Origin>();
  /**
   * The key and origin of each result of `get` and `all`. The result's cookie is registered too,
   * because a shallow copy of the result shares the cookie.
   */
  readonly #reads = new WeakMap<object, { readonly key: string; readonly origin: Origin }>();
  readonly #isDurable: boolean;
  readonly #ttlMs: number;
  readonly #timeoutMs: number;

  constructor(program: ProgramNode, { name, policy, ttlMs, timeoutMs }: Settings) {
    // The library recognizes this prefix, and does not load such a map from the database.
    const store = `hearsay.sessions ${name}`;
    this.#program = program;
    const durable = policy === undefined && program.node.hasDatabase;
    // A durable map needs the policy only during the rolling deployment that adds the database.
    this.#map = program.node.map(store, {
      durable,
      policy: policy ?? "listed-majority",
      forwardUpdates: durable,
    });
    this.#calls = new PendingCalls(name);
    this.#saves = new PendingSaves(this.#map);
    this.#isDurable = durable;
    this.#ttlMs = ttlMs;
    this.#timeoutMs = timeoutMs;
    this.close = endWithNode(program, store, async () => {
      await this.#calls.close(program.platform);
      // Without votes on disk, an instance that closes while others keep running deletes its
      // snapshot, because nothing else would show that the snapshot is outdated.
      await this.#map.close();
    });
  }

  /**
   * Resolves when this instance can read sessions and, without a database, has a copy of all
   * sessions.
   */
  async ready(options?: ReadyOptions): Promise<void> {
    const ended = new AbortController();
    const answered = (): Promise<unknown> => this.#latest("", HOUR_MS, ended.signal);
    try {
      await this.#calls.run(async () => {
        await this.#map.ready(options);
        await abortable(answered, { signal: options?.signal });
      });
    } finally {
      ended.abort();
    }
  }

  get(id: string): Promise<SessionJson | null> {
    return this.#calls.run(async () => {
      const key = keyOf(id);
      const stored = await this.#latest(key);
      const session = this.#forFramework(stored);
      return session && this.#noteRead(key, stored, session);
    });
  }

  /** Returns the record to attach to the framework's object for a result of `get`. */
  loaded(id: string, session: SessionJson): LoadedSession {
    return new LoadedSession(id, session, this.#reads.get(session)?.origin);
  }

  /**
   * Makes shallow copies of a result of `get` or `all` recognizable. Call it again if a framework
   * replaces the cookie.
   */
  noteCookie(session: SessionJson): void {
    const read = this.#reads.get(session);
    const { cookie } = session;
    if (read && cookie && typeof cookie === "object") this.#reads.set(cookie, read);
  }

  /**
   * Records that a framework has created a session, unless the store has seen the object before.
   * Earlier logouts do not end a newly created session.
   */
  created(session: object): void {
    if (!this.#origins.has(session)) this.#origins.set(session, { createdAt: this.#nowMs });
  }

  /**
   * @throws Error with the code `ENOENT` if the save adds or changes data, and a logout has ended
   * the session
   */
  set(id: string, session: object): Promise<void> {
    return this.#calls.run(() => this.#set(id, session));
  }

  /**
   * Replaces a session atomically, if it exists and has the expected generation.
   * @throws Error with the code `ENOENT` otherwise
   */
  compareAndSet(id: string, expected: string, session: object): Promise<void> {
    return this.#calls.run(() => this.#compareAndSet(id, expected, session));
  }

  /** Changes the expiry of a session that exists. */
  touch(id: string, session: { readonly cookie?: unknown }): Promise<void> {
    return this.#calls.run(() => {
      const next = this.#storedOf(id, { cookie: session.cookie });
      return this.#renew(keyOf(id), next, LoadedSession.of(id, session), "touch");
    });
  }

  /** @param id a session id, or the handle of a listed session */
  destroy(id: string): Promise<void> {
    return this.#calls.run(() => this.#end(keyOfIdOrHandle(id)));
  }

  all(): Promise<ListedSession[]> {
    return this.#calls.run(async () => {
      const listed: ListedSession[] = [];
      for await (const page of this.#pages()) {
        for (const [key, stored] of page) {
          const session = this.#forFramework(stored);
          if (session === null) continue;
          listed.push(this.#noteRead(key, stored, { ...session, id: handleOf(key) }));
        }
      }
      return listed;
    });
  }

  length(): Promise<number> {
    return this.#calls.run(async () => {
      let count = 0;
      for await (const page of this.#pages()) {
        const nowMs = this.#nowMs;
        count += page.filter(([, stored]) => sessionOf(stored, nowMs) !== null).length;
      }
      return count;
    });
  }

  clear(): Promise<void> {
    return this.#calls.run(async () => {
      for await (const page of this.#pages()) {
        const keys = page.flatMap(([key, { session }]) => (session ? key : []));
        while (keys.length > 0) {
          await Promise.all(keys.splice(-CALLS_AT_ONCE).map((key) => this.#end(key)));
        }
      }
    });
  }

  async #set(id: string, session: object): Promise<void> {
    const key = keyOf(id);
    const next = this.#storedOf(id, session);
    // A framework saves instances of its own class, and may do so at the end of a request that
    // began before a logout.
    const isPlain = isPlainObject(session);
    const loaded = LoadedSession.of(id, session);
    if (loaded?.isReadOnly(next.session) && !isPlain) return this.#renew(key, next, loaded, "save");
    if (next.until <= this.#nowMs) return this.#end(key);
    const origin = isPlain
      ? (loaded?.origin ?? this.#originOfRead(key, session))
      : this.#originOf(id, session);
    let replaced: StoredSession | undefined;
    const isCurrent = (stored: StoredSession | undefined): boolean => {
      replaced = stored;
      // An object of unknown origin may be a deep copy of the session that was logged out.
      if (origin === undefined && isLoggedOutRecently(stored, this.#nowMs)) return false;
      return !isLoggedOut(origin, stored);
    };
    if (!(await this.#isStored(key, (old) => isCurrent(old) && isAlike(old, next, this.#nowMs)))) {
      await this.#updateOnce(key, next.until, (stored) => {
        if (isCurrent(stored)) return next;
        // The logout has already removed this data, as when two logouts overlap.
        if (!isPlain && loaded?.hasOnlyRemoved(next.session)) return undefined;
        throw new SessionGoneError();
      });
    }
    if (isCurrent(replaced)) this.#origins.set(session, { loggedOutAt: logoutOf(replaced) });
  }

  #noteRead<Read extends SessionJson>(
    key: string,
    stored: StoredSession | undefined,
    session: Read,
  ): Read {
    this.#reads.set(session, { key, origin: { loggedOutAt: logoutOf(stored) } });
    this.noteCookie(session);
    return session;
  }

  /**
   * Returns the origin if the object, or its cookie, was read from this key, and otherwise
   * `undefined`.
   */
  #originOfRead(key: string, session: SessionJson): Origin | undefined {
    const read = this.#reads.get(session) ?? this.#reads.get(session.cookie ?? session);
    return read?.key === key ? read.origin : undefined;
  }

  #originOf(id: string, session: object): Origin | undefined {
    return LoadedSession.of(id, session)?.origin ?? this.#origins.get(session);
  }

  async #compareAndSet(id: string, expected: string, session: object): Promise<void> {
    const key = keyOf(id);
    const next = this.#storedOf(id, session);
    const origin = this.#originOf(id, session);
    const matches = (stored?: StoredSession, generation: string = expected): boolean => {
      const current = sessionOf(stored, this.#nowMs);
      if (current === null || isLoggedOut(origin, stored)) return false;
      // `regenerate` saves a new object, which has no record of the session that it replaces.
      if (origin === undefined) this.#origins.set(session, { loggedOutAt: logoutOf(stored) });
      return generationOf(id, current) === generation;
    };
    const loaded = LoadedSession.of(id, session);
    if (loaded?.isReadOnly(next.session)) {
      if (!matches(await this.#latest(key))) throw new SessionGoneError();
      return this.#renew(key, next, loaded, "save", matches);
    }
    if (await this.#isStored(key, (old) => matches(old) && isAlike(old, next, this.#nowMs))) return;
    const written = next.until > this.#nowMs ? next : { until: this.#nowMs + LOGOUT_MS };
    let wasSent = false;
    await this.#updateOnce(key, written.until, (stored) => {
      if (matches(stored)) {
        wasSent = true;
        return written;
      }
      // A retry that finds the new generation must not overwrite later changes of that generation.
      if (wasSent && matches(stored, generationOf(id, next.session))) return undefined;
      throw new SessionGoneError();
    });
  }

  get #nowMs(): number {
    return expiryNowMs(this.#program, this.#isDurable);
  }

  /**
   * How far this machine's clock is ahead of `#nowMs`. The value is 0 unless the clock is wrong.
   */
  get #aheadMs(): number {
    const { node, platform } = this.#program;
    const wallMs = platform.wallMs();
    return wallMs - node.expiryTime(wallMs, this.#isDurable);
  }

  #forFramework(stored: StoredSession | undefined): SessionJson | null {
    const session = sessionOf(stored, this.#nowMs);
    return session && withCookieMoved(session, this.#aheadMs);
  }

  #storedOf(id: string, session: object): NextSession {
    const offsetMs = fakeDateOffsetMs(this.#program.node);
    return storedOf(id, session, this.#nowMs, this.#ttlMs, offsetMs, this.#aheadMs);
  }

  /**
   * Returns whether the stored session passes `test`. The local replica may be stale, so it only
   * decides whether a read from the owner is worth trying to avoid a write.
   */
  async #isStored(key: string, test: (stored?: StoredSession) => boolean): Promise<boolean> {
    return test(this.#map.get(key)) && test(await this.#latest(key));
  }

  /**
   * Writes only the cookie and the expiry of an existing session. A request that has not changed
   * the cookie only extends the session, and does so only if no other request has changed the
   * cookie.
   * @param given the session as the request loaded it, if that is known
   * @param call the kind of call; a `"save"` of a changed cookie fails if the session no longer
   * exists
   */
  async #renew(
    key: string,
    next: NextSession,
    given: LoadedSession | undefined,
    call: "save" | "touch",
    matches: (stored: StoredSession) => boolean = () => true,
  ): Promise<void> {
    const { node } = this.#program;
    const { cookie } = next.session;
    const loaded = given && withCookieMoved({ cookie: given.cookie }, -this.#aheadMs).cookie;
    const isChanged =
      loaded !== undefined && given!.hasChangedCookie(isCookieChanged(loaded, cookie));
    if (!isChanged && endsAlike(this.#map.get(key), next, this.#nowMs)) return pause(node);
    const onlyExtends = loaded !== undefined && !isChanged;
    const isExpired = next.until <= this.#nowMs;
    if (isExpired && onlyExtends) return pause(node);
    const until = isExpired ? this.#nowMs + LOGOUT_MS : next.until;
    const change: Change = (stored) => {
      if (stored?.session === undefined || isLoggedOut(given?.origin, stored) || !matches(stored)) {
        if (isChanged && !isExpired && call === "save") throw new SessionGoneError();
        return undefined;
      }
      if (!isChanged && endsAlike(stored, next, this.#nowMs)) return undefined;
      if (
        onlyExtends &&
        (until <= stored.until || isCookieChanged(loaded, stored.session.cookie))
      ) {
        return undefined;
      }
      return isExpired
        ? { until }
        : { session: { ...stored.session, ...(cookie && { cookie }) }, until };
    };
    await (isChanged ? this.#updateOnce(key, until, change) : this.#update(key, until, change));
  }

  async #end(key: string): Promise<void> {
    if (!this.#map.has(key) && (await this.#endUnsaved(key))) return;
    const until = this.#nowMs + LOGOUT_MS;
    await this.#update(key, until, () => ({ until }));
  }

  /**
   * Writes a tombstone for a key that has no value. A first save that has failed can still commit
   * later, unless a tombstone makes its compare-and-swap fail.
   * @returns false if the key has a value, which stays unchanged
   */
  async #endUnsaved(key: string): Promise<boolean> {
    const until = this.#nowMs + UNSAVED_LOGOUT_MS;
    let isUnsaved = false;
    await this.#update(key, until, (stored) => {
      isUnsaved = stored === undefined;
      return isUnsaved ? { until } : undefined;
    });
    return isUnsaved;
  }

  /**
   * Yields pages that together contain every acknowledged session. Without a database, the only
   * page is this instance's replica.
   */
  async *#pages(): AsyncIterable<readonly (readonly [key: string, stored: StoredSession])[]> {
    do {
      await this.#latest("");
      await this.#map.ready();
    } while (!(await this.#catchUp()));
    // During the deployment that adds the database, a write reaches the database only after it has
    // been acknowledged.
    const keys = this.#map.checks.migratingKeys();
    const migrating = new Set(keys);
    while (keys.length > 0) {
      const reads = keys.splice(-CALLS_AT_ONCE).map(async (key) => {
        const stored = await this.#latest(key);
        return stored === undefined ? [] : [[key, stored] as const];
      });
      yield (await Promise.all(reads)).flat();
    }
    let after: string | undefined;
    do {
      const { entries, next } = await this.#map.scan(after);
      yield entries.filter(([key]) => !migrating.has(key));
      after = next;
    } while (after !== undefined);
  }

  /**
   * Pulls the acknowledged writes that this instance lacks: from the leader, or from all replicas
   * if the node lists no leader.
   */
  async #catchUp(): Promise<boolean> {
    const { node } = this.#program;
    const rings = this.#isDurable ? [] : node.rings();
    const leader = rings.find(({ name }) => name === `hearsay.maps/${this.#map.name}`)?.coordinator;
    return leader === node.name || this.#map.checks.catchUp(leader).catch(unconfirmed);
  }

  async #latest(
    key: string,
    timeoutMs = this.#timeoutMs,
    signal?: AbortSignal,
  ): Promise<StoredSession | undefined> {
    await this.#program.started;
    return this.#map.latest(key, { timeoutMs, signal }).catch(unconfirmed);
  }

  /**
   * Applies a change at most once, for changes that could undo another request's change if they
   * were applied twice.
   */
  #updateOnce(key: string, until: number, change: Change): Promise<void> {
    return this.#saves.run(key, (save) => this.#update(key, until, change, save));
  }

  async #update(key: string, until: number, change: Change, save?: Save): Promise<void> {
    await this.#program.started;
    const ttlMs = Math.min(Math.max(1, Math.ceil(until - this.#nowMs)), YEAR_MS);
    const changeOrAbort = (stored: StoredSession | undefined): StoredSession => {
      const next = change(stored);
      const written = next && numbered(withLogout(next, stored, this.#nowMs), stored);
      if (written === undefined || save?.attempt(stored, written) === false) throw NO_WRITE;
      return written;
    };
    const { platform } = this.#program;
    const endsAt = platform.now() + this.#timeoutMs;
    let timeoutMs = this.#timeoutMs;
    while (timeoutMs > 0) {
      try {
        await this.#map.update(key, changeOrAbort, { ttlMs, timeoutMs, optimistic: true });
        return;
      } catch (thrown) {
        if (thrown === NO_WRITE) return;
        const error = thrown as HearsayError;
        // A lost leader may have committed the write, so the retry may pass `change` its own
        // earlier result.
        if (error.code !== "ERR_UNANSWERED" || thrown instanceof SaveUnknownError)
          unconfirmed(error);
        save?.unanswered();
      }
      timeoutMs = Math.round(endsAt - platform.now());
    }
    const message = `no leader has answered within ${this.#timeoutMs} ms`;
    unconfirmed(new HearsayError("ERR_TIMEOUT", message));
  }
}

/** Also recognizes objects without a prototype, and those of another realm. */
function isPlainObject(value: object): boolean {
  return Object.getPrototypeOf(Object.getPrototypeOf(value) ?? value) === null;
}

class SessionGoneError extends Error {
  readonly code = "ENOENT";

  constructor() {
    super(
      "the session has expired, or was destroyed or regenerated, so it was not saved: start a new session",
    );
  }
}

function unconfirmed(cause: HearsayError): never {
  if (cause instanceof SessionGoneError) throw cause;
  if (cause.code === "ERR_HANDLER" || cause.code === "ERR_MESSAGE_TOO_LARGE") {
    // The code of the leader's error shows whether the session is too large or the map is full.
    const { code = cause.code } = (cause.cause ?? {}) as Partial<HearsayError>;
    throw new HearsayError(code, `the session was not stored: ${cause.message}`, { cause });
  }
  const message = `this instance cannot confirm the session: ${cause.message}`;
  throw new HearsayError(cause.code, message, { cause });
}
