import { expect, it } from "vitest";
import { treeLayout } from "./tree-layout.ts";

it("puts the root in the middle and each node a ring farther out than its parent", () => {
  // 0 ─ 1 ─ 3,  0 ─ 2; 4 is elsewhere.
  const places = treeLayout([[1, 2], [0, 3], [0], [1], []], 0);
  const radii = places.map((place) => place && Math.hypot(...place));
  expect(radii).toEqual([
    0,
    expect.closeTo(0.5),
    expect.closeTo(0.5),
    expect.closeTo(1),
    undefined,
  ]);
});

it("lays out a long chain", () => {
  const chain = Array.from({ length: 100_000 }, (_, i) =>
    [i - 1, i + 1].filter((j) => j >= 0 && j < 100_000),
  );
  expect(treeLayout(chain, 0).at(-1)).toBeDefined();
});
