import { expect, test } from "vitest";
import { Deadlines } from "../kernel/index.ts";
import type { Instant } from "../kernel/index.ts";
import { takeIdle } from "./idle-timers.ts";

test("idle timers are taken up to the first busy timer, which keeps its time", () => {
  const timers = new Deadlines<string>();
  for (const [i, key] of ["idle", "busy", "idle too"].entries()) timers.set(key, i as Instant);
  const take = () => takeIdle(timers, (key) => key.startsWith("idle"));
  expect([take(), take(), timers.next, timers.size]).toEqual(["idle", undefined, 1, 2]);
  timers.delete("busy");
  expect([take(), take()]).toEqual(["idle too", undefined]);
});
