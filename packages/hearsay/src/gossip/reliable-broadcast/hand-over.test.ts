/** How a node finds a peer that confirms its messages. The test answers for the peers. */
import { describe, expect, test } from "vitest";
import type { Instant } from "../../core/kernel/index.ts";
import { rowOf, ScriptedNode, START, summaryOf, upTo } from "./test/scripted-node.ts";
import type { Setup } from "./test/scripted-node.ts";

const LACKS_SOME = { isConfirmed: false, hasAll: false };
const IS_CLOSING = { isConfirmed: false, hasAll: true };

/** A node that has published one message at the time 0. */
function publisher(setup?: Setup): ScriptedNode {
  const node = new ScriptedNode(setup);
  node.publish();
  return node;
}

/** A publisher that waits for a confirmation, and has found that its only peer has exited. */
function lastNode(): ScriptedNode {
  const node = publisher({ linked: [] });
  node.confirm();
  node.linkDown("a", "refused");
  expect(node.runUntil(0).eventTypes).toEqual(["noPeerLeft"]);
  return node;
}

describe("while the application does not wait, a node", () => {
  test("offers one peer the messages that are two seconds old, until they are confirmed", () => {
    const node = publisher({ view: ["a", "b"] });
    node.runUntil(10);
    node.publish();
    const first = node.runUntil(2000).only("offer");
    expect(first).toMatchObject({
      fetches: true,
      closing: "",
      unconfirmedSince: START,
      rows: [rowOf("self")],
    });
    expect(node.answer(first).eventTypes).toEqual(["publicationsConfirmed"]);
    const second = node.runUntil(4000).only("offer");
    expect(second).toMatchObject({
      at: 4000,
      unconfirmedSince: START + 1,
      rows: [rowOf("self", [2, 2], START + 1)],
    });
    node.answer(second);
    expect(node.runUntil(20_000).sent("offer")).toEqual([]);
  });

  test("dials no peer before a message is two seconds old, and only one in each round", () => {
    const node = new ScriptedNode({ linked: [] });
    expect(node.runUntil(2001).peersOf("link")).toEqual([]);
    node.publish();
    expect(node.runUntil(5999).peersOf("link")).toEqual([]);
    expect(node.runUntil(6000).peersOf("link")).toEqual(["a"]);
    node.linkDown("a", "refused");
    expect(node.runUntil(7999).effects).toEqual([]);
  });

  test("makes its next offer in the next round, and not when a receipt arrives", () => {
    const node = publisher();
    node.runUntil(10);
    node.publish();
    const offer = node.runUntil(3000).only("offer");
    expect(node.answer(offer).sent("offer")).toEqual([]);
  });

  test("offers a new neighbour all unconfirmed messages at once", () => {
    const node = publisher();
    const offer = node.neighbourUp("a").only("offer");
    expect(offer).toMatchObject({ fetches: true, rows: [rowOf("self")] });
    node.answer(offer);
    expect(node.neighbourUp("b").peersOf("link")).toEqual([]);
  });

  test("offers an evicted message too, so that a peer can report its loss", () => {
    const node = publisher({ maxCount: 1 });
    node.runUntil(10);
    node.publish();
    expect(node.runUntil(2000).only("offer")).toMatchObject({
      unconfirmedSince: START + 1,
      rows: [{ numbers: [1, 1], marks: [{ first: 1, last: 1 }] }],
    });
  });
});

describe("while the application waits, a node", () => {
  test("asks two peers, two more after a second of silence, and the same again after five", () => {
    const node = publisher({ view: ["a", "b", "c", "d"] });
    expect(node.confirm().schedule("offer")).toEqual(["a at 0", "b at 0"]);
    expect(node.runUntil(5000).schedule("offer")).toEqual([
      "c at 1050",
      "d at 1050",
      "a at 5000",
      "b at 5000",
    ]);
  });

  test("dials a further peer after a round trip, but does not repeat a dial", () => {
    const node = publisher({ view: ["a", "b", "c"], linked: [], remembered: ["far"] });
    expect(node.confirm().peersOf("link")).toEqual(["a", "b"]);
    expect(node.runUntil(299).peersOf("link")).toEqual([]);
    expect(node.runUntil(300).peersOf("link")).toEqual(["c"]);
    expect(node.runUntil(9000).peersOf("link")).toEqual([]);
  });

  test("makes one offer when the link is up, and counts the timeout from then", () => {
    const node = publisher({ linked: [] });
    node.confirm();
    node.runUntil(3000);
    expect(node.linkUp("a").sent("offer")).toHaveLength(1);
    expect(node.linkUp("a").sent("offer")).toEqual([]);
    expect(node.runUntil(8000).schedule("offer")).toEqual(["a at 8000"]);
  });

  test("polls with a growing pause, and asks the peer to fetch once a message is a second old", () => {
    const node = publisher();
    const offers = [node.confirm().only("offer")];
    while (node.now < 1000) {
      expect(node.answer(offers.at(-1)!, LACKS_SOME).effects).toEqual([]);
      offers.push(node.runUntil(node.machine.deadline).only("offer"));
    }
    expect(offers.map(({ at }) => at)).toEqual([0, 20, 60, 140, 300, 550, 800, 1050]);
    expect(offers.filter(({ fetches }) => fetches)).toMatchObject([{ at: 1050 }]);
  });

  test("measures a second from the offer and from the publication, not from its own start", () => {
    const node = new ScriptedNode({ view: ["a", "b", "c"] });
    node.runUntil(70_000);
    node.publish();
    expect(node.confirm().sent("offer")).toMatchObject([{ fetches: false }, { fetches: false }]);
    expect(node.runUntil(71_000).sent("offer")).toEqual([]);
    expect(node.confirm().only("offer")).toMatchObject({ to: "c", fetches: true });
  });

  test("returns to the shortest pause after a new request, and after a confirmation", () => {
    const node = publisher();
    const first = node.confirm().only("offer");
    node.runUntil(500);
    node.publish();
    node.confirm();
    expect(node.machine.deadline).toBe(520);
    node.runUntil(900);
    node.answer(node.answer(first).only("offer"), LACKS_SOME);
    expect(node.runUntil(920).schedule("offer")).toEqual(["a at 920"]);
  });

  test("asks the peer to fetch at once for a flush, but not for later messages", () => {
    const node = publisher();
    const offer = node.flush().only("offer");
    expect(offer).toMatchObject({ fetches: true, closing: "" });
    node.answer(offer);
    node.publish();
    expect(node.confirm().only("offer").fetches).toBe(false);
  });

  test("leaves out the messages that were published after the request", () => {
    const node = publisher({ linked: [] });
    node.confirm();
    node.runUntil(10);
    node.publish();
    const offer = node.linkUp("a").only("offer");
    expect(offer.rows).toEqual([rowOf("self")]);
    node.answer(offer);
    expect(node.machine.deadline).toBe(2000);
  });

  test("makes no empty offer on a link that comes up after the confirmation", () => {
    const node = publisher({ view: ["a", "b"], linked: ["a"] });
    node.answer(node.confirm().only("offer"));
    expect(node.linkUp("b").effects).toEqual([]);
    node.publish();
    expect(node.confirm().schedule("offer")).toEqual(["a at 0", "b at 0"]);
  });

  test("dials eight remembered peers at a time if its view is empty, from a random one on", () => {
    const node = publisher({ view: [], remembered: [..."abcdefghij"], choose: () => 3 });
    expect(node.confirm().peersOf("link").join("")).toBe("defghija");
    expect(node.runUntil(100).peersOf("link")).toEqual([]);
    node.linkDown("d", "refused");
    expect(node.runUntil(100).peersOf("link")).toEqual(["b"]);
  });

  test("holds no reference to a remembered peer that it has dialed", () => {
    const node = publisher({ view: [], remembered: ["far"] });
    expect(node.confirm().peersOf("link")).toEqual(["far"]);
    node.peers.sweep();
    expect(node.peers.size).toBe(0);
  });
});

describe("a receipt", () => {
  test("confirms only what was offered, and only once", () => {
    const node = publisher({ view: ["a", "b"] });
    const [first, second] = node.confirm().sent("offer");
    node.publish();
    expect(node.answer(second!).eventTypes).toEqual(["publicationsConfirmed"]);
    expect(node.answer(second!).drops).toEqual(["lateReply"]);
    expect(node.answer(first!).effects).toEqual([]);
    expect(node.confirm().sent("offer")[0]?.rows).toEqual([rowOf("self", [2, 2])]);
  });

  test("of a closing peer lets a waiting publisher continue, which must still hand over the messages", () => {
    const node = publisher();
    expect(node.answer(node.confirm().only("offer"), IS_CLOSING).eventTypes).toEqual([
      "publicationsConfirmed",
    ]);
    expect(node.close().only("offer")).toMatchObject({
      unconfirmedSince: 0,
      rows: [rowOf("self")],
    });
  });

  test.for(["flush", "close", "round"] as const)(
    "of a closing peer is not enough for a %s",
    (cause) => {
      const node = publisher();
      const outputs = cause === "round" ? node.runUntil(2000) : node[cause]();
      expect(node.answer(outputs.only("offer"), IS_CLOSING).events).toEqual([]);
    },
  );

  test("does not cover messages that a peer has passed back since the offer", () => {
    const node = new ScriptedNode();
    node.gossip("p");
    node.offer([rowOf("p")]);
    const offer = node.close().only("offer");
    expect(node.offer([rowOf("p")], { closing: "lower" }).only("receipt").isConfirmed).toBe(true);
    const outputs = node.answer(offer);
    expect(outputs.events).toEqual([]);
    expect(outputs.only("offer").rows).toEqual([rowOf("p")]);
    expect(node.answer(outputs.only("offer")).eventTypes).toEqual(["handedOver"]);
  });
});

describe("a closing node", () => {
  test("exits at once if it has nothing to hand over", () => {
    const node = new ScriptedNode({ isJoining: true });
    node.gossip("p");
    expect(node.close().eventTypes).toEqual(["handedOver"]);
    expect(node.runUntil(5000).events).toEqual([]);
  });

  test("exits when a peer has confirmed its messages, and then dials no peer", () => {
    const node = publisher();
    const offer = node.close().only("offer");
    expect(offer).toMatchObject({ fetches: true, closing: "self" });
    expect(node.answer(offer).eventTypes).toEqual(["publicationsConfirmed", "handedOver"]);
    node.linkDown("a");
    expect(node.runUntil(5000).peersOf("link")).toEqual([]);
  });

  test("also dials remembered peers if its view does not confirm", () => {
    const node = publisher({ remembered: [..."vwxyz"] });
    expect(node.close().peersOf("link")).toEqual([]);
    expect(node.runUntil(299).peersOf("link")).toEqual([]);
    expect(node.runUntil(300).peersOf("link")).toEqual(["v", "w", "x"]);
  });

  test("exits without a confirmation only when all known peers have refused", () => {
    const node = publisher({ linked: [], remembered: ["far"] });
    node.close();
    node.linkDown("a", "refused");
    expect(node.runUntil(0).effects).toMatchObject([{ type: "link", to: "far" }]);
    node.linkDown("far", "refused");
    expect(node.runUntil(0).eventTypes).toEqual(["handedOver"]);
  });

  test.for([
    ["far", "refused", true],
    ["far", "malformed", true],
    ["far", "undecryptable", true],
    ["far", "timedOut", false],
    ["far", "reset", false],
    ["far", "closed", false],
    ["seed", "refused", true],
    ["seed", "malformed", true],
    ["seed", "undecryptable", true],
  ] as const)(
    "whose dial to the peer %j ends as %s concludes that the peer has exited: %s",
    ([name, reason, hasExited]) => {
      const node = publisher({ view: [], remembered: [name, "seed2"] });
      node.close();
      node.linkDown("seed2", "refused");
      node.linkDown(name, reason);
      const next = hasExited ? { event: { type: "handedOver" } } : { type: "link", to: name };
      expect(node.runUntil(20).effects).toMatchObject([next]);
    },
  );

  test("dials again if an established link fails with a malformed message", () => {
    const node = publisher();
    node.close();
    node.linkDown("a", "malformed");
    expect(node.runUntil(20).effects).toMatchObject([{ type: "link", to: "a" }]);
  });

  test("waits while a seed has neither answered nor refused", () => {
    const node = publisher({ isJoining: true });
    node.view = [];
    expect(node.close().events).toEqual([]);
    expect(node.runUntil(1000).events).toEqual([]);
    node.findings.hasSilentSeed = false;
    expect(node.runUntil(1250).eventTypes).toEqual(["handedOver"]);
  });

  test("waits for a first peer only if it has seeds", () => {
    expect(publisher({ view: [] }).close().events).toEqual([]);
    expect(publisher({ view: [], isStandalone: true }).close().eventTypes).toEqual(["handedOver"]);
  });

  test("hands over many publishers page by page", () => {
    const node = new ScriptedNode({ frameBytes: 256 });
    const rows = upTo(12).map((i) => rowOf(`p${i}`));
    for (const { origin } of rows) node.gossip(origin);
    node.offer(rows);
    const first = node.close().only("offer");
    const second = node.answer(first).only("offer");
    expect([...first.rows, ...second.rows]).toEqual(rows);
    expect(node.answer(second).eventTypes).toEqual(["handedOver"]);
  });
});

describe("a peer that has exited", () => {
  test("is dialed again only for a flush or at shutdown", () => {
    expect(lastNode().confirm().effects).toMatchObject([{ event: { type: "noPeerLeft" } }]);
    expect(lastNode().flush().effects).toMatchObject([{ type: "link" }]);
    expect(lastNode().close().effects).toMatchObject([{ type: "link" }]);
  });

  test.for<[string, (node: ScriptedNode) => unknown]>([
    ["sends a message", (node) => node.gossip("p")],
    ["opens a link", (node) => node.linkUp("a")],
    ["becomes a neighbour", (node) => node.neighbourUp("a")],
  ])("counts again once it %s", ([, act]) => {
    const node = lastNode();
    act(node);
    expect(node.known.isAlone()).toBe(false);
    expect(node.confirm().events).toEqual([]);
  });

  test("is not confused with the next process at its address", () => {
    const node = lastNode();
    node.view = ["a", "a#2"];
    expect(node.confirm().peersOf("link")).toEqual(["a#2"]);
  });

  test("is forgotten when the overlay forgets it", () => {
    const node = lastNode();
    node.view = [];
    node.known.trim(() => [], 0 as Instant);
    node.view = ["a"];
    expect(node.confirm().peersOf("link")).toEqual(["a"]);
  });
});

test.for([
  [59_999, ["some of anyone"]],
  [60_000, []],
] as const)(
  "a loss at the stamp of a node's own message, offered after %i ms, is reported as %j",
  ([ageMs, missed]) => {
    const node = publisher({ view: [], linked: ["a"] });
    node.runUntil(ageMs);
    const { unconfirmedSince } = node.neighbourUp("a").only("offer");
    expect(node.hear(summaryOf({ lostUntil: unconfirmedSince })).missed).toEqual(missed);
  },
);
