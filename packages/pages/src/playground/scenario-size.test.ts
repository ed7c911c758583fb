import { expect, it } from "vitest";
import { sizeOf, withSize } from "./scenario-size.ts";

it("reads and changes the number of nodes", () => {
  const scenarios = ["# Mine.\ncluster n1..n6 seed=7", "crowd 400 rumor", "cluster n1..n3 x"];
  expect(scenarios.map(sizeOf)).toEqual([6, 400, undefined]);
  expect(scenarios.map((scenario) => withSize(scenario, 9).scenario)).toEqual([
    "# Mine.\ncluster n1..n9 seed=7",
    "crowd 9 rumor",
    "cluster n1..n3 x",
  ]);
});

it.each([
  ["partition n1 n2 n3 | n4 n5 n6", 9, "partition n1..n5 | n6..n9"],
  ["partition n1..n3 | n4..n6", 2, "partition n1 | n2"],
  ["partition n1..n5 | n6", 8, "partition n1..n5 n7 n8 | n6"],
  ["partition n1 n2|n3 n4|n5 n6", 4, "partition n1 n2 | n3 n4"],
  ["partition n1 | n2", 8, "partition n1 | n2"],
  ["cut n3 -> n1 n2 n4..n6", 8, "cut n3 -> n1 n2 n4..n8"],
  ["cut n3 -> n1 n2 n4..n6", 4, "cut n3 -> n1 n2 n4"],
  ["ring n1..n6", 7, "ring n1..n7"],
  ["line n2 n6 1kbit", 4, "line n2 1kbit"],
  ["# Then kill n6", 4, "# Then kill n6"],
])("changes %j from 6 nodes to %i", (command, size, changed) => {
  expect(withSize(`cluster n1..n6\n${command}`, size)).toEqual({
    scenario: `cluster n1..n${size}\n${changed}`,
    removed: [],
  });
});

it.each(["kill n6", "line n5 1kbit", "cut n6 -> n1..n5", "partition n1..n5 | n6", "ring n3..n6"])(
  "removes and reports %j, which needs more than 4 nodes",
  (command) => {
    expect(withSize(`cluster n1..n6\n${command}\nrun 1s`, 4)).toEqual({
      scenario: "cluster n1..n4\nrun 1s",
      removed: [command],
    });
  },
);
