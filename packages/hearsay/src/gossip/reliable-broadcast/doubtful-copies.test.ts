/** When a node asks for the age of a message, and what the answer decides. */
import { expect, test } from "vitest";
import { messageOf, ScriptedNode, START } from "./test/scripted-node.ts";

/** A node whose topic has just opened, and which gets messages of "p" with these stamps from "a". */
function doubting(stamps: number[], { view = ["a", "p"], release = 10 } = {}): ScriptedNode {
  const node = new ScriptedNode({ view });
  for (const name of view) node.peers.setRelease(node.peer(name), release);
  node.machine.consult(() => ({ at: 0, stamp: START }));
  return node.fetched(stamps.map((stamp, i) => ({ ...messageOf("p", i + 1), stamp, ageMs: 0 })));
}

function answer(node: ScriptedNode, ticket: number, number: number, stamp: number, ageMs: number) {
  return node.hear({ type: "age", ticket, origin: "p", epoch: 1, number, stamp, ageMs }, "p");
}

const agesOf = (node: ScriptedNode) => node.delivered.map(({ ageMs }) => ageMs);

test("a message whose stamp agrees with its age costs no question", () => {
  const node = doubting([START - 75]);
  expect([agesOf(node), node.sent("askAge")]).toEqual([[0], []]);
});

test.for([
  { cause: "drift", jump: 400, questions: 0 },
  { cause: "a wrong clock", jump: 360_000, questions: 1 },
])("after a jump from $cause, a stamp of the start costs $questions questions", (row) => {
  const node = doubting([]).run(10_000);
  node.seedAnswers(START + 1000 + row.jump);
  expect(node.gossip("p", 1, START).sent("askAge")).toHaveLength(row.questions);
});

test("one answer of the publisher dates all doubtful messages", () => {
  const node = doubting([START - 500, START - 300]);
  expect([agesOf(node), node.only("askAge").number]).toEqual([[], 1]);
  expect(agesOf(answer(node, 1, 1, START - 500, 5000))).toEqual([5000, 2990]);
});

test("a message that follows a jump of the publisher's clock gets its own question", () => {
  const node = doubting([START - 9000, START - 300]);
  expect(answer(node, 1, 1, START - 9000, 5000).only("askAge").number).toBe(2);
  expect(agesOf(answer(node, 2, 2, START - 300, 0))).toEqual([5000, 0]);
});

test("a late answer that leaves a message new is not trusted", () => {
  const node = doubting([START - 500]).run(1500);
  expect(answer(node, 1, 1, START - 500, 100).only("askAge").ticket).toBe(2);
  expect(agesOf(answer(node, 2, 1, START - 500, 6500))).toEqual([6500]);
});

test("without an answer, a doubtful message is delivered after ten seconds", () => {
  const node = doubting([START - 500]);
  expect(agesOf(node.run(9000))).toEqual([]);
  expect(agesOf(node.run(3000))).toHaveLength(1);
});

test("the sender is asked if the publisher is unknown", () => {
  expect(doubting([START - 500], { view: ["a"] }).only("askAge").to).toBe("a");
});

test("a node of 0.9 is not asked", () => {
  const node = doubting([START - 500], { release: 9 });
  expect([agesOf(node), node.sent("askAge")]).toEqual([[0], []]);
});

test("a node answers with the next logged message, or with none", () => {
  const node = new ScriptedNode().fetched([{ ...messageOf("p", 3), stamp: START, ageMs: 7 }]);
  const ask = (number: number) =>
    node.hear({ type: "askAge", ticket: 1, origin: "p", epoch: 1, number }).only("age");
  expect([ask(2), ask(4)]).toMatchObject([{ number: 3, stamp: START, ageMs: 7 }, { number: 0 }]);
});
