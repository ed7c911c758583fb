/** How the map relay forwards writes, repairs replicas, and opens and removes maps. */
import { describe, expect, test } from "vitest";
import { NEVER } from "../../core/kernel/index.ts";
import { ScriptedRelay } from "./test/scripted-relay.ts";
import { READY, REMOVED } from "./wire.ts";

const SOURCE = { hasSource: true };

/** A node with a ready map, and neighbours that are ready too. */
const among = (names: string) =>
  new ScriptedRelay().create().join(names).status(names, READY).run(25).clear();

describe("writes", () => {
  const awaited = { ticket: 7, copies: 1 };

  test("a local write goes to every neighbour", () => {
    expect(among("abcdefg").set("k").takeLines("news").sort()).toEqual(
      [..."abcdefg"].map((name) => `${name}: news`),
    );
  });

  test("a write without hops left is delivered, and forwarded once to the other neighbours", () => {
    const node = among("abc");
    const news = node.news("k");
    expect(node.receive("a", news).take().sort()).toEqual(["b: news", "c: news", "mapChanged map"]);
    expect(node.receive("b", news).take()).toEqual([]);
  });

  test("a write that waits for copies is forwarded and confirmed", () => {
    const node = among("ab");
    node.receive("a", { ...node.news("k"), type: "offer", ticket: 7 });
    expect(node.takeSent("confirmed", "a")).toMatchObject([
      { store: "map", ticket: 7, replica: "me" },
    ]);
    expect(node.take()).toEqual(["mapChanged map", "b: news"]);
  });

  test("a closing node forwards a write, but does not count among its copies", () => {
    const node = among("ab").set("own").shutDown().clear();
    node.receive("a", { ...node.news("k"), type: "offer", ticket: 7 });
    expect(node.take()).toEqual(["mapChanged map", "b: news"]);
  });

  test("a neighbour's confirmation reaches the writer", () => {
    const node = among("a").set("k", { awaited });
    const { ticket } = node.takeSent("offer", "a")[0]!;
    expect(node.takeLines("mapKept")).toEqual([]);
    node.receive("a", { type: "confirmed", store: "map", ticket, replica: "a" });
    expect(node.takeLines("mapKept")).toEqual(["mapKept map"]);
  });

  test.for(["declined", "crashed"])(
    "a write is offered to a new neighbour if the first has %s",
    (how) => {
      const node = among("a").set("k", { awaited });
      const { ticket } = node.takeSent("offer", "a")[0]!;
      if (how === "crashed") node.lose("a");
      else node.receive("a", { type: "declined", store: "map", ticket, isEnding: false });
      expect(node.join("b").takeLines("offer")).toContain("b: offer");
    },
  );

  test("a busy link delays only the writes for its own neighbour", () => {
    const node = among("ab");
    for (const key of "xyz") node.set(key, { value: new Uint8Array(40_000) });
    expect(node.takeLines("awaitLink").sort()).toEqual(["awaitLink a", "awaitLink b"]);
    expect(node.clear().linkFree("b").take()).toEqual(["b: news"]);
    expect(node.machine.wire.isPaced).toBe(true);
  });
});

describe("repair", () => {
  test("a node compares with a neighbour that becomes ready, or that joins again", () => {
    const node = new ScriptedRelay().create().set("k").join("abcd").status("c", 1);
    expect(node.takeLines("comparison", "handOver")).toEqual([]);
    expect(node.status("c", READY).takeLines("comparison")).toEqual(["c: comparison"]);
    expect(node.join("c").join("c").takeLines("comparison")).toEqual([
      "c: comparison",
      "c: comparison",
    ]);
  });

  test("a ready replica is compared with one neighbour in each round", () => {
    const node = new ScriptedRelay({ intervalMs: 1000 }).create().join("ab");
    expect(node.run(3000).takeLines("comparison")).toHaveLength(3);
  });

  test("rows from a comparison cause one comparison with each other ready neighbour", () => {
    const node = among("abc").join("d").status("d", 1).run(25);
    const a = node.replica("a", "k");
    expect(node.compare(a).serve(a).keys).toEqual(["k"]);
    expect(node.run(3000).timeline("comparison")).toEqual([
      "b: comparison at 100",
      "c: comparison at 100",
    ]);
  });

  test("a write after a comparison without new rows causes no comparison", () => {
    const node = among("ab");
    const a = node.replica("a");
    node.compare(a).serve(a).receive("a", node.news("k")).set("own");
    expect(node.run(2000).takeLines("comparison")).toEqual([]);
  });

  test("a large comparison stays on the link", () => {
    const node = among("a");
    for (const key of "abcdefgh") node.set(key, { value: new Uint8Array(2000) });
    const a = node.replica("a");
    node.compare(a).serve(a);
    expect(a.store.size).toBe(8);
  });

  test("the other neighbours are compared only when a large transfer has stopped", () => {
    const node = among("ab");
    const a = node.replica("a", "abcdefghij", 5000);
    node.compare(a).serve(a, () => node.keys.length > 0);
    expect(node.run(3000).timeline("comparison")).toEqual(["b: comparison at 1575"]);
  });

  test("a comparison of an empty map that this node does not hold is ignored", () => {
    const node = new ScriptedRelay().join("a").status("a", READY).clear();
    expect(node.compare(node.replica("a")).take()).toEqual([]);
  });
});

describe("the maps that a node holds", () => {
  test.for([
    [READY, true, ["map"]],
    [READY, false, []],
    [1, false, ["map"]],
    [7, false, ["map"]],
    [8, true, []],
    [REMOVED, false, []],
  ] as const)(
    "a status with the distance %i and hasSource %s opens %j",
    ([distance, hasSource, maps]) => {
      const node = new ScriptedRelay().join("a").clear().status("a", distance, { hasSource });
      expect(node.maps).toEqual(maps);
      expect(node.takeLines("status")).toEqual([]);
    },
  );

  test("one status opens several maps", () => {
    const replicas = ["x", "y"].map((store) => ({
      store,
      distance: 1,
      hasSource: false,
      isPartial: false,
    }));
    expect(new ScriptedRelay().join("a").receive("a", { type: "status", replicas }).maps).toEqual([
      "x",
      "y",
    ]);
  });

  test("a write opens its map", () => {
    const node = new ScriptedRelay().join("a");
    expect(node.receive("a", node.news("k")).keys).toEqual(["k"]);
  });

  test.for(["~set~s", "~unknown"])("a write to %s is dropped, because that is no map", (store) => {
    const node = new ScriptedRelay().join("a").clear();
    expect(node.receive("a", node.news("k", store)).take()).toEqual(["drop unknownStore"]);
  });

  test("a node without room reports the map, and tells the neighbour not to wait", () => {
    const node = new ScriptedRelay({ maxStores: 1 }).create("other").join("a").clear();
    expect(node.status("a", 1).takeLines("mapSkipped", "status")).toEqual([
      "mapSkipped map",
      "a: map=8",
    ]);
    expect(node.use().command({ type: "expect", stores: ["map"] }).maps).toEqual(["other"]);
  });

  test("a skipped map is copied in a comparison once there is room", () => {
    const node = new ScriptedRelay({ maxStores: 2 }).create("kept").create("unused").join("a");
    node.status("a", READY, SOURCE).command({ type: "release", store: "unused" }).run(61_000);
    const a = node.replica("a", "k");
    expect(node.compare(a).serve(a).keys).toEqual(["k"]);
  });

  test("an empty map is removed a minute after its last use, and the node then falls silent", () => {
    const node = among("a").run(70_000).command({ type: "release", store: "map" });
    node.view = "ab";
    expect(node.run(59_999).maps).toEqual(["map"]);
    expect(node.clear().run(1).take()).toEqual([
      "storeClosed",
      `a: map=${REMOVED}`,
      "a: leave",
      "unlink a",
      "unlink b",
    ]);
    expect(node.run(1000).machine.deadline).toBe(NEVER);
  });

  test("a map that follows the last one dials the former neighbours at once", () => {
    const node = among("a").run(70_000).command({ type: "release", store: "map" });
    node.view = "a";
    expect(node.run(60_000).maps).toEqual([]);
    expect(node.clear().use().run(25).takeLines("link")).toEqual(["link a"]);
  });

  test("a removal is announced once, and the map can be opened again", () => {
    const node = new ScriptedRelay().create("kept").create().join("a").clear();
    node.command({ type: "release", store: "map" }).run(65_000).use().run(25);
    expect(node.takeLines("status")).toEqual([`a: map=${REMOVED}`, "a: map=1"]);
  });

  test("a neighbour's map stays while it waits, and for a minute afterwards", () => {
    const node = new ScriptedRelay().join("a").status("a", 1).run(61_000);
    expect(node.status("a", 7).run(59_000).takeLines("storeClosed")).toEqual([]);
    expect(node.run(2000).maps).toEqual([]);
  });

  test("a map that is ready at once also stays for a minute", () => {
    const node = new ScriptedRelay().run(100_000).join("a").status("a", 7);
    expect(node.run(59_000).maps).toEqual(["map"]);
  });

  test("an unused map with a row stays", () => {
    expect(among("a").set("k").command({ type: "release", store: "map" }).run(70_000).keys).toEqual(
      ["k"],
    );
  });

  test("a seed advertises the maps that have rows, or that wait for rows", () => {
    const node = new ScriptedRelay()
      .create("empty")
      .create()
      .set("k")
      .use("new")
      .set("k", {}, "new");
    node.command({ type: "expect", stores: ["x", "y"] });
    expect(node.machine.advertise()).toEqual(["map", "x", "y"]);
  });
});

test("the messages keep their prefixes", () => {
  const prefixes = new ScriptedRelay().machine.wire.messages.map(({ type, prefix }) => [
    type,
    prefix,
  ]);
  const kinds = {
    comparison: 1,
    news: 2,
    offer: 3,
    confirmed: 4,
    declined: 5,
    handOver: 0x0c,
    handOverAnswer: 0x0d,
    join: 0x20,
    leave: 0x21,
    status: 0x22,
  };
  expect(prefixes).toEqual(Object.entries(kinds).map(([type, kind]) => [type, [0x08, 0x6e, kind]]));
});
