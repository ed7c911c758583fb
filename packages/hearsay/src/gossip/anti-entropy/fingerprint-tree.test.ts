/** The tree of fingerprints against the simplest thing that does the same. */
import { describe, expect, test } from "vitest";
import { HASHER, Sfc32 } from "../../core/kernel/index.ts";
import { FingerprintTree, POSITIONS } from "./fingerprint-tree.ts";

describe("the tree", () => {
  test.each([0, 200_000])("sums any range as slots come and go, with %i reserved", (reserved) => {
    const rng = new Sfc32(1);
    const tree = new FingerprintTree(20);
    tree.reserve(reserved);
    const slots = new Map<number, { position: number; high: number; low: number }>();
    const all = (from: number, to: number) => {
      const sum = { count: 0, high: 0, low: 0 };
      for (const { position, high, low } of slots.values()) {
        if (position < from || position >= to) continue;
        sum.count++;
        sum.high = (sum.high + high) >>> 0;
        sum.low = (sum.low + low) >>> 0;
      }
      return sum;
    };
    for (let i = 0; i < 3000; i++) {
      const slot = rng.below(900);
      if (slots.has(slot)) {
        tree.delete(slot);
        slots.delete(slot);
      } else {
        // Some at both ends, and some at one place.
        const position = [0, POSITIONS - 1, 77][rng.below(30)] ?? rng.below(POSITIONS);
        const row = { position, high: rng.below(POSITIONS), low: rng.below(POSITIONS) };
        slots.set(slot, row);
        tree.add(slot, row.position, row.high, row.low);
      }
      if (i % 20 !== 0) continue;
      const [from, to] = [rng.below(POSITIONS), rng.below(POSITIONS)].toSorted((a, b) => a - b) as [
        number,
        number,
      ];
      expect(tree.sum(from, to)).toEqual(all(from, to));
      expect(tree.total).toEqual(all(0, POSITIONS));
      const inside = tree.slots(from, to).map((one) => tree.positionOf(one));
      expect(inside).toHaveLength(all(from, to).count);
      const positions = [...slots.values()]
        .map(({ position }) => position)
        .toSorted((a, b) => a - b);
      const rank = rng.below(positions.length + 2);
      expect(tree.positionOfRank(rank)).toBe(positions[rank] ?? POSITIONS);
      expect(tree.rankOf(from)).toBe(positions.filter((position) => position < from).length);
    }
  });

  test("lists every slot of a range in a deep tree that is almost empty", () => {
    const rng = new Sfc32(1);
    const tree = new FingerprintTree(20);
    tree.reserve(200_000);
    expect(tree.depth).toBe(16);
    const positions: number[] = [];
    for (let slot = 0; slot < 60; slot++) {
      // The first and the last position of subtrees of every size.
      const edge = (1 + 2 * rng.below(2)) * 2 ** (30 - (slot % 16));
      positions.push(edge - rng.below(2));
      tree.add(slot, positions[slot] as number, 1, 1);
      // Only a tree whose sums are up to date skips its empty subtrees.
      expect(tree.sum(1, POSITIONS).count).toBe(slot + 1);
      for (const from of [0, ...positions]) {
        const listed = tree.slots(from, POSITIONS).toSorted((a, b) => a - b);
        expect(listed).toEqual(positions.flatMap((position, i) => (position >= from ? [i] : [])));
      }
    }
  });

  test("deepens as it fills, no further than it may, and says the same", () => {
    const [shallow, deep] = [new FingerprintTree(5), new FingerprintTree(20)];
    for (let slot = 0; slot < 10_000; slot++) {
      const { high, low } = HASHER.begin(0).word(slot).end();
      shallow.add(slot, high, high, low);
      deep.add(slot, high, high, low);
    }
    expect([shallow.depth, deep.depth]).toEqual([5, 12]);
    for (let i = 0; i < 32; i++) {
      const [from, to] = [i * 2 ** 27, (i + 1) * 2 ** 27];
      expect(shallow.sum(from, to)).toEqual(deep.sum(from, to));
    }
  });

  test("says the same after it has added several levels at once", () => {
    const [shallow, growing, reserved] = [4, 17, 17].map((depth) => new FingerprintTree(depth));
    const trees = [shallow, growing, reserved] as FingerprintTree[];
    for (let slot = 0; slot <= 1 << 17; slot++) {
      if (slot === 100) reserved?.reserve(1_000_000);
      const { high, low } = HASHER.begin(0).word(slot).end();
      for (const tree of trees) tree.add(slot, high, high, low);
      // Some branches are stale when the tree deepens, and others are not.
      if (slot % 64 === 63) for (const tree of trees) tree.sum(0, high);
    }
    expect(trees.map(({ depth }) => depth)).toEqual([4, 17, 17]);
    const [expected, ...others] = trees.map((tree) => [
      tree.sum(12_345_678, 3_456_789_012),
      tree.positionOfRank(54_321),
    ]);
    expect(others).toEqual([expected, expected]);
  });

  test("spreads keys that are alike evenly", () => {
    const tree = new FingerprintTree(20);
    for (let i = 0; i < 20_000; i++) tree.add(i, HASHER.begin(1).text(`key-${i}`).high, 1, 1);
    const counts = Array.from(
      { length: 64 },
      (_, i) => tree.sum(i * 2 ** 26, (i + 1) * 2 ** 26).count,
    );
    // 312.5 expected, standard deviation 17.5.
    expect(Math.min(...counts)).toBeGreaterThan(312 - 5 * 17.5);
    expect(Math.max(...counts)).toBeLessThan(313 + 5 * 17.5);
  });
});

test("the hash of a text is that of its characters and its length, as other nodes compute it", () => {
  for (const text of ["", "k", "customers:sessions:7919", "größe 🙂"]) {
    HASHER.begin(3);
    for (let i = 0; i < text.length; i++) HASHER.word(text.charCodeAt(i));
    const expected = HASHER.word(text.length).end();
    expect(HASHER.begin(3).text(text).end()).toEqual(expected);
  }
});
