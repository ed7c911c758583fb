import { expect, test } from "vitest";
import { numbered, Save } from "./retried-saves.ts";
import type { StoredSession } from "./stored-session.ts";

const UNTIL = 1_800_000_000_000;

function write(user: string | null, replaced?: StoredSession): StoredSession {
  const session = { user, cookie: {} };
  return numbered({ session, until: UNTIL }, replaced);
}

/** A login whose answer was lost. */
function unansweredLogin() {
  const before = write(null);
  const login = write("ann", before);
  const save = new Save();
  save.attempt(before, login);
  save.unanswered();
  const retry = (stored: StoredSession): boolean => save.attempt(stored, write("ann", stored));
  return { before, login, save, retry };
}

test("writes of the same data differ, and move the expiry by less than a millisecond", () => {
  const all = [write(null)];
  while (all.length < 1024) all.push(write(null, all.at(-1)));
  const ends = all.map((stored) => (JSON.parse(JSON.stringify(stored)) as StoredSession).until);
  expect(new Set(ends).size).toBe(1024);
  expect(new Set(ends.map(Math.floor))).toEqual(new Set([UNTIL]));
});

test("a save is repeated only if its attempt has certainly not committed", () => {
  const { before, login, save, retry } = unansweredLogin();
  const other = write("bob", before);
  expect([before, login, other].map(retry)).toEqual([true, false, true]);
  save.received(other);
  expect(retry(write("eve", other))).toBe(true);
});

test("a save fails if a logout may have followed it, and succeeds if it has seen its own write", () => {
  const { login, save, retry } = unansweredLogin();
  const logout = write(null, login);
  expect(() => retry(logout)).toThrow("The save may have taken effect");
  save.received(login);
  expect(retry(logout)).toBe(false);
});

test("a save succeeds without a write if the session still has its data", () => {
  const { login, retry } = unansweredLogin();
  expect(retry(write("ann", login))).toBe(false);
});
