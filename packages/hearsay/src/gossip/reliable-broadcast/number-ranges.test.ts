import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  areRanges,
  clipped,
  countOf,
  includes,
  intersection,
  union,
  without,
} from "./number-ranges.ts";
import type { Ranges } from "./number-ranges.ts";

const ALL = Array.from({ length: 30 }, (_, i) => i + 1);
const rangesOf = (numbers: number[]): Ranges =>
  numbers.reduce<Ranges>((all, n) => union(all, [n, n]), []);

test("ranges do what sets of numbers do", async () => {
  await fc.assert(
    fc.property(fc.shuffledSubarray(ALL), fc.shuffledSubarray(ALL), (some, others) => {
      const [a, b] = [rangesOf(some), rangesOf(others)];
      const expectSet = (ranges: Ranges, has: (n: number) => boolean) => {
        expect(areRanges(ranges)).toBe(true);
        expect(ALL.filter((n) => includes(ranges, n))).toEqual(ALL.filter(has));
        expect(countOf(ranges)).toBe(ALL.filter(has).length);
      };
      expectSet(union(a, b), (n) => some.includes(n) || others.includes(n));
      expectSet(without(a, b), (n) => some.includes(n) && !others.includes(n));
      expectSet(intersection(a, b), (n) => some.includes(n) && others.includes(n));
      expectSet(clipped(a, 10, 20), (n) => some.includes(n) && n >= 10 && n <= 20);
    }),
  );
});

test.each([[[1]], [[0, 1]], [[2, 1]], [[1, 2, 3, 4]], [[5, 6, 1, 2]]])(
  "%j are no ranges",
  (list) => {
    expect(areRanges(list)).toBe(false);
  },
);
