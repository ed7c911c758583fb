import { expect, it } from "vitest";
import { explainNode } from "./crowd-node.ts";
import { runCrowd } from "./run-crowd.ts";

it("explains when a node received a rumor, and when it stopped", () => {
  const run = runCrowd("crowd 30 rumor k=2 seed=7\npublish n1\nrun until over max 90 rounds");
  const round = run.moments.findIndex(({ states }) => states[4] === "infective");
  const end = run.moments.findIndex(({ states }) => states[4] === "removed");
  expect(round).toBeGreaterThan(0);
  expect(explainNode(run, round - 1, 4)).toEqual(["It has not received the latest update."]);
  expect(explainNode(run, end, 4)).toEqual([
    `It has had the latest update since round ${round}.`,
    `It stopped spreading the update in round ${end}.`,
  ]);
});

it("explains the links of a node in the tree, its number, and its death", () => {
  const tree = runCrowd("crowd 12 plumtree seed=7\npublish n1\nrun 9 rounds\nkill n2\nrun 1 round");
  expect(explainNode(tree, 0, 0).join(" ")).toMatch(
    /^It has had the latest update since round 0\. It/u,
  );
  expect(explainNode(tree, 10, 1)).toEqual(["It died in round 9."]);
  const numbers = runCrowd("crowd 9 average seed=7\nrun 20 rounds");
  expect(explainNode(numbers, 0, 8)).toEqual([
    "Its number is 9.0. It began with 9.0.",
    "This is 4.0 above the average of all nodes.",
  ]);
  expect(explainNode(numbers, 20, 8).at(-1)).toBe("This is the average of all nodes.");
});
