import * as fc from "fast-check";
import { expect, test } from "vitest";
import { SlotDeadlines } from "./slot-deadlines.ts";

test("slots are due at the time that was set last, the earliest first", async () => {
  const change = fc.tuple(
    fc.integer({ min: 1, max: 40 }),
    fc.option(fc.nat(50), { nil: undefined }),
  );
  const property = fc.property(fc.array(change, { size: "medium" }), fc.nat(50), (changes, now) => {
    const deadlines = new SlotDeadlines();
    const model = new Map<number, number>();
    for (const [number, time] of changes) {
      // The slots lie on many pages.
      const slot = 100 * number;
      deadlines.set(slot, time);
      if (time === undefined) model.delete(slot);
      else model.set(slot, time);
    }
    for (let slot = deadlines.takeDue(now); slot !== undefined; slot = deadlines.takeDue(now)) {
      expect(model.get(slot)).toBe(Math.min(now, ...model.values()));
      model.delete(slot);
    }
    expect(deadlines.next).toBe(Math.min(...model.values()));
    expect(deadlines.next).toBeGreaterThan(now);
  });
  await fc.assert(property);
});
