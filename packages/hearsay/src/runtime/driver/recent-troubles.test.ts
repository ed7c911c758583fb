import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { Instant } from "../../core/kernel/index.ts";
import { MAX_PAUSES, RecentTroubles, RECENT_MS } from "./recent-troubles.ts";

function worstRecent(pauses: readonly { ms: number; agoMs: number }[]): number {
  return Math.max(...pauses.filter(({ agoMs }) => agoMs <= RECENT_MS).map(({ ms }) => ms));
}

test("the worst pause of the last ten minutes outlasts any number of shorter ones", async () => {
  const pause = fc.record({
    ms: fc.oneof(
      { weight: 50, arbitrary: fc.integer({ min: 100, max: 400 }) },
      { weight: 1, arbitrary: fc.integer({ min: 400, max: 9000 }) },
    ),
    gapMs: fc.integer({ min: 1, max: 8000 }),
  });
  const property = fc.property(fc.array(pause, { minLength: 300, maxLength: 400 }), (pauses) => {
    const troubles = new RecentTroubles();
    const all: { ms: number; at: number }[] = [];
    let now = 0;
    for (const { ms, gapMs } of pauses) {
      now += gapMs;
      all.push({ ms, at: now });
      troubles.wokeLate(ms, now as Instant);
      const expected = worstRecent(all.map((one) => ({ ms: one.ms, agoMs: now - one.at })));
      expect(worstRecent(troubles.pauses(now as Instant))).toBe(expected);
    }
    expect(troubles.pauses(now as Instant)).toHaveLength(MAX_PAUSES);
  });
  await fc.assert(property, { numRuns: 10 });
});

test("of pauses that keep getting shorter, the longest and the latest are kept", () => {
  const troubles = new RecentTroubles();
  for (let i = 0; i < 200; i++) troubles.wokeLate(5000 - i, i as Instant);
  const kept = troubles.pauses(200 as Instant).map(({ ms }) => ms);
  expect([kept.length, kept[0], kept.at(-1)]).toEqual([MAX_PAUSES, 5000, 4801]);
});
