/** Which messages a node delivers and spreads: its own, those of the broadcast, and fetched messages. */
import { describe, expect, test } from "vitest";
import { NO_PEER } from "../../core/kernel/index.ts";
import { MAX_HOPS } from "../broadcast/publication.ts";
import { markOf } from "./eviction-marks.ts";
import {
  agedNode,
  HORIZON,
  messageOf,
  namesOf,
  rowOf,
  ScriptedNode,
  START,
  summaryOf,
} from "./test/scripted-node.ts";

describe("a node's own message", () => {
  test("is numbered, stamped, delivered once and spread once", () => {
    const node = new ScriptedNode();
    node.publish();
    node.runUntil(59);
    const message = {
      origin: "self",
      epoch: 1,
      number: 2,
      stamp: START + 5,
      hops: 0,
      topic: "t",
      payload: new Uint8Array(3),
    };
    expect(node.publish(3).events).toEqual([
      { type: "delivered", ...message },
      { type: "spread", ...message },
    ]);
  });

  test("is never accepted from a peer", () => {
    const node = new ScriptedNode();
    node.publish();
    expect([1, 2].flatMap((number) => node.gossip("self", number).drops)).toEqual([
      "repeated",
      "repeated",
    ]);
  });

  test("waits for a seed's answer, and is then spread once with the cluster's time", () => {
    const node = new ScriptedNode({ isJoining: true });
    expect(node.publish().eventTypes).toEqual(["delivered"]);
    expect(node.seedAnswers(START + 500).events).toMatchObject([
      { type: "spread", stamp: START + 500 },
    ]);
    expect(node.seedAnswers(START + 900).events).toEqual([]);
    expect(node.rows()).toEqual([rowOf("self", [1, 1], START + 500)]);
  });

  test("waits for a ready seed, because a starting seed may have only its host's time", () => {
    const node = new ScriptedNode({ isJoining: true });
    node.publish();
    expect(node.seedAnswers(START + 100, node.now, false).spread).toEqual([]);
    expect(node.seedAnswers(START + 500).spread).toMatchObject([{ stamp: START + 500 }]);
  });

  test("is released by a summary too, but not by a peer's message", () => {
    const node = new ScriptedNode({ isJoining: true });
    node.publish();
    expect(node.gossip("p", 1, START + 300).spread).toEqual([]);
    expect(node.hear(summaryOf({ time: START + 500 })).spread).toMatchObject([
      { stamp: START + 500 },
    ]);
  });

  test("is left to repair if it has waited two seconds for a seed", () => {
    const node = new ScriptedNode({ isJoining: true });
    node.publish();
    node.runUntil(1);
    node.publish();
    node.runUntil(2000);
    expect(node.seedAnswers(START).spread).toMatchObject([{ number: 2 }]);
  });

  test("keeps the host's time if the cluster's clock is behind", () => {
    const node = new ScriptedNode({ isJoining: true });
    node.seedAnswers(START - 500);
    expect(node.publish().spread).toMatchObject([{ stamp: START }]);
  });

  test("waits only for a first peer if the node has no seeds", () => {
    const node = new ScriptedNode({ isStandalone: true, view: [] });
    expect(node.publish().spread).toEqual([]);
    node.view = ["a"];
    expect(node.publish().spread).toMatchObject([{ number: 1 }, { number: 2 }]);
  });
});

describe("a peer's message", () => {
  test("is delivered once, in any order and by either route", () => {
    const node = new ScriptedNode();
    expect(namesOf([3, 1, 3, 1].flatMap((n) => node.gossip("p", n).delivered))).toBe("p3 p1");
    const outputs = node.fetched([1, 2, 3].map((n) => messageOf("p", n)));
    expect([namesOf(outputs.delivered), outputs.drops]).toEqual(["p2", ["repeated", "repeated"]]);
    expect(node.gossip("p", 2).events).toEqual([]);
    expect(node.rows()).toEqual([rowOf("p", [1, 3])]);
  });

  test("is identified by its origin, epoch and number, also for the inner protocol", () => {
    const node = new ScriptedNode();
    const { publisher } = node.inner;
    node.gossip("p", 2);
    expect(publisher.has("p", 1, 2)).toBe(true);
    expect([
      publisher.has("q", 1, 2),
      publisher.has("p", 2, 2),
      publisher.has("p", 1, 1),
    ]).not.toContain(true);
    expect(node.gossip("p", 2, START, { epoch: 2 }).delivered).toHaveLength(1);
  });

  test("is dropped if it has the number 0", () => {
    expect(new ScriptedNode().gossip("p", 0).drops).toEqual(["repeated"]);
  });

  test.for([
    [200, 0],
    [201, 201],
  ] as const)("that is %i ticks ahead moves the clock by %i ticks", ([ahead, jump]) => {
    const node = new ScriptedNode();
    node.gossip("p", 1, START + ahead);
    expect(node.summary().time).toBe(START + jump);
  });

  test("that is handed over to a restarted seed moves its clock, so that summaries cover it", () => {
    const node = new ScriptedNode({ isStandalone: true });
    const stamp = START + 360_000;
    const { ticket } = node
      .offer([rowOf("p", [1, 1], stamp)], { closing: "a", fetches: true })
      .only("fetch");
    node.fetched([messageOf("p", 1, stamp)], ticket);
    expect(node.summary()).toMatchObject({ time: stamp, recent: { count: 1 } });
  });

  test("that precedes a seed's answer postpones held messages, but does not place the start", () => {
    const node = new ScriptedNode({ isJoining: true });
    node.publish();
    expect(node.gossip("p", 1, START + 900).spread).toEqual([]);
    expect(node.seedAnswers(START + 500).spread).toMatchObject([{ stamp: START + 900 }]);
    expect(node.summary().startStamp).toBe(START + 500);
  });
});

describe("at the horizon", () => {
  test("the last forgotten message is not delivered again, and is reported as a possible loss", () => {
    const { delivered, drops, missed } = agedNode().gossip("old", 1, HORIZON);
    expect([delivered, drops, missed]).toEqual([[], ["tooManyOrigins"], ["some of old"]]);
  });

  test("a forgotten publisher can resume, and its earlier messages stay undeliverable", () => {
    const node = agedNode();
    expect(node.gossip("old", 2, HORIZON + 1).delivered).toHaveLength(1);
    expect(node.gossip("old", 1, HORIZON).delivered).toEqual([]);
  });

  test("a publisher that was never forgotten can still fill an older gap", () => {
    const node = new ScriptedNode({ maxOrigins: 1 });
    node.gossip("old", 1, HORIZON);
    node.gossip("p", 2, HORIZON + 1);
    node.runUntil(60_000);
    expect(node.gossip("p", 1, HORIZON - 1).delivered).toHaveLength(1);
  });

  test("a forgotten message that the inner protocol has requested is not reported", () => {
    expect(agedNode().gossip("old", 1, HORIZON, { ageMs: 5 }).events).toEqual([]);
  });

  test("a forgotten message that is fetched is settled again, and counted only once", () => {
    const node = agedNode();
    const { old } = node.summary();
    const { events, drops } = node.fetched([messageOf("old", 1, HORIZON)]);
    expect([events, drops]).toEqual([[], ["tooManyOrigins"]]);
    expect(node.rows()[0]).toEqual(rowOf("old", [1, 1], HORIZON, markOf(1, 1, HORIZON)));
    expect(node.summary().old).toEqual(old);
  });
});

describe("a fetched message", () => {
  test.for([
    { hasDatagrams: false, ageMs: 9000, stamp: START, isSpread: true },
    { hasDatagrams: false, ageMs: 0, stamp: START - 1, isSpread: false },
    { hasDatagrams: true, ageMs: 1999, stamp: START, isSpread: true },
    { hasDatagrams: true, ageMs: 2000, stamp: START, isSpread: false },
  ])(
    "is spread unless it is history or its rumor has ended: %j",
    ({ hasDatagrams, ageMs, stamp, isSpread }) => {
      const message = messageOf("p", 1, stamp, ageMs);
      const { delivered, spread } = new ScriptedNode({ hasDatagrams }).fetched([message]);
      const arrived = { ...message, hops: message.hops + 1 };
      expect(delivered).toMatchObject([arrived]);
      expect(spread).toMatchObject(isSpread ? [arrived] : []);
    },
  );

  test("has crossed one link if its publisher has sent it", () => {
    const { delivered } = new ScriptedNode().fetched([{ ...messageOf("p"), hops: 0 }]);
    expect(delivered).toMatchObject([{ hops: 1 }]);
  });

  test("leaves room for one more hop", () => {
    const { spread } = new ScriptedNode().fetched([{ ...messageOf("p"), hops: MAX_HOPS }]);
    expect(spread).toMatchObject([{ hops: MAX_HOPS - 1 }]);
  });

  test("is dropped if it comes in a datagram or from an unknown sender", () => {
    const node = new ScriptedNode();
    const message = {
      type: "fetched",
      ticket: 0,
      isLast: true,
      messages: [messageOf("p")],
    } as const;
    expect(node.hear(message, "a", "datagram").effects).toMatchObject([
      { reason: "misplacedType" },
    ]);
    const from = node.addressOf("b");
    const { effects: all } = node.input({
      type: "message",
      message,
      from,
      peer: NO_PEER,
      carrier: "link",
    });
    expect(all).toMatchObject([{ reason: "stranger" }]);
  });
});
