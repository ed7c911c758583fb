/** When a new replica becomes ready: after a copy, or when its distance shows that none will come. */
import { describe, expect, test } from "vitest";
import { STAYING_TICKET } from "./hand-over.ts";
import { ScriptedRelay } from "./test/scripted-relay.ts";
import { absent, READY, REMOVED } from "./wire.ts";

const SOURCE = { hasSource: true };
const ENDINGS = ["mapSearchEnded", "mapInStep", "mapPartial"];

/** A node that has announced a new replica to these neighbours, at 25 ms. */
const waiting = (names: string) => new ScriptedRelay().join(names).use().run(25).clear();

describe("a new map", () => {
  test("is ready without a neighbour only on the first node of a cluster", () => {
    const node = new ScriptedRelay().use().run(5050);
    node.becomeFirst().run(2000);
    expect(node.timeline(...ENDINGS)).toEqual(["mapSearchEnded map at 5075"]);
  });

  test("waits for a dial as long as the node has no neighbour", () => {
    const node = new ScriptedRelay({ view: "a" }).create().run(3000).linkDown("a").run(25);
    expect(node.timeline(...ENDINGS)).toEqual(["mapSearchEnded map at 3050"]);
  });

  test("waits half a second for a dial if the node has a neighbour", () => {
    const node = new ScriptedRelay({ view: "b" }).join("a").status("a", 7).run(1000);
    expect(node.timeline(...ENDINGS)).toEqual(["mapSearchEnded map at 525"]);
  });

  test("announces one hop more than its nearest neighbour, and only when that changes", () => {
    const node = waiting("abc").status("ac", 5).status("b", 2);
    expect(node.run(2000).take()).toEqual(["a: map=3", "b: map=3", "c: map=3"]);
  });

  test("announces the changes of 25 ms in one status", () => {
    const node = waiting("a").status("a", 1).run(20).status("a", 2).use("other");
    expect(node.run(100).timeline("status")).toEqual(["a: map=3, other=1 at 50"]);
  });

  test("does not lower its distance", () => {
    expect(waiting("a").status("a", 4).run(25).status("a", 1).run(25).take()).toEqual(["a: map=5"]);
  });

  test("is ready and complete at the distance 8", () => {
    const node = waiting("a");
    expect(node.status("a", 6).run(1000).take()).toEqual(["a: map=7"]);
    expect(node.status("a", 7).run(25).take()).toEqual(["mapSearchEnded map", "a: map=0"]);
  });

  test("waits for a silent neighbour until that neighbour leaves", () => {
    const node = waiting("ab").status("a", 7).run(5000).receive("b", { type: "leave" });
    expect(node.run(25).timeline(...ENDINGS)).toEqual(["mapSearchEnded map at 5050"]);
  });

  test("waits for a neighbour that has removed the map", () => {
    expect(waiting("a").status("a", 7).status("a", REMOVED).run(1000).take()).toEqual([]);
  });

  test("does not become ready on a closing node", () => {
    expect(
      waiting("a")
        .set("k")
        .shutDown()
        .status("a", 8)
        .run(1000)
        .takeLines("status", ...ENDINGS),
    ).toEqual(["a: map=8"]);
  });

  test("is not compared between two waiting replicas", () => {
    const node = new ScriptedRelay({ intervalMs: 1000 }).join("a").status("a", 1);
    expect(node.run(3000).takeLines("comparison")).toEqual([]);
  });

  test("answers the comparison of a neighbour whose status has not arrived", () => {
    const node = waiting("a");
    expect(node.compare(node.replica("a", "k")).takeLines("comparison")).toEqual(["a: comparison"]);
  });

  test("becomes ready by comparing with a ready, empty replica", () => {
    const node = waiting("a").status("a", READY);
    expect(node.serve(node.replica("a")).takeLines(...ENDINGS)).toEqual(["mapInStep map"]);
  });
});

describe("writes before a map is ready", () => {
  const pull = { type: "handOver", store: "map", ticket: STAYING_TICKET, high: 1, low: 1 } as const;

  test("a new neighbour is asked to pull them, before it learns the distance", () => {
    expect(waiting("a").set("k").clear().join("b").take()).toEqual([
      "link b",
      "b: handOver",
      "b: map=1",
      "b: route",
    ]);
    expect(waiting("a").set("k").join("b").takeSent("handOver", "b")).toMatchObject([
      { ticket: 0xffff_ffff },
    ]);
  });

  test("nobody is asked by a replica that is empty, knows of a source, or is closing", () => {
    const nodes = [
      waiting("a"),
      waiting("a").set("k").status("a", 1, SOURCE),
      waiting("a").set("k").shutDown(),
    ];
    expect(nodes.map((node) => node.join("b").takeSent("handOver", "b"))).toEqual([[], [], []]);
  });

  test("neither a status nor a lost neighbour repeats the request", () => {
    expect(waiting("a").set("k").status("a", 1).lose("a").takeLines("handOver")).toEqual([]);
  });

  test("a replica does not become ready while it pulls them", () => {
    const node = waiting("ab").receive("a", pull).status("ab", 7).run(200);
    expect(node.takeLines(...ENDINGS)).toEqual([]);
    expect(node.serve(node.replica("a", "k")).keys).toEqual(["k"]);
    expect(node.run(25).takeLines(...ENDINGS)).toEqual(["mapSearchEnded map"]);
  });

  test("a pull from a lost neighbour delays nothing", () => {
    const node = waiting("ab").receive("a", pull).status("ab", 7).lose("a");
    expect(node.run(25).takeLines(...ENDINGS)).toEqual(["mapSearchEnded map"]);
  });

  test("pulled writes are passed on to the other neighbours", () => {
    const node = waiting("ab").receive("a", pull);
    expect(node.serve(node.replica("a", "k")).run(500).takeLines("handOver")).toEqual([
      "b: handOver",
    ]);
  });

  test("a replica that knows of a source passes pulled rows on only when it is ready", () => {
    const node = waiting("ab").status("b", READY, SOURCE).receive("a", pull);
    expect(node.serve(node.replica("a", "k")).clear().run(500).takeLines("comparison")).toEqual([]);
    node.status("a", READY, SOURCE).run(600).serve(node.replica("a"));
    expect(node.run(25).takeLines("comparison")).toEqual(["b: comparison"]);
  });
});

describe("a map with a source", () => {
  test("is copied from a ready neighbour, and then announced as a source", () => {
    const node = waiting("a").status("a", READY, SOURCE).run(25);
    expect(node.serve(node.replica("a", "kl")).keys).toEqual(["k", "l"]);
    expect(node.run(25).takeLines("status", ...ENDINGS)).toEqual([
      "a: map=1 source",
      "mapInStep map",
      "a: map=0 source",
    ]);
  });

  test("restarts its count, and then counts every four seconds", () => {
    const node = waiting("a").status("a", 5).run(75).status("a", 2, SOURCE).run(4000);
    expect(node.status("a", 4, SOURCE).run(4000).timeline("status")).toEqual([
      "a: map=6 at 50",
      "a: map=1 source at 125",
      "a: map=3 source at 4025",
      "a: map=5 source at 8025",
    ]);
  });

  test("does not count with a neighbour that has not heard of the source", () => {
    const node = waiting("ab").status("a", 7, SOURCE).status("b", 7);
    expect(node.run(9000).take()).toEqual(["a: map=1 source", "b: map=1 source"]);
  });

  test("does not wait for a neighbour that has no room", () => {
    const node = waiting("ab").status("a", 3, SOURCE).status("b", 8).run(25).clear();
    expect(node.run(4000).take()).toEqual(["a: map=4 source", "b: map=4 source"]);
  });

  test("is reported as partial if the source stays out of reach", () => {
    const node = waiting("a").status("a", 7, SOURCE).run(3900).clear();
    expect(node.run(200).take()).toEqual([
      "mapPartial map lost",
      "mapSearchEnded map",
      "a: map=0 partial",
    ]);
  });

  test("is known from a seed's answer", () => {
    const node = waiting("a").command({ type: "expect", stores: ["map"] });
    expect(node.run(25).take()).toEqual(["a: map=1 source"]);
  });

  test("is not given up during a large transfer", () => {
    const node = waiting("a").status("a", 7, SOURCE).run(3900);
    const a = node.replica("a", "abcdefghij", 5000);
    node.compare(a).serve(a, () => node.keys.length > 0);
    expect(node.run(2000).timeline("mapSearchEnded")).toEqual(["mapSearchEnded map at 5450"]);
  });

  test("is ready and partial if its rows do not fit", () => {
    const node = new ScriptedRelay({ limits: { maxEntries: 2 } })
      .join("a")
      .status("a", 1, SOURCE)
      .clear();
    for (const key of "stuvwxyz") node.receive("a", node.news(key));
    expect(node.run(25).takeLines("status", ...ENDINGS)).toEqual([
      "mapSearchEnded map",
      "a: map=0 source partial",
    ]);
  });
});

describe("a copy of a neighbour", () => {
  const PARTIAL = { hasSource: true, isPartial: true };
  const reportsAfterCopy = (node: ScriptedRelay) =>
    node.serve(node.replica("a", "k")).takeLines("mapPartial", "mapInStep");

  test("is partial if the neighbour gave up while both waited", () => {
    expect(
      reportsAfterCopy(waiting("a").status("a", 7, SOURCE).status("a", READY, PARTIAL)),
    ).toEqual(["mapPartial map lost", "mapInStep map"]);
  });

  test.for<[string, () => ScriptedRelay]>([
    [
      "the neighbour got a complete copy",
      () => waiting("a").status("a", 1, SOURCE).status("a", READY, SOURCE),
    ],
    ["the neighbour gave up before they met", () => waiting("a").status("a", READY, PARTIAL)],
    [
      "another neighbour gave up",
      () => waiting("ab").status("b", 7).status("b", READY, PARTIAL).status("a", READY, SOURCE),
    ],
    [
      "this replica was ready before",
      () => new ScriptedRelay().create().join("a").status("a", 7).status("a", READY, PARTIAL),
    ],
    [
      "this replica has reported its gap already",
      () =>
        waiting("ab")
          .status("ab", 7, SOURCE)
          .status("a", READY, PARTIAL)
          .lose("a")
          .run(4100)
          .clear()
          .join("a")
          .status("a", READY, PARTIAL),
    ],
  ])("is not reported as partial if %s", ([, prepare]) => {
    expect(reportsAfterCopy(prepare())).toEqual(["mapInStep map"]);
  });
});

test("a node remembers 2048 maps of one neighbour, and still updates them", () => {
  const replicas = Array.from({ length: 2048 }, (_, i) => absent(`m${i}`, 8));
  const node = waiting("a").receive("a", { type: "status", replicas });
  expect(node.status("a", 2).run(25).take()).toEqual([]);
  node.status("a", REMOVED, { store: "m0" });
  expect(node.status("a", 2).status("a", 3).run(25).take()).toEqual(["a: map=4"]);
});
