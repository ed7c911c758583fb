/** When a closing node may exit, and which hand-overs of other nodes it accepts. */
import { describe, expect, test } from "vitest";
import { NEVER } from "../../core/kernel/index.ts";
import type { HandOverAnswer } from "../anti-entropy/index.ts";
import { STAYING_TICKET } from "./hand-over.ts";
import { ScriptedRelay } from "./test/scripted-relay.ts";
import { READY } from "./wire.ts";

/** A node with a write that no other node has, at 25 ms. */
const writer = (options?: { remembered: string }) => new ScriptedRelay(options).create().set("k");
const closing = (names: string) => writer().join(names).clear().shutDown();
const mayExit = (node: ScriptedRelay) => node.takeLines("mapsHandedOver").length > 0;

/** A neighbour answers the latest request that it has received. */
function answer(
  node: ScriptedRelay,
  name: string,
  state: HandOverAnswer["state"],
  request = node.takeSent("handOver", name).at(-1)!,
) {
  return node.receive(name, { ...request, type: "handOverAnswer", state });
}

test("a node without rows exits at once", () => {
  expect(new ScriptedRelay({ view: "a" }).shutDown().take()).toEqual(["mapsHandedOver"]);
  expect(mayExit(new ScriptedRelay().create().join("a").shutDown())).toBe(true);
});

test("each neighbour is asked once, and again after it has reconnected", () => {
  const node = closing("ab");
  expect(node.run(2000).takeLines("handOver")).toEqual(["a: handOver", "b: handOver"]);
  expect(node.lose("a").join("ac").run(25).takeLines("handOver")).toEqual([
    "a: handOver",
    "c: handOver",
  ]);
  expect(node.join("b").run(1000).takeLines("handOver")).toEqual(["b: handOver"]);
});

test("while a neighbour fetches the rows, the others are asked at doubling intervals", () => {
  const node = answer(closing("abcde"), "a", "comparing");
  expect(node.run(4000).timeline("handOver")).toEqual([
    "b: handOver at 350",
    "c: handOver at 850",
    "d: handOver at 1850",
    "e: handOver at 3850",
  ]);
});

test.for(["refused", "full"] as const)(
  "after the answer %s, the next neighbour is asked",
  (state) => {
    expect(answer(closing("abc"), "a", state).run(25).takeLines("handOver")).toEqual([
      "b: handOver",
    ]);
  },
);

test("the nearest neighbour is asked first, and all others if it is silent", () => {
  const node = writer().join("abc").pause(5).flow("c").pause(5).flow("ab").shutDown();
  expect(node.run(100).timeline("handOver")).toEqual([
    "c: handOver at 35",
    "a: handOver at 135",
    "b: handOver at 135",
  ]);
});

test("one confirmation is enough if the others refuse, and the node then releases its links", () => {
  const node = answer(answer(closing("ab").run(300), "a", "complete"), "b", "refused").clear();
  expect(node.run(25).take()).toEqual([
    "mapsHandedOver",
    "a: leave",
    "unlink a",
    "b: leave",
    "unlink b",
  ]);
});

describe("a second confirmation", () => {
  const confirmed = (names: string) => answer(closing(names), "a", "complete").run(25);

  test("is requested from one further neighbour, and lets the node exit", () => {
    const node = confirmed("abc");
    expect(mayExit(node)).toBe(false);
    expect(node.takeSent("handOver", "c")).toEqual([]);
    expect(mayExit(answer(node, "b", "complete").run(25))).toBe(true);
  });

  test("is requested only after every map has its first confirmation", () => {
    const node = writer().create("other").set("k", {}, "other").join("ab").shutDown();
    const [first, second] = node.takeSent("handOver", "a");
    answer(answer(node, "a", "complete", first), "a", "comparing", second).run(100);
    expect(node.takeSent("handOver", "b")).toEqual([]);
    expect(answer(node, "a", "complete", second).run(25).takeSent("handOver", "b")).toHaveLength(2);
  });

  test("is awaited for a second if the other neighbours are silent", () => {
    expect(confirmed("ab").run(2000).timeline("mapsHandedOver")).toEqual([
      "mapsHandedOver at 1050",
    ]);
  });

  test("is awaited for half of the timeout while a neighbour fetches the rows", () => {
    const node = answer(confirmed("ab"), "b", "comparing");
    expect(node.run(8000).timeline("mapsHandedOver")).toEqual(["mapsHandedOver at 4025"]);
  });

  test.for([
    [true, 13_050],
    [false, 6025],
  ] as const)(
    "is awaited while it makes progress; with mayExtend %s, until %i ms",
    ([mayExtend, at]) => {
      const node = writer().join("ab").command({ type: "shutDown", timeoutMs: 8000, mayExtend });
      answer(answer(node, "a", "complete").run(25), "b", "comparing");
      const parts = [{ store: "map", step: 2, payload: new Uint8Array() }];
      for (let i = 0; i < 10; i++) node.run(1000).receive("b", { type: "comparison", parts });
      expect(node.run(8000).timeline("mapsHandedOver")).toEqual([`mapsHandedOver at ${at}`]);
    },
  );

  test("is requested again from a neighbour whose pull has stalled behind the first copy", () => {
    const node = answer(closing("ab").run(300), "b", "comparing").run(5000);
    expect(answer(node, "a", "complete").run(2000).takeSent("handOver", "b")).toHaveLength(1);
  });

  test("does not cost the first confirmation if its sender leaves gracefully", () => {
    expect(mayExit(confirmed("ab").receive("a", { type: "leave" }).run(2000))).toBe(true);
  });

  test("becomes the first confirmation if the successor crashes", () => {
    const node = confirmed("ab").lose("a").run(7000);
    expect(mayExit(node)).toBe(false);
    expect(mayExit(answer(node, "b", "complete").run(25))).toBe(true);
  });
});

test("a closed node has no timer, accepts no neighbour, and advertises no map", () => {
  const node = answer(closing("a"), "a", "complete").run(25).clear();
  expect(node.join("b").take()).toEqual([]);
  expect(node.machine.deadline).toBe(NEVER);
  expect(node.machine.advertise()).toEqual([]);
});

test("a closing node does not open the maps of a seed", () => {
  expect(closing("a").command({ type: "expect", stores: ["other"] }).maps).toEqual(["map"]);
});

test.for(["searching", "comparing", "refused", "full"] as const)(
  "the answer %s does not let a writer exit",
  (state) => {
    expect(mayExit(answer(closing("a"), "a", state).run(5000))).toBe(false);
  },
);

test("each map needs its own confirmation, and only unconfirmed maps are requested again", () => {
  const node = writer().create("other").set("k", {}, "other").join("a").shutDown();
  expect(mayExit(answer(node, "a", "complete").run(2000))).toBe(false);
  const requests = node.join("b").run(25).takeSent("handOver", "b");
  expect(requests).toMatchObject([{ store: "map" }]);
  expect(mayExit(answer(node, "b", "complete", requests[0]).run(2000))).toBe(true);
});

test("an answer to no request is ignored", () => {
  const stray = {
    type: "handOverAnswer",
    store: "map",
    ticket: STAYING_TICKET,
    state: "complete",
  } as const;
  const node = writer().join("a").receive("a", stray).shutDown();
  expect(
    mayExit(
      node
        .receive("a", stray)
        .receive("a", { ...stray, store: "other" })
        .run(2000),
    ),
  ).toBe(false);
});

describe("rows that another replica once had", () => {
  function reader() {
    const node = new ScriptedRelay().create().join("a");
    return node.receive("a", node.news("k")).shutDown();
  }

  test("need a confirmation, however late it comes", () => {
    const node = reader().run(7000);
    expect(answer(node, "a", "complete").run(25).timeline("mapsHandedOver")).toEqual([
      "mapsHandedOver at 7050",
    ]);
  });

  test("include this node's writes after a comparison", () => {
    const node = writer().run(4000).join("a").status("a", READY);
    node.serve(node.replica("a")).shutDown();
    expect(mayExit(node.run(7000))).toBe(false);
  });

  test.for(["searching", "comparing", "refused", "full"] as const)(
    "are not handed over by the answer %s",
    (state) => {
      expect(mayExit(answer(reader(), "a", state).run(7000))).toBe(false);
    },
  );

  test("need no new confirmation when further writes arrive", () => {
    const node = reader().join("b");
    const [request] = node.takeSent("handOver", "a");
    node.receive("b", node.news("l")).receive("b", { ...node.news("m"), type: "offer", ticket: 7 });
    answer(node.run(100), "a", "complete", request).run(25);
    expect(mayExit(answer(node, "b", "refused").run(25))).toBe(true);
  });

  test("do not delay a node whose peers have all exited", () => {
    const node = new ScriptedRelay({ remembered: "a" }).create().join("a");
    node.receive("a", node.news("k")).lose("a").shutDown();
    expect(mayExit(node.linkDown("a", "refused").run(25))).toBe(true);
  });
});

describe("a confirmation", () => {
  test.for(["crashes", "leaves"])("is void if its sender %s while another map waits", (how) => {
    const node = writer().create("other").set("k", {}, "other").join("a").shutDown();
    answer(node, "a", "complete").run(100);
    if (how === "crashes") node.lose("a");
    else node.receive("a", { type: "leave" });
    const [first, second] = node.join("b").run(25).takeSent("handOver", "b");
    expect(mayExit(answer(node, "b", "complete", first).run(2000))).toBe(false);
    expect(mayExit(answer(node, "b", "complete", second).run(25))).toBe(true);
  });

  test("of the last map counts although its sender leaves at once", () => {
    const node = answer(closing("z"), "z", "complete").receive("z", { type: "leave" });
    expect(node.takeLines("mapsHandedOver", "unlink")).toEqual(["mapsHandedOver", "unlink z"]);
  });
});

describe("the request of another node", () => {
  const request = { type: "handOver", store: "map", ticket: 7, high: 1, low: 2 } as const;

  test("opens the map, and is confirmed after a pull", () => {
    const node = new ScriptedRelay().join("z").receive("z", request);
    expect(node.takeLines("handOverAnswer")).toEqual(["z: searching"]);
    expect(node.serve(node.replica("z", "k")).takeLines("handOverAnswer")).toEqual(["z: complete"]);
    expect(node.keys).toEqual(["k"]);
  });

  test("has the fingerprint of the sender's rows", () => {
    const node = closing("a");
    const { high, low } = node.machine.stores[0]!.index.tree.total;
    expect(node.takeSent("handOver", "a")).toMatchObject([{ store: "map", high, low }]);
  });

  test("gets no answer from a node without room for the map", () => {
    const node = new ScriptedRelay({ maxStores: 1 })
      .create("other")
      .join("a")
      .receive("a", request);
    expect(node.run(1000).takeLines("mapSkipped", "handOverAnswer")).toEqual(["mapSkipped map"]);
  });

  test("is accepted by a closing node only if the sender has a lower name, or stays", () => {
    const node = closing("ayz").receive("a", request).receive("y", request);
    node.receive("z", { ...request, ticket: STAYING_TICKET });
    expect(node.takeLines("handOverAnswer")).toEqual([
      "a: comparing",
      "y: refused",
      "z: comparing",
    ]);
  });

  test.for([0, 100])(
    "voids earlier requests once it is confirmed: their answer comes after %i ms",
    (ms) => {
      const node = closing("za");
      const [earlier] = node.takeSent("handOver", "z");
      node.receive("a", request).serve(node.replica("a", "l")).run(ms);
      expect(mayExit(answer(node, "z", "complete", earlier).run(2000))).toBe(false);
      expect(mayExit(answer(node, "z", "complete").run(25))).toBe(true);
    },
  );
});

describe("the last node", () => {
  test.for([
    [{ isFirst: true, hasHadPeer: false, hasSilentSeed: false }, true],
    [{ isFirst: false, hasHadPeer: true, hasSilentSeed: false }, true],
    [{ isFirst: false, hasHadPeer: false, hasSilentSeed: false }, false],
    [{ isFirst: true, hasHadPeer: true, hasSilentSeed: true }, false],
  ] as const)("with %j, may exit: %s", ([{ hasHadPeer, ...findings }, expected]) => {
    const node = writer({ remembered: hasHadPeer ? "a" : "" });
    Object.assign(node.findings, findings);
    expect(mayExit(node.shutDown().linkDown("a", "refused").run(2000))).toBe(expected);
  });

  test.for([
    ["refused", true],
    ["malformed", true],
    ["undecryptable", true],
    ["reset", false],
    ["timedOut", false],
    ["closed", false],
  ] as const)("after a dial that ends as %s, may exit: %s", ([reason, expected]) => {
    expect(mayExit(writer({ remembered: "a" }).shutDown().linkDown("a", reason).run(25))).toBe(
      expected,
    );
  });

  test.for(["ax", "xa"])(
    "needs a refusal from each peer inside and outside its view: %s",
    ([first, second]) => {
      const node = writer({ remembered: "x" });
      node.view = "a";
      expect(mayExit(node.shutDown().linkDown(first!, "refused").run(2000))).toBe(false);
      expect(mayExit(node.linkDown(second!, "refused").run(25))).toBe(true);
    },
  );

  test("does not take a broken link for an exit", () => {
    expect(mayExit(closing("a").linkDown("a", "malformed").run(2000))).toBe(false);
  });

  test("waits for a neighbour that the overlay does not know", () => {
    expect(mayExit(writer().receive("a", { type: "join" }).shutDown().run(2000))).toBe(false);
  });

  test("dials again a peer that had exited before the shutdown", () => {
    const node = new ScriptedRelay({ view: "a" })
      .create()
      .linkDown("a", "refused")
      .run(25)
      .set("k");
    expect(node.clear().shutDown().take()).toEqual(["link a"]);
  });

  test("dials peers outside its view, four at a time, once it has no neighbour", () => {
    const node = writer({ remembered: "vwxyz" }).join("a").clear().shutDown();
    expect(node.lose("a").run(600).timeline("link")).toEqual([
      ...[..."vwxy"].map((name) => `link ${name} at 50`),
      "link z at 550",
    ]);
  });
});
