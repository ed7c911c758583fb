import { expect, test } from "vitest";
import { Throttle } from "./throttle.ts";
import type { Instant } from "./time.ts";

test("a throttle remembers no more keys than its limit, and none beyond the interval", () => {
  const throttle = new Throttle(1000, 2);
  const passed = ["a", "a", "b", "c"].map((key) => throttle.passes(key, 0 as Instant));
  expect([passed, throttle.size]).toEqual([[true, false, true, false], 2]);
  expect([throttle.passes("c", 1000 as Instant), throttle.size]).toEqual([true, 1]);
});
