import { expect, test } from "vitest";
import { isAlike } from "./stored-session.ts";

test.each([
  [{ a: 1, b: 2 }, { b: 2, a: 1 }, true],
  [{ a: 1, b: 2 }, { b: 1, a: 2 }, false],
  [{ cookie: { path: "/", list: [1] } }, { cookie: { list: [1], path: "/", expires: null } }, true],
  [{ cookie: { path: "/" } }, { cookie: { path: "/", secure: true } }, false],
  [{ a: 1, b: 2 }, { a: 1 }, false],
  [{ a: 1, b: 2 }, { a: 1, c: 2 }, false],
  [{ cookie: null }, {}, true],
])("the sessions %j and %j are alike: %s", (one: object, other: object, expected) => {
  const first = { session: one, until: 100 };
  const second = { session: other, until: 100 };
  expect([isAlike(first, second, 0), isAlike(second, first, 0)]).toEqual([expected, expected]);
});
