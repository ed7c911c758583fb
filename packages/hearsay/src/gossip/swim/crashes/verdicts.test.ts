/** What a node does with another member's verdict, and with the claim of a restarted process. */
import { describe, expect, test } from "vitest";
import { watching } from "./test/scripted-membership.ts";
import type { ScriptedMembership } from "./test/scripted-membership.ts";

const many = (count: number) => Array.from({ length: count }, (_, i) => `m${i}`);
const callsTo = (node: ScriptedMembership, name: string) =>
  node.log.effectsOf("send").filter(({ to, second }) => to === name && second?.type === "ping");

function crashed(names: Iterable<string> = "ab", config = {}): ScriptedMembership {
  const node = watching([...names, "x"], config);
  node.hosts.set("x", "crashed");
  return node;
}

describe("a verdict", () => {
  test("is forwarded once, and ends in a dead claim after two last calls", () => {
    const node = crashed().verdict("x", ["a", "b"]).verdict("x", ["b", "a"]).run(200);
    expect(node.log.schedule("verdict").toSorted()).toEqual(["a at 2000", "b at 2000"]);
    expect(callsTo(node, "x").map(({ at }) => at)).toEqual([2000, 2100]);
    expect(node.changes).toEqual(["suspect x crashed", "fail x crashed"]);
    expect(node.log.effectsOf("offer").at(-1)).toMatchObject({
      message: { type: "dead", node: "x", from: "a" },
    });
  });

  test("goes to eight members more than gossip would reach", () => {
    expect(
      crashed(["a", ...many(50)])
        .verdict("x", ["a"])
        .sent("verdict"),
    ).toHaveLength(16);
  });

  test("allows two round trips on a slow path", () => {
    const node = crashed().verdict("x", ["a"], 1, 300).run(1000);
    expect(node.timesOf("fail")).toEqual([2600]);
  });

  test("can be refuted, and the refutation is forwarded at once", () => {
    const node = crashed().verdict("x", ["a"]).run(100).join("x", "current", 2);
    expect(node.receivers("alive")).toEqual(["a", "b"]);
    expect(node.run(500).changes).toEqual(["suspect x crashed", "alive x refuted"]);
  });

  test("waits while bytes from the member arrive", () => {
    const node = crashed().provide({ receivedAt: () => 2150 });
    expect(node.verdict("x", ["a"]).run(500).timesOf("fail")).toEqual([2350]);
  });

  test("is accepted by a node without watches", () => {
    const node = crashed("ab", { watches: false }).verdict("x", ["a"]).run(200);
    expect(node.changes).toContain("fail x crashed");
  });

  test("is ignored if it is outdated, from a stranger, or would pass for a leave or an exit", () => {
    const node = crashed().join("x", "current", 2).clear();
    node.verdict("x", ["a"], 1).verdict("x", ["x"], 2).verdict("x", [], 2).verdict("x", ["?"], 2);
    expect([node.run(400).changes, node.receivers("verdict")]).toEqual([[], []]);
  });

  test("is no evidence, and later evidence changes its reason without an event", () => {
    const node = crashed().verdict("x", ["a"]).run(3000).clear();
    expect(node.machine.member("x")?.reason.type).toBe("crashed");
    node.signal("processExited", "x", { process: "p", incarnation: 1 });
    expect(node.effectsOf("offer")).toMatchObject([{ message: { type: "dead", from: "" } }]);
    expect([node.machine.member("x")?.reason.type, node.changes]).toEqual(["exited", []]);
    expect(node.signal("processExited", "x", { process: "p" }).effects).toEqual([]);
  });

  test("makes about a hundred of 5,000 members send last calls", () => {
    const names = many(5000);
    const node = watching(["a", ...names]);
    const suspects = names.slice(0, 500);
    for (const name of suspects) node.verdict(name, ["a"]);
    const calls = node.run(150).log.effectsOf("send");
    const called = calls.filter(({ second }) => second?.type === "ping");
    expect(called.length).toBeGreaterThan(0);
    expect(called.length).toBeLessThan(2 * (100 / 5000) * suspects.length);
  });
});

test("evidence of an exit is forwarded at once, and its watcher also tells memberlist nodes", () => {
  const node = watching("ax").join("s", "serf").clear();
  node.signal("processExited", "x", { process: "p", incarnation: 1 });
  expect(node.receivers("dead")).toEqual(["a", "s"]);
});

describe("the claim of a new process", () => {
  test("causes one event, and is forwarded at once", () => {
    const node = watching("abx").join("x", "restarted", 5).join("x", "restarted", 6);
    expect(node.changes).toEqual(["update x restarted"]);
    expect(
      node.log
        .effectsOf("send")
        .map(({ to }) => to)
        .toSorted(),
    ).toEqual(["a", "b"]);
  });

  test("causes the event for a suspect too", () => {
    const node = crashed().verdict("x", ["a"]).clear().join("x", "restarted", 5);
    expect(node.changes).toEqual(["alive x refuted", "update x restarted"]);
  });

  test("is only a join after the death", () => {
    const node = crashed().verdict("x", ["a"]).run(200).clear().join("x", "restarted", 5);
    expect([node.changes, node.receivers("alive")]).toEqual([["join x heardAlive"], []]);
  });
});
