import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { Instant } from "../../core/kernel/index.ts";
import type { Clock } from "../host/clock.ts";
import { paced, workersFor } from "./pacing.ts";

beforeEach(() => void vi.useFakeTimers({ now: 0 }));
afterEach(() => void vi.useRealTimers());

/** Every answer takes 2 s, and every wake-up is late by `lagMs`. */
async function survey(members: number, lagMs: number) {
  const clock = {
    now: () => Date.now() as Instant,
    afterIo: (act: () => void) => act(),
    wake: (at: Instant, act: () => void) => {
      // Real time: none passes, because the timers are fake.
      const timer = setTimeout(act, at + lagMs - Date.now());
      return () => clearTimeout(timer);
    },
  } as Clock;
  const starts = new Set<number>();
  let [running, peak] = [0, 0];
  const ask = async (): Promise<void> => {
    starts.add(Date.now());
    peak = Math.max(peak, ++running);
    await new Promise<void>((resolve) => void clock.wake((Date.now() + 2000) as Instant, resolve));
    running--;
  };
  const all = Array.from({ length: members }, (_, index) => index);
  const done = paced(all, clock, ask, workersFor(members, 4));
  await vi.runAllTimersAsync();
  await done;
  return { starts, peak };
}

test.each([130, 512])(
  "%i slow members are asked within 8 s, each at another time",
  async (members) => {
    const { starts } = await survey(members, 0);
    expect(starts.size).toBe(members);
    expect(Math.max(...starts)).toBeLessThan(8000);
  },
);

test("concurrency is limited, and lower in a busy process", async () => {
  expect((await survey(600, 0)).peak).toBe(128);
  expect((await survey(80, 20)).peak).toBe(16);
});
