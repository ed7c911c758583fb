import { expect, test } from "vitest";
import { TwoStores } from "./test/two-stores.ts";
import { converse } from "../../../../hearsay/src/gossip/anti-entropy/index.ts";

test.each([
  { strategy: "recent", sums: [1], entries: [3] },
  { strategy: "peelBack", sums: [1], entries: [3] },
  { strategy: "vectors", sums: [2, 1, 2], entries: [0, 0, 3] },
] as const)("`look` counts what the messages of $strategy hold", ({ strategy, sums, entries }) => {
  const stores = new TwoStores({ strategy });
  const { a, b, rng, wallMs } = stores;
  for (const key of ["x", "y", "z"]) stores.set(a, key, "1");
  const messages: Uint8Array[] = [];
  converse(a.comparison, b.comparison, { rng, wallMs, onWords: (one) => messages.push(one) });
  expect(stores.areEqual).toBe(true);
  expect(messages.map((one) => a.comparison.look(one))).toEqual(
    sums.map((count, i) => ({ sums: count, listed: 0, asked: 0, entries: entries[i] })),
  );
});

test("the table of a store lists its death certificates, and the stamp of each entry", () => {
  const stores = new TwoStores();
  const { table } = stores.a.store;
  for (const key of ["kept", "gone"]) stores.set(stores.a, key, "1");
  stores.delete(stores.a, "gone");
  const [kept, gone] = [table.slotOf("kept") as number, table.slotOf("gone") as number];
  expect([...table.certificates()]).toEqual([[gone, expect.objectContaining({ by: "a" })]]);
  expect(table.stampOf(kept)).toBe(table.get("kept")?.stamp);
  expect(table.stampOf(gone)).toBeGreaterThan(table.stampOf(kept));
});
