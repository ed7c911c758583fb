import { expect, test } from "vitest";
import { treePicture } from "./tree-picture.ts";

test("of a tree with many nodes, the inner rings are drawn", () => {
  // Each node has ten children: rings of 1, 10, 100, 1000 and 8,889 nodes.
  const parents = Array.from({ length: 10_000 }, (_, node) => Math.ceil(node / 10) - 1);
  const picture = treePicture("tree", parents);
  expect(picture?.text).toMatch(/^The inner 1111 of 10000 nodes/u);
  expect(picture?.svg.match(/<circle/gu)).toHaveLength(1111);
  expect(treePicture("tree", parents.slice(0, 50))?.text).toMatch(/^50 nodes/u);
  expect(treePicture("tree", [-1, -1])).toBeUndefined();
});
