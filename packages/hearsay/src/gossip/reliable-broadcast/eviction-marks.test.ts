import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  lastBefore,
  lastPerhapsBefore,
  latestStampOf,
  markOf,
  MAX_MARKS,
  NO_MARKS,
  withEviction,
  withMarksOf,
} from "./eviction-marks.ts";

test("the marks bound the stamp of each evicted message, in any order of eviction", async () => {
  const numbers = Array.from({ length: 60 }, (_, i) => i + 1);
  const pauses = fc.array(fc.constantFrom(0, 1, 500), { minLength: 60, maxLength: 60 });
  await fc.assert(
    fc.property(fc.shuffledSubarray(numbers), pauses, (evicted, gaps) => {
      const stampOf = (number: number) =>
        gaps.slice(0, number).reduce((sum: number, gap) => sum + gap, 1);
      const marks = evicted.reduce(
        (all, number) => withEviction(all, number, stampOf(number)),
        NO_MARKS,
      );
      expect(marks.length).toBeLessThanOrEqual(MAX_MARKS);
      for (const number of evicted) {
        const covering = marks.filter(({ first, last }) => first <= number && number <= last);
        expect(covering).toHaveLength(1);
        expect(covering[0]!.firstStamp).toBeLessThanOrEqual(stampOf(number));
        expect(covering[0]!.lastStamp).toBeGreaterThanOrEqual(stampOf(number));
      }
    }),
  );
});

test("a long silence stays a border after a long stream of messages", () => {
  let marks = NO_MARKS;
  for (let number = 1; number <= 2050; number++) {
    marks = withEviction(marks, number, number <= 50 ? number : 1000 + number);
  }
  expect([lastBefore(marks, 500), lastPerhapsBefore(marks, 500)]).toEqual([50, 50]);
});

test("an eviction extends the last mark only if it has the next number and the same stamp", () => {
  const mark = { first: 1, last: 2, firstStamp: 5, lastStamp: 10 };
  expect(withEviction([mark], 3, 10)).toEqual([{ ...mark, last: 3 }]);
  expect(withEviction([mark], 4, 10)).toEqual([mark, markOf(4, 4, 10)]);
  expect(withEviction([mark], 3, 11)).toEqual([mark, markOf(3, 3, 11)]);
  expect(withEviction([mark], 2, 10)).toEqual([mark]);
});

test("a peer's marks are taken only for the given numbers that have no mark yet", () => {
  const marks = withMarksOf([markOf(4, 5, 10)], [markOf(1, 8, 11), markOf(9, 9, 12)], [2, 7]);
  expect(marks).toEqual([markOf(2, 3, 11), markOf(4, 5, 10), markOf(6, 7, 11)]);
});

test("a mark is certainly older after its last stamp, and perhaps older after its first", () => {
  const marks = [markOf(1, 2, 5), { first: 3, last: 6, firstStamp: 10, lastStamp: 20 }];
  const stamps = [5, 10, 11, 20, 21];
  expect(stamps.map((stamp) => lastBefore(marks, stamp))).toEqual([0, 2, 2, 2, 6]);
  expect(stamps.map((stamp) => lastPerhapsBefore(marks, stamp))).toEqual([0, 2, 6, 6, 6]);
  expect([2, 3, 6].map((number) => latestStampOf(marks, number))).toEqual([5, 20, 20]);
});

test("a steady stream uses all 16 marks, and the recent marks are the shortest", () => {
  let marks = NO_MARKS;
  for (let number = 1; number <= 200; number++) marks = withEviction(marks, number, number);
  const lengths = marks.map(({ first, last }) => last - first + 1);
  expect(lengths).toHaveLength(16);
  expect(lengths.slice(-4)).toEqual([1, 1, 1, 1]);
});
