import { expect, test } from "vitest";
import { OwnAdditions } from "./own-additions.ts";

const LOST_AFTER_MS = 100;

/** The sums 7, 10 and 12 were sent with the tickets 1, 2 and 3. */
test.for<[string, [node: string, atMs: number, ticket?: number][], number]>([
  ["everything without a confirmation", [], 12],
  [
    "what the lost node has not confirmed",
    [
      ["bob", 0, 1],
      ["cee", 150, 3],
    ],
    5,
  ],
  ["nothing after a full comparison", [["bob", 0]], 0],
  [
    "what the node that was lost last lacks",
    [
      ["bob", 0, 1],
      ["cee", 100, 2],
    ],
    2,
  ],
  [
    "no more because of a late confirmation",
    [
      ["bob", 0, 2],
      ["bob", 1, 1],
    ],
    2,
  ],
  [
    "no less because of an unknown ticket",
    [
      ["bob", 0, 1],
      ["bob", 1, 9],
    ],
    5,
  ],
  [
    "no less because of a node that has returned",
    [
      ["bob", 0, 1],
      ["cee", 1, 2],
      ["dan", 150],
      ["cee", 160],
    ],
    5,
  ],
])("after a partition, a counter adds again %s", ([, confirmations, expected]) => {
  const own = new OwnAdditions();
  for (const [i, sum] of [7, 10, 12].entries()) {
    own.added = [i + 1, sum];
    own.sent(i + 1);
  }
  for (const [node, atMs, ticket] of confirmations) own.received(node, atMs, LOST_AFTER_MS, ticket);
  expect(own.sinceSeparation(200, LOST_AFTER_MS)).toBe(expected);
});
