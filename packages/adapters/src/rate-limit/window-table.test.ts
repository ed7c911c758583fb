/** The memory of a rate limit is bounded. */
import { expect, test, vi } from "vitest";
import { hitsIn, MAX_SHARES } from "./hit-window.ts";
import type { HitWindow } from "./hit-window.ts";
import { afterStep } from "./window-steps.ts";
import { WindowTable } from "./window-table.ts";

function hit(window: HitWindow | undefined, run: string, now: number): HitWindow {
  return afterStep(window, { type: "hit", windowMs: 100 }, run, now).window as HitWindow;
}

test("new clients clear away windows that are over", () => {
  let now = 0;
  const table = new WindowTable(() => now, expect.unreachable);
  for (; now < 10_000; now++) table.set(`client ${now}`, hit(undefined, "run", now));
  expect(table.keys().length).toBeLessThan(250);
  expect(table.keys().filter((key) => table.get(key) !== undefined)).toHaveLength(99);
});

test("a full table forgets one client for each new one, and reports it", () => {
  const onFull = vi.fn<() => void>();
  const table = new WindowTable(() => 0, onFull, 10);
  for (let i = 0; i < 25; i++) table.set(`client ${i}`, hit(undefined, "run", 0));
  table.set("client 24", hit(undefined, "run", 0));
  expect(table.keys()).toHaveLength(10);
  expect(onFull).toHaveBeenCalledTimes(15);
});

test("a window counts the hits of any number of runs in a bounded size", () => {
  let window: HitWindow | undefined;
  for (let i = 0; i < 500; i++) window = hit(window, `run ${i}`, 0);
  expect(hitsIn(window, 0)?.total).toBe(500);
  expect(window?.shares).toHaveLength(MAX_SHARES);
});
