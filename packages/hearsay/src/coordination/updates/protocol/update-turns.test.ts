import { expect, test } from "vitest";
import type { Instant } from "../../../core/kernel/index.ts";
import type { CompareAndSwap } from "./compare-and-swap.ts";
import { UpdateTurns } from "./update-turns.ts";

const call = (id: number, from: string, more: Partial<CompareAndSwap> = {}) => ({
  id,
  from,
  asked: { store: "m", key: "k", before: [], ...more },
});

/** `a` has the turn, and the call 2 of `b` waits. */
function duringTurn(isSlow = false): UpdateTurns {
  const turns = new UpdateTurns();
  turns.add(call(1, "a", { turn: "take", isSlow }));
  turns.add(call(2, "b"));
  turns.give(turns.take()!, 0 as Instant);
  return turns;
}

function takeAll(turns: UpdateTurns, now = 0): number[] {
  const ids = [];
  while (turns.hasNext(now as Instant)) ids.push(turns.take()!.id);
  return ids;
}

test("the write of the caller with the turn goes first, and keys alternate", () => {
  const turns = duringTurn();
  turns.add(call(3, "a"));
  turns.add(call(4, "c", { key: "other" }));
  expect([takeAll(turns), turns.isEmpty, turns.deadline]).toEqual([[3, 4, 2], true, Infinity]);
});

test.for([1000, 4000])("a turn ends after %i ms, the longer time for a slow caller", (ms) => {
  const turns = duringTurn(ms === 4000);
  expect([takeAll(turns, ms - 1), takeAll(turns, ms)]).toEqual([[], [2]]);
});

test("neither a read nor another caller ends a turn", () => {
  const turns = duringTurn();
  turns.add(call(3, "a", { turn: "none" }));
  turns.pass("b", "k");
  turns.cancel("k", 2);
  expect(takeAll(turns)).toEqual([]);
  turns.pass("a", "k");
  expect(takeAll(turns)).toEqual([3]);
});

test("a cancelled write is not decided", () => {
  const turns = duringTurn();
  turns.add(call(3, "a"));
  turns.cancel("k", 3);
  expect(takeAll(turns)).toEqual([2]);
});

test("a lone caller's write is decided, and its next request for the turn waits in line", () => {
  const [lone, shared] = [duringTurn(), duringTurn()];
  lone.cancel("k", 2);
  lone.add(call(3, "a"));
  shared.add(call(3, "a", { turn: "take" }));
  expect([takeAll(lone), takeAll(shared)]).toEqual([[3], [2, 3]]);
});

test("a caller whose turn has ended does not go first", () => {
  const turns = duringTurn();
  turns.pass("a", "k");
  turns.add(call(3, "a"));
  expect(takeAll(turns)).toEqual([2, 3]);
});

test("cancelling the last call of a key leaves nothing", () => {
  const turns = new UpdateTurns();
  turns.add(call(1, "a"));
  turns.cancel("k", 1);
  expect([turns.isEmpty, takeAll(turns)]).toEqual([true, []]);
});
