import { expect, test } from "vitest";
import { NEVER } from "../../../core/kernel/index.ts";
import { ScriptedSeeds } from "./test/scripted-seeds.ts";

const SEEDS = ["a", "b", "c"];

/** An attempt to join. The node knows `members` at the end of its first exchange. */
function attempt(unit: number, members: readonly string[], seeds = SEEDS) {
  const node = Object.assign(new ScriptedSeeds({ seeds }, unit).start(), { members });
  const asked = () => node.history.lines.flatMap((line) => /^join (.*)/u.exec(line)?.[1] ?? []);
  return { node, asked };
}

test.for([
  [0, "a"],
  [0.5, "b"],
  [0.99, "c"],
] as const)("one random seed is enough if its list has the others: %f", ([unit, seed]) => {
  const { node, asked } = attempt(unit, SEEDS);
  node.end(seed);
  expect([asked(), node.machine.deadline]).toEqual([[seed], NEVER]);
  expect(node.results[0]?.contacted.toSorted()).toEqual(SEEDS);
});

test("only the seeds that the first list lacks are joined", () => {
  const { node, asked } = attempt(0, ["a", "c"]);
  node.end("a");
  expect(asked()).toEqual(["a", "b"]);
  expect(node.end("b", "refused").results).toEqual([
    { contacted: ["a", "c"], failed: [{ address: "b", reason: "refused" }] },
  ]);
});

test("after a refusal, the other seeds are asked, and failures keep the order of the seeds", () => {
  const { node, asked } = attempt(0.99, []);
  node.end("c", "refused");
  expect(asked()).toEqual(["c", "a", "b"]);
  node.end("b", "refused").end("a", "refused");
  const failed = SEEDS.map((address) => ({ address, reason: "refused" }));
  expect([node.results, node.machine.failedSeeds]).toEqual([[{ contacted: [], failed }], failed]);
});

test("a silent seed delays the next 16 by 250 ms, and its late answer ends the search", () => {
  const seeds = Array.from({ length: 100 }, (_, i) => `${i}`);
  const { node, asked } = attempt(0, seeds, seeds);
  node.run(249);
  expect(asked()).toHaveLength(1);
  node.run(1);
  expect(asked()).toHaveLength(17);
  node.run(250).end("0").run(10_000);
  expect(asked()).toEqual(seeds.slice(0, 33));
});

test("a seed that has refused is asked again while another seed is silent", () => {
  const { node, asked } = attempt(0, []);
  node.run(250).end("b", "refused").end("c", "timedOut").run(250);
  expect(asked()).toEqual(["a", "b", "c", "b"]);
  node.end("b", "refused").run(500);
  expect(node.timesOf("join b")).toEqual([250, 500, 1000]);
  expect(node.end("b").end("a", "timedOut").results[0]?.contacted).toEqual(["b"]);
});

test("an exchange without a result ends the attempt, and later results do not reach the next", () => {
  const { node } = attempt(0, [], ["a", "b"]);
  expect(node.run(250).end("b", "left").lines).toEqual(["again in 500"]);
  node.names["seeds"] = ["c"];
  expect(node.run(500).lines).toEqual(["join c"]);
  expect(node.end("a", "timedOut").lines).toEqual([]);
});
