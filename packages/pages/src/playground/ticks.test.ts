import { expect, test } from "vitest";
import { ticksUpTo } from "./ticks.ts";

test.each([
  [0, [0]],
  [2.5, [0, 1, 2]],
  [20, [0, 5, 10, 15, 20]],
  [79, [0, 10, 20, 30, 40, 50, 60, 70]],
  [500.5, [0, 100, 200, 300, 400, 500]],
])("an axis up to %d has few, round numbers", (last, ticks) => {
  expect(ticksUpTo(last)).toEqual(ticks);
});
