import { expect, test } from "vitest";
import { DurableTable } from "./table.ts";
import { storedRow as row } from "./test/scripted-node.ts";
import type { SentRow } from "./wire.ts";

const brief = (key: string, expiresAt = 10) => row(key, 1, "v", { expiresAt });
const totals = ({ size, deleted, bytes, deletedBytes, nextExpiryMs }: DurableTable) => [
  size,
  deleted,
  bytes,
  deletedBytes,
  nextExpiryMs,
];

function tableOf(...rows: SentRow[]): DurableTable {
  const table = new DurableTable();
  for (const one of rows) table.merge(one, 0, true, 0);
  return table;
}

test("a replaced row leaves no memory, deletion or expiry behind", () => {
  const rows = [
    row("k", 1),
    row("k", 1, "long".repeat(20)),
    brief("k"),
    brief("k", 20),
    brief("k", 0),
  ];
  for (const before of rows) {
    for (const one of rows) {
      const after = { ...one, stamp: 2 };
      const [table, fresh] = [tableOf(before, after), tableOf(after)];
      expect([totals(table), table.row("k")]).toEqual([totals(fresh), fresh.row("k")]);
    }
  }
});

test("growth predicts the memory of the values after a write", () => {
  const next = row("k", 2, "long".repeat(20), { expiresAt: 9 });
  for (const table of [tableOf(), tableOf(row("k", 1)), tableOf(brief("k"))])
    expect(table.bytes - table.deletedBytes + table.growth("k", next.value!, true)).toBe(
      tableOf(next).bytes,
    );
});

test("a deletion is a change only if the key had a value", () => {
  const table = tableOf(row("k", 1, "v"));
  expect(
    [row("k", 2), row("k", 3), row("none", 1)].map((one) => table.merge(one, 0, true, 0)),
  ).toEqual([true, false, false]);
  expect([table.hasValue("k"), table.values("k"), table.stamp("k")]).toEqual([false, [], 3]);
});

test("after a restore, only the first fresh row may replace a newer row", () => {
  const table = tableOf(row("k", 9, "lost"));
  expect(table.merge(row("k", 5, "gossip"), 1, false, 0)).toBe(false);
  expect(table.merge(row("k", 4, "loaded"), 1, true, 0)).toBe(true);
  expect(table.merge(row("k", 3, "late"), 1, true, 0)).toBe(false);
});

test("a sweep removes the rows that a reload has not found, and names the lost values", () => {
  const found = [row("same", 1, "v"), row("new", 1, "v")];
  const table = tableOf(found[0]!, brief("lost"), row("deleted", 1));
  expect(found.map((one) => table.merge(one, 1, true, 0))).toEqual([false, true]);
  expect([table.sweep(1), totals(table)]).toEqual([["lost"], totals(tableOf(...found))]);
});

test("values expire, and their deletions are forgotten, in limited steps", () => {
  const table = tableOf(brief("a", 1), brief("b", 2), brief("c", 3));
  expect([table.expire(3, 2), table.expire(3, 2)]).toEqual([["a", "b"], ["c"]]);
  expect([table.forget(3, 2), table.deleted, table.deletedBytes]).toEqual([false, 3, table.bytes]);
  expect([table.forget(4, 2), table.deleted]).toEqual([true, 1]);
  expect([table.forget(4, 2), totals(table)]).toEqual([false, totals(tableOf())]);
});

test("a durable map lists by prefix, without expired and swept keys", () => {
  const keys = Array.from({ length: 300 }, (_, i) => `user:${i % 30}:${i}`);
  const chosen = keys.filter((key) => key.startsWith("user:7:"));
  const table = new DurableTable();
  const [expiring, swept, ...rest] = chosen;
  for (const [stamp, key] of keys.entries()) {
    const sent = {
      key,
      stamp,
      value: Uint8Array.of(1),
      expiresAt: key === expiring ? 5 : undefined,
    };
    table.merge(sent, key === swept ? 0 : 1, true, 0);
  }
  expect([...table.keys("user:7:")]).toEqual(chosen);
  expect([table.expire(5, 10), table.sweep(1)]).toEqual([[expiring], [swept]]);
  expect([...table.keys("user:7:")]).toEqual(rest);
});
