/**
 * The format in which the map stores a session, and the checks that decide whether a save needs a
 * write.
 * @module
 */
import { createHash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { HearsayError } from "hearsay";
import { jsonText } from "hearsay/internal";

export type Cookie = Readonly<Record<string, unknown>>;

/** A session as JSON. Both frameworks keep the session's expiry in its cookie. */
export interface SessionJson {
  readonly cookie?: Cookie;
  /**
   * Since `@fastify/session` 11.2, `regenerate` keeps the id in the store and changes the
   * generation.
   */
  readonly __fastifySessionMetadata?: { readonly generation?: string };
}

export interface StoredSession {
  /** The session data, which is absent after a logout. */
  readonly session?: SessionJson;
  /**
   * The time at which the session expires, in milliseconds since 1970, on the clock that expires
   * the map's values. See `numbered` for the fractional part.
   */
  readonly until: number;
  /**
   * The time of the id's latest logout, on the same clock. The next session with this id keeps the
   * field. Version 0.6 does not write it.
   */
  readonly loggedOutAt?: number;
}

/** A session that a framework saves. */
export type NextSession = Required<Omit<StoredSession, "loggedOutAt">>;

/**
 * A later expiry is written only once it differs from the stored expiry by this fraction of the
 * lifetime, so most requests need no write. A session can therefore expire early by at most this
 * fraction.
 */
const SLACK = 0.1;

const METADATA = "__fastifySessionMetadata";

/** The property of a session that holds its `LoadedSession`. */
export const LOADED = "__hearsayLoaded";

/** Fields of a cookie that change with each request. */
const MOVING = new Set(["expires", "originalExpires", "originalMaxAge"]);

const HANDLE = /^hearsay-handle:([\w-]{43})$/u;

/**
 * Returns the map key for a session id. The id is a credential, so the map, its messages and its
 * errors contain only a hash.
 * @throws HearsayError `ERR_OPTION` for a handle, which must not work as a credential
 */
export function keyOf(id: string): string {
  if (HANDLE.test(id)) {
    const message =
      "id: expected the id of a session, got a handle from all(), which only destroy() accepts";
    throw new HearsayError("ERR_OPTION", message);
  }
  return createHash("sha256").update(id).digest("base64url");
}

/** Returns the handle that is used as the `id` of a listed session. */
export function handleOf(key: string): string {
  return `hearsay-handle:${key}`;
}

export function keyOfIdOrHandle(id: string): string {
  return HANDLE.exec(id)?.[1] ?? keyOf(id);
}

/**
 * Returns the generation as `@fastify/session` defines it: the generation in the session's
 * metadata, or else the session id.
 */
export function generationOf(id: string, session: SessionJson): string {
  return session[METADATA]?.generation ?? id;
}

/**
 * @param ttlMs the lifetime of a session whose cookie has no expiry
 * @param offsetMs how far a test's fake `Date` is ahead of this machine's clock
 * @param aheadMs how far this machine's clock is ahead of `nowMs`
 */
export function storedOf(
  id: string,
  given: object,
  nowMs: number,
  ttlMs: number,
  offsetMs: number,
  aheadMs: number,
): NextSession {
  const session = withCookieMoved(JSON.parse(jsonText(given)) as SessionJson, -aheadMs);
  // The first generation equals the session id, which must not be stored. Omitting the metadata has
  // the same meaning.
  if (METADATA in session && generationOf(id, session) === id)
    Reflect.deleteProperty(session, METADATA);
  // A deep copy of a session turns this property into an empty object.
  if (LOADED in session) Reflect.deleteProperty(session, LOADED);
  const until = expiryOf(session.cookie) - offsetMs;
  return { session, until: Number.isNaN(until) ? nowMs + ttlMs : until };
}

/**
 * Converts the cookie's expiry to another clock, because frameworks compare the expiry with the
 * clock of their own machine.
 */
export function withCookieMoved(session: SessionJson, ms: number): SessionJson {
  if (ms === 0) return session;
  const expires: string | null = new Date(expiryOf(session.cookie) + ms).toJSON();
  return expires === null ? session : { ...session, cookie: { ...session.cookie, expires } };
}

export function sessionOf(stored: StoredSession | undefined, nowMs: number): SessionJson | null {
  return stored !== undefined && stored.until > nowMs ? (stored.session ?? null) : null;
}

/** Whether the stored session expires at about the same time as `next`. */
export function endsAlike(
  stored: StoredSession | undefined,
  next: StoredSession,
  nowMs: number,
): boolean {
  if (stored?.session === undefined) return false;
  // A cookie without an expiry lasts until the browser closes, regardless of when the store drops
  // the session, so adding or removing the expiry is always a change.
  if (!stored.session.cookie?.["expires"] !== !next.session?.cookie?.["expires"]) return false;
  return Math.abs(next.until - stored.until) < SLACK * (next.until - nowMs);
}

/** Whether the two sessions are equal except for a small difference in their expiry. */
export function isAlike(
  stored: StoredSession | undefined,
  next: StoredSession,
  nowMs: number,
): boolean {
  return (
    endsAlike(stored, next, nowMs) &&
    hasSameAttributes(stored?.session?.cookie ?? {}, next.session?.cookie ?? {}) &&
    areSameFields(fieldsOf(stored?.session), fieldsOf(next.session))
  );
}

/**
 * Whether `next` differs from `earlier` by more than the later expiry that every request gives a
 * cookie.
 */
export function isCookieChanged(earlier: Cookie, next: Cookie = {}): boolean {
  if (!hasSameAttributes(earlier, next)) return true;
  const [before, after] = [earlier, next].map((cookie) => Number(cookie["originalMaxAge"] ?? 0));
  if (!before || !after) return before !== after || !Object.is(expiryOf(earlier), expiryOf(next));
  // express-session recomputes `originalMaxAge` from the clock, so the value drifts.
  const slackMs = SLACK * Math.abs(before);
  return Math.abs(after - before) > slackMs || expiryOf(next) < expiryOf(earlier) - slackMs;
}

/** Returns the application's data in a session as JSON, for `areSameFields`. */
export function fieldsOf(session: SessionJson = {}): string {
  const { cookie: _, ...fields } = session;
  return JSON.stringify(fields);
}

/**
 * Compares two results of `fieldsOf`. The order of the top-level fields is ignored, because the
 * frameworks change it when they load a session.
 */
export function areSameFields(one: string, other: string): boolean {
  if (one === other) return true;
  // The spread puts the values of `other` into the field order of `one`. Equal lengths rule out
  // missing fields.
  return (
    one.length === other.length &&
    JSON.stringify({ ...JSON.parse(one), ...JSON.parse(other) }) === one
  );
}

function hasSameAttributes(one: Cookie, other: Cookie): boolean {
  const isSame = (name: string): boolean =>
    one[name] === other[name] || MOVING.has(name) || isDeepStrictEqual(one[name], other[name]);
  return Object.keys(one).every(isSame) && Object.keys(other).every(isSame);
}

/** Returns the cookie's expiry in milliseconds since 1970, or `NaN` if it has none. */
function expiryOf(cookie: Cookie | undefined): number {
  const expires = cookie?.["expires"];
  return typeof expires === "string" ? Date.parse(expires) : Number.NaN;
}
