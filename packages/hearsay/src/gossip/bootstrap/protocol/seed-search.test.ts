import { describe, expect, test } from "vitest";
import type { Address } from "../../../core/kernel/index.ts";
import { EPOCH, ScriptedSeeds } from "./test/scripted-seeds.ts";

const WANTED = { type: "seedsWanted" } as const;
const CALL = { type: "callWanted" } as const;
const byHand = (...addresses: string[]) =>
  ({ type: "joinedByHand", addresses: addresses as Address[] }) as const;

test("seeds are tried until one answers, each time resolved anew, after waits that double and vary", () => {
  const node = new ScriptedSeeds({ one: ["1a", "1b"], two: undefined }).start();
  node.end("1b", "refused").end("1a", "refused");
  expect(node.take()).toEqual(["join 1b", "join 1a", "again in 750"]);
  node.run(750).end("1b", "refused").end("1a", "refused");
  expect(node.take()).toEqual(["join 1b", "join 1a", "again in 1500"]);
  node.names["two"] = ["2"];
  node.run(1500).end("1b", "refused").end("1a", "refused").learn(["2"]).end("2").run(60_000);
  expect(node.take()).toEqual(["join 1b", "join 1a", "join 2", "joined"]);
});

test("wishes for seeds wait while they are still being joined, and are answered after", () => {
  const node = new ScriptedSeeds({ one: ["1"] }).start().input(WANTED);
  expect(node.end("1", "refused").input(WANTED).take()).toEqual(["join 1", "again in 750"]);
  node.run(750).learn(["1"], "1").end("1");
  node.names["one"] = ["9"];
  expect(node.step(() => node.input(WANTED).input(WANTED)).lines).toEqual(["ask 9"]);
});

test("a node that is its only seed waits to be joined, and looks again when it wants seeds", () => {
  const node = new ScriptedSeeds({ one: ["self"] }).start();
  expect(node.lines).toEqual(["awaiting joins", "only seed since 0", "first"]);
  node.names["one"] = ["self", "1"];
  expect(node.input(WANTED).lines).toEqual(["ask self,1"]);
});

test("a node is the first if it has no seeds, or reaches only itself under another address", () => {
  expect(new ScriptedSeeds({}).start().lines).toEqual(["first"]);
  const node = new ScriptedSeeds({ one: ["alias"] }).start().run(5);
  expect(node.end("alias").lines).toEqual(["only seed since 5", "first"]);
});

test("a call looks the seeds up even while they are being joined, and survives an outage of DNS", () => {
  const node = new ScriptedSeeds({ one: ["1"] }).start();
  node.names["one"] = ["2"];
  expect(node.input(CALL).lines).toEqual(["call 2"]);
  node.names["one"] = undefined;
  expect(node.input(CALL).lines).toEqual(["call 2"]);
  expect(node.resolved).toEqual(["", "1", "2"]);
});

test("the latest 16 addresses that the program has joined count as seeds", () => {
  const node = new ScriptedSeeds({ one: ["1"] });
  for (const address of ["x", "y", "x"]) node.input(byHand(address));
  const met = "only seed since the start";
  expect(node.input(CALL).take()).toEqual([met, "joined", met, met, "call 1,y,x"]);
  const more = Array.from({ length: 15 }, (_, i) => `m${i}`);
  expect(node.input(byHand(...more)).resolved.at(-1)).toBe(["1", "x", ...more].join());
});

test("a node that knows members only from gossip fetches a list each second, until it has one", () => {
  const node = new ScriptedSeeds({ one: ["1"] }).start().learn([]).run(5000).clear();
  node.learn(["m"]).run(500).learn([]).run(700).end("m", "refused").run(1000);
  expect(node.timesOf("join m")).toEqual([6000, 7200]);
  expect(node.end("m", "refused").learn(["1"], "1").run(5000).lines).toEqual([]);
});

describe("a seed that has left", () => {
  /** This node's address is `self`, so addresses that begin with `a` are lower. */
  const joined = (...others: string[]) =>
    new ScriptedSeeds({ one: ["1"] })
      .start()
      .learn(["1", ...others], "1")
      .end("1");
  const lose = (node: ScriptedSeeds, address: string, hasLeft = true) => {
    node.members = node.members.filter((one) => one !== address);
    return node.input({ type: "memberGone", address: address as Address, hasLeft });
  };

  test("is called every 2 s until it is a member again", () => {
    const node = lose(joined(), "1").run(5000).learn(["1"]).run(60_000);
    expect(node.timesOf("call 1")).toEqual([2000, 4000]);
  });

  test("is called by three members, and by the next member if one of them fails", () => {
    const node = lose(joined("a1", "a2", "a3"), "1").run(10_000);
    expect(lose(node, "a2", false).run(3000).timesOf("call 1")).toEqual([12_000]);
  });

  test("is still called after members with lower addresses have joined", () => {
    const node = lose(joined(), "1").run(3000).learn(["a1", "a2", "a3"]).run(2000);
    expect(node.timesOf("call 1")).toEqual([2000, 4000]);
  });

  test("is not called once its name has another address", () => {
    const node = lose(joined(), "1");
    node.names["one"] = ["2"];
    expect(node.run(60_000).take(/call/u)).toEqual(["call 2"]);
  });

  test("is also an explicitly joined member that has died", () => {
    const node = lose(joined("x").input(byHand("x")), "x", false);
    expect(node.run(3000).timesOf("call 1,x")).toEqual([2000]);
  });

  test("differs from a dead seed and from other members, which cause no call", () => {
    const node = lose(lose(joined("m"), "m"), "1", false);
    expect(node.run(60_000).take(/call/u)).toEqual([]);
  });
});

describe("a member list that lacks seeds", () => {
  const joining = () => new ScriptedSeeds({ seeds: ["a", "b", "c"] }, 0).start();

  test.for([
    [["a", "b", "c"], 0, 0],
    [["a", "b"], 11, 250],
    [["a", "b"], 10, 2000],
    [["a"], 11, 2000],
  ] as const)(
    "with %j, which have run for %i s, delays the start by %i ms",
    ([listed, age, ms]) => {
      const node = Object.assign(joining(), { incarnation: EPOCH - age }).learn(listed, "a");
      expect(node.coverage).toBe(ms === 0 ? "complete" : "provisional");
      expect([node.run(5000).timesOf("joined"), node.coverage]).toEqual([[ms], "complete"]);
    },
  );

  test("is merged with a second list, which does not prolong the wait", () => {
    const node = joining().learn(["a"], "a").run(1000).learn(["b"], "b").run(5000);
    expect(node.timesOf("joined, merged")).toEqual([2000]);
  });

  test("counts as a join when aloneAfterMs has passed", () => {
    const node = joining().run(29_000).learn(["a"], "a").run(5000);
    expect([node.timesOf("joined"), node.timesOf("alone")]).toEqual([[30_000], []]);
  });
});

test("a node is alone after aloneAfterMs, until a seed answers", () => {
  const node = new ScriptedSeeds({ one: ["1"] }).start().run(40_000);
  expect([node.timesOf("alone"), node.coverage]).toEqual([[30_000], "incomplete"]);
  expect([node.learn(["1"], "1").lines, node.coverage]).toEqual([["joined"], "complete"]);
});

test("a node that has refused its cluster never becomes ready", () => {
  const node = new ScriptedSeeds({ one: ["1"] }).start().input({ type: "refused" });
  expect(
    node
      .learn(["1"], "1")
      .end("1")
      .run(40_000)
      .take(/joined|alone/u),
  ).toEqual([]);
});
