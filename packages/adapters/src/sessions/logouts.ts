/**
 * Distinguishes a late save, which must not undo a logout, from a new login. Both have the same
 * session id if the application derives its ids instead of generating random ones.
 *
 * The stored value of an id records the time of its latest logout. A session object may be saved
 * only if it is newer than that logout: the object was loaded or saved with that logout time, or
 * was created after it.
 * @see docs/internals/adapters.md#sessions
 * @module
 */
import { HOUR_MS } from "hearsay/internal";
import type { StoredSession } from "./stored-session.ts";

/**
 * How long the tombstone of a logout is kept. It must outlast any request that read the session
 * before the logout.
 */
export const LOGOUT_MS: number = HOUR_MS;

/**
 * The origin of a framework's session object: its creation time, or the latest logout when it was
 * loaded or saved. Only the check of a session that was never stored compares the clocks of two
 * instances.
 */
export type Origin = { readonly createdAt: number } | { readonly loggedOutAt: number | undefined };

/**
 * Returns the time of the latest logout. A tombstone written by 0.6 has only an expiry, from which
 * the time is derived.
 */
export function logoutOf(stored: StoredSession | undefined): number | undefined {
  if (stored === undefined || stored.session !== undefined) return stored?.loggedOutAt;
  return stored.loggedOutAt ?? Math.floor(stored.until) - LOGOUT_MS;
}

/** Whether a logout has ended a session. Any tombstone ends a session of unknown origin. */
export function isLoggedOut(
  origin: Origin | undefined,
  stored: StoredSession | undefined,
): boolean {
  const at = logoutOf(stored);
  if (at === undefined) return false;
  if (origin !== undefined && "createdAt" in origin) return at > origin.createdAt;
  return stored?.session === undefined || (origin !== undefined && at !== origin.loggedOutAt);
}

/** Whether the id was logged out in the last hour, even if it has a new session by now. */
export function isLoggedOutRecently(stored: StoredSession | undefined, nowMs: number): boolean {
  return (logoutOf(stored) ?? -Infinity) > nowMs - LOGOUT_MS;
}

/** Adds the time of the latest logout to the value that replaces `stored`. */
export function withLogout(
  next: StoredSession,
  stored: StoredSession | undefined,
  nowMs: number,
): StoredSession {
  const loggedOutAt = next.session === undefined ? nowMs : logoutOf(stored);
  return loggedOutAt === undefined ? next : { ...next, loggedOutAt };
}
