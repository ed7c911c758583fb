import fc from "fast-check";
import { expect, test } from "vitest";
import {
  lastBefore,
  lastPerhapsBefore,
  MAX_MARKS,
  NO_MARKS,
  withEviction,
} from "./eviction-marks.ts";

test("the marks bound the stamp of each evicted message, in any order of eviction", () => {
  const numbers = Array.from({ length: 60 }, (_, i) => i + 1);
  const pauses = fc.array(fc.constantFrom(0, 1, 500), { minLength: 60, maxLength: 60 });
  fc.assert(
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
