import * as fc from "fast-check";
import { expect, test } from "vitest";
import { SteppedClock } from "../../node/test/stepped-clock.ts";
import { MAX_KINDS, ReportThrottle } from "./report-throttle.ts";

function setUp() {
  const clock = new SteppedClock();
  const reports: { key: string; at: number }[] = [];
  const throttle = new ReportThrottle(clock, ({ message }) =>
    reports.push({ key: message, at: clock.now() }),
  );
  const add = (key: string, isNew?: boolean) => throttle.add(key, () => new Error(key), isNew);
  return { clock, reports, throttle, add };
}

test("each episode is reported within a minute or at the end, and each key once a minute", async () => {
  const step = fc.tuple(
    fc.constantFrom("a", "b"),
    fc.boolean(),
    fc.constantFrom(0, 20_000, 60_000),
  );
  const property = fc.property(fc.array(step, { maxLength: 20, size: "max" }), async (steps) => {
    const { clock, reports, throttle, add } = setUp();
    const episodes: { key: string; at: number; index: number }[] = [];
    for (const [key, isNew, thenMs] of steps) {
      if (isNew) episodes.push({ key, at: clock.now(), index: reports.length });
      add(key, isNew);
      await clock.advance(thenMs);
    }
    for (const [index, { key, at }] of reports.entries()) {
      const last = reports.slice(0, index).findLast((one) => one.key === key);
      expect(at - (last?.at ?? -Infinity)).toBeGreaterThanOrEqual(60_000);
    }
    throttle.end();
    for (const { key, at, index } of episodes)
      expect(reports.slice(index).find((one) => one.key === key)?.at).toBeLessThanOrEqual(
        at + 60_000,
      );
    const { length } = reports;
    await clock.advance(60_000);
    expect(reports).toHaveLength(length);
  });
  await fc.assert(property);
});

test("a flood of one type of problem is limited, and does not hide another type", () => {
  const { reports, add } = setUp();
  for (let i = 0; i < 1000; i++) add(`stranger ${i}`, false);
  add("conflict a", false);
  expect([reports.length, reports.at(-1)?.key]).toEqual([MAX_KINDS + 2, "conflict a"]);
});
