import { expect, test } from "vitest";
import { Sfc32 } from "../../core/kernel/index.ts";
import { NumberTable } from "./number-table.ts";

test.each([
  ["that follow each other", 1],
  ["with gaps", 3],
  ["that are far apart", 1 << 20],
])("a table of numbers %s holds what a Map holds", (_, step) => {
  const rng = new Sfc32(step);
  const table = new NumberTable<{ readonly number: number }>();
  const map = new Map<number, { readonly number: number }>();
  for (let i = 1; i <= 5000; i++) {
    const number = i * step - rng.below(step);
    const entry = { number };
    table.set(entry);
    map.set(number, entry);
    const old = rng.below(i) * step;
    table.delete(old);
    map.delete(old);
    expect(table.get(number)).toBe(map.get(number));
    expect(table.get(old)).toBeUndefined();
    expect(table.size).toBe(map.size);
  }
  const byNumber = (a: { number: number }, b: { number: number }): number => a.number - b.number;
  expect(table.values().toSorted(byNumber)).toEqual([...map.values()].toSorted(byNumber));
});
