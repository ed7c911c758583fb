import { expect, test } from "vitest";
import { firstIllegalCall, secondTake } from "./linearizability.ts";
import type { Call } from "./linearizability.ts";

type Row = [f: Call["f"], value: number, seen: number | null, from: number, to: number | null];

function history(...rows: Row[]): Call[] {
  return rows.map(([f, value, seen, calledMs, returnedMs]) => {
    return { key: "k", process: "a", f, value, seen, calledMs, returnedMs };
  });
}

const isRight = (...rows: Row[]): boolean => firstIllegalCall(history(...rows)) === undefined;

test("calls that overlap may take effect in any order, and others may not", () => {
  expect(isRight(["add", 1, 2, 0, 5], ["add", 1, 1, 4, 9])).toBe(true);
  expect(isRight(["add", 1, 2, 0, 3], ["add", 1, 1, 4, 9])).toBe(false);
  expect(isRight(["add", 1, 1, 0, 5], ["add", 1, 1, 4, 9])).toBe(false);
});

test("a call without an outcome takes effect late, or never, but only once", () => {
  const open: Row = ["add", 1, null, 0, null];
  expect(isRight(open, ["add", 1, 1, 2, 3])).toBe(true);
  expect(isRight(open, ["add", 1, 1, 2, 3], ["add", 1, 3, 4, 5])).toBe(true);
  expect(isRight(open, ["add", 1, 2, 2, 3], ["add", 1, 4, 4, 5])).toBe(false);
  expect(isRight(...Array.from({ length: 200 }, () => open), ["add", 1, 202, 2, 3])).toBe(false);
});

test("an update that is lost is found", () => {
  expect(isRight(["update", 7, 0, 0, 1], ["update", 8, 7, 2, 3])).toBe(true);
  expect(isRight(["update", 7, 0, 0, 1], ["update", 8, 0, 2, 3])).toBe(false);
});

const isRightWithLoss = (atMs: number, ...rows: Row[]): boolean => {
  return firstIllegalCall(history(...rows), [{ fromMs: atMs, toMs: atMs }]) === undefined;
};

test("a loss excuses only a later call that misses an earlier update", () => {
  const twice: Row[] = [
    ["add", 1, 1, 1, 2],
    ["add", 1, 1, 4, 5],
  ];
  expect([0, 3, 6].map((atMs) => isRightWithLoss(atMs, ...twice))).toEqual([false, true, false]);
  expect(isRightWithLoss(3, ...twice, ["add", 1, 1, 6, 7])).toBe(false);
});

const read = (seen: number, atMs: number): Row => ["latest", 0, seen, atMs, atMs];

test.for<[string, boolean, ...Row[]]>([
  ["restores lost writes in their order", true, read(6, 11), read(7, 21), read(8, 22)],
  ["restores nothing before its return", false, read(6, 11), read(8, 19)],
  ["restores no write from before the fault", false, read(0, 11), read(6, 21)],
  ["replaces no later row", false, read(8, 11), read(7, 21)],
  ["replaces no restored row", false, read(6, 11), read(8, 21), read(7, 22)],
  ["undoes no new update", false, read(6, 11), ["update", 9, 6, 12, 13], read(8, 21)],
  ["undoes no new take", false, read(6, 11), ["take", 0, 6, 12, 13], read(8, 21)],
])("a returning replica %s", ([, isLegal, ...rows]) => {
  const calls = history(
    ["update", 6, 0, 0, 1],
    ["update", 7, 6, 3, 4],
    ["update", 8, 7, 5, 6],
    ...rows,
  );
  const loss = { fromMs: 2, toMs: 10 };
  expect(firstIllegalCall(calls, [{ ...loss, returnMs: 20 }]) === undefined).toBe(isLegal);
  expect(firstIllegalCall(calls, [loss])).toBeDefined();
});

test("a snapshot from before all instances exited fills an empty key, but replaces no later write", () => {
  const loss = { cause: "allGone", fromMs: 10, toMs: 11, returnMs: 20 };
  const isLegal = (...rows: Parameters<typeof history>) =>
    firstIllegalCall(history(["update", 6, 0, 0, 1], ...rows), [loss]) === undefined;
  expect(isLegal(["latest", 0, 0, 12, 13], ["latest", 0, 6, 21, 22])).toBe(true);
  expect(isLegal(["latest", 0, 0, 12, 13], ["latest", 0, 6, 14, 15])).toBe(false);
  expect(isLegal(["update", 9, 0, 12, 13], ["latest", 0, 6, 21, 22])).toBe(false);
});

test("a loss invents no value", () => {
  expect(isRightWithLoss(3, ["update", 7, 0, 1, 2], ["latest", 0, 8, 4, 5])).toBe(false);
  expect(isRightWithLoss(3, ["add", 1, 1, 1, 2], ["add", 1, 3, 4, 5])).toBe(false);
});

test("take may withhold only a value that is older than a loss, and then deletes nothing", () => {
  const rows: Row[] = [
    ["update", 7, 0, 1, 2],
    ["latest", 0, 7, 4, 5],
    ["take", 0, 0, 6, 7],
  ];
  expect([0, 3, 8].map((atMs) => isRightWithLoss(atMs, ...rows))).toEqual([false, true, false]);
  expect(isRightWithLoss(3, ...rows, ["latest", 0, 0, 8, 9])).toBe(false);
});

test("take may also withhold a value that the old leader accepted without an answer", () => {
  const isWithheld = (calledMs: number, returnedMs: number | null) =>
    isRightWithLoss(
      3,
      ["update", 7, 0, calledMs, returnedMs],
      ["latest", 0, 7, 9000, 9001],
      ["take", 0, 0, 9002, 9003],
    );
  expect([isWithheld(5, null), isWithheld(5, 6), isWithheld(8000, null)]).toEqual([
    true,
    false,
    false,
  ]);
});

test("a continued ring may withhold an earlier value, but loses nothing", () => {
  const isLegal = (row: Row) =>
    !firstIllegalCall(history(["update", 7, 0, 1, 2], row), [
      { fromMs: 3, toMs: 3, keepsValues: true },
    ]);
  expect([isLegal(["take", 0, 0, 4, 5]), isLegal(["latest", 0, 0, 4, 5])]).toEqual([true, false]);
});

test("after the loss of a majority, a lease can still show the old value, but not for long", () => {
  const loss = { cause: "majorityLost", fromMs: 3, toMs: 3 };
  const isLegal = (readMs: number) =>
    !firstIllegalCall(
      history(
        ["update", 7, 0, 1, 2],
        ["latest", 0, 7, readMs, readMs],
        ["latest", 0, 0, 9000, 9001],
      ),
      [loss],
    );
  expect([isLegal(500), isLegal(8000)]).toEqual([true, false]);
});

test("a value that is taken twice is found", () => {
  expect(secondTake(history(["take", 0, 7, 0, 1], ["take", 0, 7, 2, 3]))?.calledMs).toBe(2);
  expect(secondTake(history(["take", 0, 0, 0, 1], ["take", 0, 0, 2, 3]))).toBeUndefined();
});

test("each key is judged alone", () => {
  const [call] = history(["add", 1, 1, 0, 1]) as [Call];
  expect(firstIllegalCall([call, { ...call, key: "other" }])).toBeUndefined();
});

test("two rings excuse only the calls that overlap their time", () => {
  const added = (seen: number, calledMs: number): Call => {
    return { key: "k", process: "p", f: "add", value: 1, seen, calledMs, returnedMs: calledMs + 1 };
  };
  const split = [{ splitMs: 100, fromMs: 200, toMs: 200 }];
  const before = [added(1, 10), added(2, 20)];
  const during = [added(1, 110), added(3, 120), added(2, 130), added(4, 140)];
  const calls = [...before, ...during, added(5, 210)];
  expect(firstIllegalCall(calls, [{ fromMs: 100, toMs: 200 }])).toBeDefined();
  expect(firstIllegalCall(calls, split)).toBeUndefined();
  expect(firstIllegalCall([...calls, added(2, 30)], split)).toBeDefined();
  expect(firstIllegalCall([...calls, added(5, 220)], split)).toBeDefined();
  expect(firstIllegalCall([...before, ...during, added(50, 210)], split)).toBeDefined();
});
