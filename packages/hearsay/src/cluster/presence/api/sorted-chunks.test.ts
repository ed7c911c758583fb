import { expect, test } from "vitest";
import { itemsAfter, withItem, withoutItem } from "./sorted-chunks.ts";
import type { Chunks } from "./sorted-chunks.ts";

const isBefore = (a: number, b: number) => a < b;
const ALL = Array.from({ length: 10_000 }, (_, i) => i);
const FULL = ALL.reduce<Chunks<number>>(
  (chunks, i) => withItem(chunks, (i * 7919) % ALL.length, isBefore),
  [],
);

test("items are listed in order from any place, also after removals", () => {
  const isKept = (i: number) => i % 3 === 0 && (i < 2000 || i > 4000);
  const rest = ALL.filter((i) => !isKept(i)).reduce(
    (chunks, i) => withoutItem(chunks, i, isBefore),
    FULL,
  );
  for (const after of [-1, 0, 127, 3000, 9998, 9999]) {
    const expected = ALL.filter((i) => i > after);
    expect([...itemsAfter(FULL, (i) => i <= after)]).toEqual(expected);
    expect([...itemsAfter(rest, (i) => i <= after)]).toEqual(expected.filter(isKept));
  }
});

test("the start of a listing is found without a scan", () => {
  let visits = 0;
  const page = itemsAfter(FULL, (i) => ++visits > 0 && i <= 9000).take(2);
  expect(page.toArray()).toEqual([9001, 9002]);
  expect(visits).toBeLessThan(20);
});
