import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { DotSet } from "./dots.ts";
import type { Dot } from "./dots.ts";

const dots = fc.array(
  fc.record({ replica: fc.constantFrom("ann", "bob"), number: fc.integer({ min: 1, max: 24 }) }),
  { maxLength: 30 },
);

/** The dumb version: a set of texts. */
function keysOf(some: Iterable<Dot>): Set<string> {
  return new Set(Array.from(some, ({ replica, number }) => `${replica} ${number}`));
}

test("a set of dots behaves like a set of strings under all operations", async () => {
  await fc.assert(
    fc.property(dots, dots, (some, others) => {
      const [a, b] = [DotSet.of(some), DotSet.of(others)];
      const [left, right] = [keysOf(some), keysOf(others)];
      expect(keysOf(a)).toEqual(left);
      expect(a.size).toBe(left.size);
      expect(keysOf(a.minus(b))).toEqual(new Set([...left].filter((key) => !right.has(key))));
      expect(keysOf(a.intersection(b))).toEqual(new Set([...left].filter((key) => right.has(key))));
      expect(a.covers(b)).toBe([...right].every((key) => left.has(key)));
      for (const { replica, number } of others) {
        expect(a.has(replica, number)).toBe(left.has(`${replica} ${number}`));
      }
      a.addAll(b);
      expect(keysOf(a)).toEqual(new Set([...left, ...right]));
      expect(DotSet.from(a.toRuns()).toRuns()).toEqual(a.toRuns());
    }),
  );
});

test("what touches is one run, in whatever order it came", () => {
  const seen = new DotSet();
  for (const number of [5, 1, 2, 4, 8, 3]) seen.add("ann", number);
  expect(seen.toRuns()).toEqual([["ann", [1, 5, 8, 8]]]);
  expect(seen.runCount).toBe(2);
  expect(seen.highest("ann")).toBe(8);
});

describe("a set of dots that is bounded", () => {
  const set = DotSet.from([
    ["ann", [1, 3, 5, 6]],
    ["bob", [2, 2, 4, 4]],
    ["cee", [1, 9]],
  ]);
  set.renew("ann");

  test("drops the replicas that wrote longest ago", () => {
    const left = DotSet.from(set.inOrder());
    left.dropOldest(1, "bob");
    expect([left.inOrder(), left.runCount]).toEqual([[["bob", [2, 2, 4, 4]]], 2]);
    const two = DotSet.from(set.inOrder());
    two.dropOldest(2, "dan");
    expect(two.inOrder().map(([replica]) => replica)).toEqual(["cee", "ann"]);
  });

  test("drops runs of the replicas that wrote longest ago, and adds no dot", () => {
    const runs = [1, 2, 4, 4, 6, 7];
    const left = DotSet.from([
      ["bob", runs],
      ["ann", runs],
    ]);
    left.dropRuns(5);
    expect(left.toRuns()).toEqual([
      ["ann", runs],
      ["bob", [1, 2, 6, 7]],
    ]);
  });
});

test("dots that are added to many runs give the same set, however many come at once", () => {
  const all = Array.from({ length: 6000 }, (_, i) => ({
    replica: "ann",
    number: 1 + ((i * i) % 5003),
  }));
  const whole = DotSet.of(all);
  for (const count of [1, 20, 500]) {
    const set = new DotSet();
    for (let i = 0; i < all.length; i += count) set.addDots(all.slice(i, i + count));
    set.addAll(set);
    expect([set.toRuns(), set.runCount]).toEqual([whole.toRuns(), whole.runCount]);
  }
});
