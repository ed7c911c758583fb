import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Sfc32 } from "../../core/kernel/index.ts";
import { KeyRanges, LEAF_KEYS } from "./key-ranges.ts";

const CHARACTERS = ["\0", "0", "1", "a", "}", "~", "\u007F", "é", "\uD83D", "\uFFFF"];

test("the ranges find every key with a prefix, whatever the characters and the order of changes", async () => {
  const alphabet = fc.subarray(CHARACTERS, { minLength: 2 });
  const head = fc.constantFrom("", "user:", "~~", "\uFFFF\uFFFF", "x".repeat(40));
  const property = fc.property(alphabet, head, fc.nat(), (letters, start, seed) => {
    const rng = new Sfc32(seed, 1);
    const draw = (): string => {
      const rest = Array.from({ length: rng.below(16) }, () => letters[rng.below(letters.length)]);
      return (rng.below(20) === 0 ? "" : start) + rest.join("");
    };
    const keys: string[] = [];
    const slots = new Map<string, number>();
    const ranges = new KeyRanges({ keyAt: (slot, length) => keys[slot]!.slice(0, length) });
    for (const keptPercent of [100, 50, 3, 0, 100]) {
      const added = Array.from({ length: 4 * LEAF_KEYS }, draw);
      for (const key of rng.below(2) === 0 ? added : added.toSorted()) {
        if (slots.has(key)) continue;
        slots.set(key, keys.push(key) - 1);
        ranges.add(keys.length - 1, key);
      }
      for (const [key, slot] of slots) {
        if (rng.below(100) < keptPercent) continue;
        slots.delete(key);
        ranges.delete(slot, key);
      }
      for (let i = 0; i < 10; i++) {
        const prefix = draw().slice(0, rng.below(start.length + 8));
        const found = ranges
          .near(prefix, Infinity)!
          .filter((slot) => keys[slot]!.startsWith(prefix));
        const expected = [...slots].flatMap(([key, slot]) => (key.startsWith(prefix) ? slot : []));
        expect(found.toSorted((a, b) => a - b).join()).toBe(expected.join());
      }
    }
  });
  await fc.assert(property, { numRuns: 15 });
});

test("a few distant keys do not make each split read the ascending keys before them", () => {
  const keys = ["", "zone", ...Array.from({ length: 20_000 }, (_, i) => `time:${1e9 + i}`)];
  let reads = 0;
  const ranges = new KeyRanges({
    keyAt: (slot, length) => (reads++, keys[slot]!.slice(0, length)),
  });
  for (const [slot, key] of keys.entries()) ranges.add(slot, key);
  expect(reads).toBeLessThan(keys.length / 4);
});
