import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { Instant } from "./time.ts";
import { ORIGIN_SILENT_MS, SeenOrigins, SeenWindow, SEEN_WINDOW } from "./seen-window.ts";

describe("the window of one origin", () => {
  test("knows each number once, in any order", () => {
    const window = new SeenWindow(1);
    expect([3, 1, 2, 3, 1].map((number) => window.mark(number))).toEqual([
      true,
      true,
      true,
      false,
      false,
    ]);
  });

  test("takes what is older than it for seen", () => {
    const window = new SeenWindow(1);
    window.mark(SEEN_WINDOW + 5);
    expect(window.mark(5)).toBe(false);
    expect(window.mark(6)).toBe(true);
  });

  test("does what a set with the same horizon does", async () => {
    const number = fc.oneof(
      fc.integer({ min: 1, max: 3 * SEEN_WINDOW }),
      fc.integer({ min: 1, max: 20 }),
    );
    await fc.assert(
      fc.property(fc.array(number, { maxLength: 200 }), (numbers) => {
        const window = new SeenWindow(1);
        const model = new Set<number>();
        let highest = 0;
        for (const n of numbers) {
          const isNew = n > highest || (n > highest - SEEN_WINDOW && !model.has(n));
          expect(window.mark(n)).toBe(isNew);
          model.add(n);
          highest = Math.max(highest, n);
        }
      }),
    );
  });
});

describe("origins", () => {
  const at = (ms: number): Instant => ms as Instant;

  test("that restart count from one again; late messages of the run before are new, of others not", () => {
    const seen = new SeenOrigins(10);
    const see = (epoch: number, number: number): string => {
      const has = seen.has("a", epoch, number);
      const sighting = seen.see("a", epoch, number, at(0));
      expect(has).toBe(sighting === "repeated");
      return sighting;
    };
    expect([see(100, 1), see(200, 1), see(100, 2)]).toEqual(["new", "new", "new"]);
    const copy = new SeenOrigins(10);
    copy.restore(seen.save());
    expect(copy.save()).toEqual(seen.save());
    expect([see(100, 1), see(100, 2), see(200, 1)]).toEqual(["repeated", "repeated", "repeated"]);
    expect([see(300, 1), see(200, 2), see(100, 3)]).toEqual(["new", "new", "repeated"]);
  });

  test("are bounded: while all have been heard of late, further ones are not listened to", () => {
    const seen = new SeenOrigins(2);
    seen.see("a", 1, 1, at(0));
    seen.see("b", 1, 1, at(1));
    expect(seen.see("c", 1, 1, at(ORIGIN_SILENT_MS - 1))).toBe("tooManyOrigins");
    seen.see("a", 1, 2, at(ORIGIN_SILENT_MS - 1));
    expect(seen.see("c", 1, 1, at(ORIGIN_SILENT_MS + 1))).toBe("new");
    expect([seen.size, seen.givenUp]).toEqual([2, 1]);
    expect(seen.see("a", 1, 1, at(ORIGIN_SILENT_MS + 1))).toBe("repeated");
    expect(seen.see("b", 1, 1, at(ORIGIN_SILENT_MS + 1))).toBe("tooManyOrigins");
  });
});

test.each([5, 2000])("a window with the highest number %i survives a save and restore", (last) => {
  const [window, restored] = [new SeenWindow(1), new SeenWindow(1)];
  window.mark(last - 2);
  window.mark(last);
  const saved = window.save();
  window.mark(last - 1);
  restored.restore(saved);
  const areNew = [-2, -1, 0, 1].map((offset) => restored.mark(last + offset));
  expect(areNew).toEqual([false, true, false, true]);
});
