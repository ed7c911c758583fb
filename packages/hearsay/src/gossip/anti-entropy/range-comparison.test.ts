import { expect, test, vi } from "vitest";
import { list, uint32 } from "../../core/codec/index.ts";
import { FingerprintTree } from "./fingerprint-tree.ts";
import { HASHER } from "../../core/kernel/index.ts";
import { RangeComparison } from "./range-comparison.ts";
import type { StoreTurn } from "./store.ts";

const TURN = { maxBytes: 1 << 18, maxRows: 64 } as StoreTurn;

const versionOf = (item: number) => HASHER.begin(0).word(item).end();

/** A set of integers, each of which is its own slot. */
function replicaOf(first: readonly number[]) {
  const tree = new FingerprintTree(17);
  const items = new Set<number>();
  const takeAll = (given: readonly number[]): boolean => {
    const before = items.size;
    for (const item of given) {
      const { high, low } = versionOf(item);
      if (!items.has(item)) tree.add(item, high, high, low);
      items.add(item);
    }
    return items.size > before;
  };
  takeAll(first);
  const store = {
    tree,
    field: list(uint32(), 1024),
    at: (slot: number) => slot,
    versionOf,
    takeAll,
  };
  const ranges = new RangeComparison(store, { fanOutBits: 4, branching: 16, listed: 32 });
  return { items, ranges, cuts: vi.spyOn(tree, "positionOfRank") };
}

test("if nearly all ranges differ, one comparison repairs them, and splits few that it cannot send", () => {
  const all = Array.from({ length: 20_000 }, (_, i) => i);
  const pair = [0, 1].map((side) => replicaOf(all.filter((item) => item % 8 !== side)));
  let maxCuts = 0;
  let payload: Uint8Array | undefined = pair[0]!.ranges.begin("ranges", true, true, TURN);
  for (let step = 1; payload !== undefined; step++) {
    const { ranges, cuts } = pair[step % 2]!;
    payload = ranges.answer(payload.subarray(1), TURN);
    maxCuts = Math.max(maxCuts, cuts.mock.calls.length);
    cuts.mockClear();
  }
  expect(pair.map(({ items }) => items.size)).toEqual([all.length, all.length]);
  // An answer has room for the parts of 8 ranges, and then for the sums of fewer than 16.
  expect(maxCuts).toBeLessThanOrEqual((8 + 16) * 15);
});
