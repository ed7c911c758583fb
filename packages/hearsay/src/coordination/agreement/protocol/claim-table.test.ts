import { expect, test } from "vitest";
import { ClaimTable } from "./claim-table.ts";

const WAITER = {
  id: 0,
  key: "lock:x",
  ttlMs: 0,
  replaces: 0,
  rebalances: false,
  token: 0,
  isTry: false,
};

function tableOf(...claims: Partial<typeof WAITER>[]) {
  const table = new ClaimTable<typeof WAITER>();
  for (const [i, claim] of claims.entries()) table.put({ ...WAITER, id: i + 1, ...claim });
  return { table, active: (choose?: () => number) => table.active(choose).map(({ id }) => id) };
}

test("only the first waiter of each lock is active, beside all other claims", () => {
  const { table, active } = tableOf({}, {}, {}, { key: "lock:y" }, { isTry: true }, { token: 7 });
  expect(active()).toEqual([1, 4, 5, 6]);
  for (const id of [1, 4, 5]) table.delete(id);
  expect(active()).toEqual([2, 6]);
});

test("a chosen waiter is active, and stays active once it has a token", () => {
  const { table, active } = tableOf({}, {}, {});
  expect([active(() => 2), active(() => 9)]).toEqual([[2], []]);
  table.put({ ...WAITER, id: 2, token: 7 });
  expect([active(() => 2), active(() => 9)]).toEqual([[2], [2]]);
});
