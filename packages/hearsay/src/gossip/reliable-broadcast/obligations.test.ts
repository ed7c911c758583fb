/** How a node answers offers, and what it must hand over afterwards. */
import { describe, expect, test } from "vitest";
import { markOf } from "./eviction-marks.ts";
import {
  agedNode,
  HORIZON,
  messageOf,
  rowOf,
  ScriptedNode,
  START,
  summaryOf,
} from "./test/scripted-node.ts";
import type { Setup } from "./test/scripted-node.ts";

/** A node that has confirmed the first message of the publisher "p". */
function witness(setup?: Setup): ScriptedNode {
  const node = new ScriptedNode(setup);
  node.gossip("p");
  expect(node.offer([rowOf("p")], { fetches: true }).only("receipt")).toMatchObject({
    ticket: 7,
    isConfirmed: true,
    hasAll: true,
  });
  return node;
}

describe("an offer", () => {
  test("is not confirmed if one message is missing, and then obliges the node to nothing", () => {
    const node = new ScriptedNode();
    node.gossip("p");
    expect(node.offer([rowOf("p"), rowOf("q")]).effects).toMatchObject([
      { message: { type: "receipt", isConfirmed: false, hasAll: false } },
    ]);
    expect(node.close().eventTypes).toEqual(["handedOver"]);
  });

  test("that asks for a fetch is answered once, after the last page of the missing messages", () => {
    const node = witness();
    node.gossip("q", 2);
    const fetch = node.offer([rowOf("p"), rowOf("q", [1, 3])], { fetches: true }).only("fetch");
    expect(fetch).toMatchObject({
      isUrgent: true,
      isBusy: false,
      wanted: [{ origin: "q", numbers: [1, 1, 3, 3] }],
    });
    expect(node.fetched([messageOf("q", 1)], fetch.ticket, false).sent("receipt")).toEqual([]);
    expect(node.fetched([messageOf("q", 3)], fetch.ticket).only("receipt")).toMatchObject({
      ticket: 7,
      isConfirmed: true,
    });
    expect(node.fetched([], fetch.ticket).effects).toEqual([]);
  });

  test("is not confirmed if the peer leaves a large message out because a link is busy", () => {
    const node = new ScriptedNode();
    node.receiving = ["b"];
    const { ticket, isBusy } = node.offer([rowOf("p")], { fetches: true }).only("fetch");
    expect(isBusy).toBe(true);
    expect(node.fetched([], ticket).only("receipt").isConfirmed).toBe(false);
  });

  test.for<[string, (node: ScriptedNode) => unknown]>([
    ["another offer", (node) => node.offer([rowOf("q")])],
    ["another offer with a fetch", (node) => node.offer([rowOf("q")], { fetches: true })],
    ["the loss of its link", (node) => node.linkDown("a")],
  ])("is not answered after %s", ([, act]) => {
    const node = new ScriptedNode();
    const { ticket } = node.offer([rowOf("p")], { fetches: true }).only("fetch");
    act(node);
    expect(node.fetched([messageOf("p")], ticket).sent("receipt")).toEqual([]);
  });

  test("never fetches with the ticket of a comparison", () => {
    const node = new ScriptedNode();
    const tickets = [1, 2, 3].flatMap(() => {
      const { ticket } = node.hear(summaryOf()).only("compare");
      node.hear({ type: "differences", ticket, parts: [], rows: [] });
      return [ticket, node.offer([rowOf("p")], { fetches: true }).only("fetch").ticket];
    });
    expect(new Set(tickets).size).toBe(6);
  });

  test("of evicted messages is confirmed, and passed on with its marks", () => {
    const node = new ScriptedNode();
    const rows = [rowOf("p", [1, 2], START, markOf(1, 2, START))];
    expect(node.offer(rows).only("receipt").isConfirmed).toBe(true);
    expect(node.close().only("offer").rows).toEqual(rows);
  });

  test("of unconfirmed messages at the horizon is a possible loss for the whole cluster", () => {
    const node = agedNode();
    const offerSince = (stamp: number) =>
      node.offer([rowOf("p", [1, 1], stamp)], { unconfirmedSince: stamp, fetches: true });
    expect(offerSince(HORIZON + 1).effects).toMatchObject([{ message: { type: "fetch" } }]);
    const outputs = offerSince(HORIZON);
    expect([outputs.missed, outputs.only("receipt").isConfirmed]).toEqual([["some of p"], true]);
    expect(node.summary().lostUntil).toBe(HORIZON);
  });

  test("of the node's own messages causes no fetch", () => {
    expect(new ScriptedNode().offer([rowOf("self")], { fetches: true }).sent("fetch")).toEqual([]);
  });

  test("without messages obliges the node to nothing", () => {
    const node = new ScriptedNode();
    node.offer([rowOf("p", [])]);
    expect(node.close().eventTypes).toEqual(["handedOver"]);
  });
});

test.for([
  { phase: "open", closing: "upper", isConfirmed: true, fetches: 1 },
  { phase: "closing", closing: "lower", isConfirmed: true, fetches: 1 },
  { phase: "closing", closing: "self", isConfirmed: false, fetches: 0 },
  { phase: "closing", closing: "upper", isConfirmed: false, fetches: 0 },
  { phase: "closing", closing: "", isConfirmed: false, fetches: 1 },
  { phase: "closed", closing: "lower", isConfirmed: false, fetches: 0 },
])(
  "a closing node confirms only to closing nodes with a lower origin: %j",
  ({ phase, closing, isConfirmed, fetches }) => {
    const node = witness();
    if (phase === "closing") node.close();
    if (phase === "closed") node.answer(node.close().only("offer"));
    expect(node.offer([rowOf("p")], { closing }).only("receipt")).toMatchObject({
      isConfirmed,
      hasAll: true,
    });
    expect(node.offer([rowOf("q")], { closing, fetches: true }).sent("fetch")).toHaveLength(
      fetches,
    );
  },
);

describe("confirmed messages", () => {
  test("are offered only at shutdown, after the node's own messages", () => {
    const node = witness();
    node.publish();
    const offer = node.flush().only("offer");
    expect(offer.rows).toEqual([rowOf("self")]);
    node.answer(offer);
    node.publish();
    const last = node.close().only("offer");
    expect(last.rows).toEqual([rowOf("self", [2, 2]), rowOf("p")]);
    expect(node.answer(last).eventTypes).toContain("handedOver");
  });

  test("are offered in one row for each publisher, with marks for those evicted since", () => {
    const node = witness({ maxCount: 1 });
    node.gossip("p", 2, START + 1);
    node.offer([rowOf("p", [2, 2], START + 1)]);
    expect(node.close().only("offer")).toMatchObject({
      fetches: true,
      rows: [rowOf("p", [1, 2], START + 1, markOf(1, 1, START))],
    });
  });

  test("are offered to a neighbour that arrives during the shutdown", () => {
    const node = witness({ linked: ["a", "b"] });
    node.close();
    expect(node.neighbourUp("b").schedule("offer")).toEqual(["b at 0"]);
  });

  test("stay owed if their ranges did not fit into the offer", () => {
    const node = witness({ frameBytes: 256 });
    for (const number of [3, 5]) node.gossip("p", number);
    node.offer([rowOf("p", [3, 3, 5, 5])]);
    const first = node.close().only("offer");
    expect(first.rows).toEqual([rowOf("p", [1, 1, 3, 3])]);
    expect(node.answer(first).only("offer").rows).toEqual([rowOf("p", [5, 5])]);
  });

  test.for([
    { at: 60_000, change: {}, isOwed: false },
    { at: 59_999, change: {}, isOwed: true },
    { at: 60_000, change: { recent: { count: 1, hash: 1 } }, isOwed: true },
    { at: 60_000, change: { recent: { count: 0, hash: 0 }, cutoff: START - 1 }, isOwed: true },
  ])(
    "stay owed until they are a minute old and an equal summary covers them: %j",
    ({ at, change, isOwed }) => {
      const node = witness();
      node.runUntil(at);
      node.hear({ ...node.summary(), ...change });
      expect(node.close().eventTypes).toEqual(isOwed ? [] : ["handedOver"]);
    },
  );

  test.for([
    { at: 59_999, isEvicted: false, isOwed: true },
    { at: 59_999, isEvicted: true, isOwed: true },
    { at: 60_000, isEvicted: false, isOwed: false },
    { at: 60_000, isEvicted: true, isOwed: false },
  ])("do not age when the cluster's clock jumps: %j", ({ at, isEvicted, isOwed }) => {
    const node = new ScriptedNode({ maxCount: 1 });
    node.gossip("p");
    if (isEvicted) node.gossip("q");
    node.offer([rowOf("p")]);
    node.seedAnswers(START + 360_000);
    node.runUntil(at);
    node.hear(node.summary());
    expect(node.close().eventTypes).toEqual(isOwed ? [] : ["handedOver"]);
  });

  test.for([
    { hasLater: false, isOwed: false },
    { hasLater: true, isOwed: true },
  ])("are as old as the latest of them, not as their confirmation: %j", ({ hasLater, isOwed }) => {
    const node = new ScriptedNode();
    node.runUntil(60_000);
    if (hasLater) {
      node.gossip("p", 2, START + 6000);
      node.offer([rowOf("p", [2, 2], START + 6000)]);
    }
    node.fetched([messageOf("p", 1, START, 60_000)]);
    node.offer([rowOf("p")]);
    node.hear(node.summary());
    expect(node.close().eventTypes).toEqual(isOwed ? [] : ["handedOver"]);
  });

  test("extend the period of the summaries to the earliest forgotten message", () => {
    const node = witness({ maxOrigins: 1 });
    for (const stamp of [10, 20]) {
      node.gossip(`p${stamp}`, 1, stamp);
      node.offer([rowOf(`p${stamp}`, [1, 1], stamp)]);
    }
    node.runUntil(60_000);
    expect(node.summary().startStamp).toBe(10);
  });

  test("are not owed once they are forgotten, but extend the period that the summaries cover", () => {
    const node = witness({ maxOrigins: 1 });
    node.gossip("old", 1, START - 50);
    node.offer([rowOf("old", [1, 1], START - 50)]);
    node.runUntil(58_000);
    expect(node.summary().startStamp).toBe(START);
    node.runUntil(60_000);
    expect(node.summary().startStamp).toBe(START - 50);
    expect(node.close().only("offer").rows).toEqual([rowOf("p")]);
  });
});
