import { expect, test } from "vitest";
import { LeasedViewSource } from "./leased-view-source.ts";

const KEYS = Array.from({ length: 60 }, (_, i) => `key ${i}`);
const member = (name: string, weight = 1, settledWeight = weight, run = 1) => ({
  name,
  run,
  weight,
  settledWeight,
});
const [A, B] = [member("a"), member("b")];

/** The keys for which `a` may act. */
function keysOf(members: object[], committed = members): string[] {
  const group = {
    mayAct: true,
    isMember: true,
    state: { run: 1, replicated: { members }, committed },
  };
  const { view, earlier } = new LeasedViewSource(group as never, "a").current();
  return KEYS.filter((key) => [view, ...earlier].every(({ owners }) => owners.owner(key) === "a"));
}

test("a node gives up keys at once, and gains keys only when the change is committed and settled", () => {
  const half = keysOf([A, B]);
  expect(half.length).toBeLessThan(keysOf([member("a", 4), B]).length);
  expect(keysOf([A], [A, B])).toEqual(half);
  expect(keysOf([A, B], [A])).toEqual(half);
  expect(keysOf([member("a", 4, 1), B])).toEqual(half);
  expect(keysOf([A, member("b", 0, 1)])).toEqual(half);
  expect(keysOf([A, member("b", 1, 0)])).toEqual(half);
});

test("a node has no keys while the view has an earlier run of it", () => {
  expect(keysOf([member("a", 1, 1, 2), B])).toEqual([]);
});
