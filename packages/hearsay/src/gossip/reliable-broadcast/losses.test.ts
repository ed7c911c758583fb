/** Which missing messages a node reports, and when. */
import { describe, expect, test } from "vitest";
import { markOf } from "./eviction-marks.ts";
import {
  agedNode,
  HORIZON,
  rowOf,
  ScriptedNode,
  START,
  summaryOf,
  upTo,
} from "./test/scripted-node.ts";
import type { PublisherRow } from "./wire.ts";

/** The row of a peer that has evicted these messages. */
function evicted(
  origin: string,
  first: number,
  last: number,
  firstStamp = START,
  lastStamp = firstStamp,
): PublisherRow {
  return rowOf(origin, [first, last], lastStamp, { first, last, firstStamp, lastStamp });
}

test("a missing message that no peer has evicted is never reported", () => {
  const node = new ScriptedNode();
  node.gossip("p", 3);
  node.offer([rowOf("p", [1, 3])]);
  expect(node.runUntil(140_000).missed).toEqual([]);
  expect(node.gossip("p", 1).delivered).toHaveLength(1);
});

describe("messages that a peer has evicted", () => {
  test("are reported once after ten seconds, and are not delivered afterwards", () => {
    const node = new ScriptedNode();
    const rows = [
      rowOf("p", [1, 5], START + 9, markOf(1, 3, START)),
      evicted("q", 1, 1, START + 1),
    ];
    node.offer(rows);
    expect(node.runUntil(9999).missed).toEqual([]);
    expect(node.runUntil(10_000).missed).toEqual(["3 of p", "1 of q"]);
    expect(node.rows()).toEqual([evicted("p", 1, 3), rows[1]]);
    node.offer(rows);
    expect(node.runUntil(30_000).missed).toEqual([]);
    expect(node.gossip("p", 3).delivered).toEqual([]);
  });

  test("are reported on time even if rounds of repair are rare", () => {
    const node = new ScriptedNode({ intervalMs: 60_000 });
    node.offer([evicted("p", 1, 1)]);
    expect(node.runUntil(10_000).missed).toEqual(["1 of p"]);
  });

  test("are not reported if another peer sends them in time", () => {
    const node = new ScriptedNode();
    node.offer([evicted("p", 1, 3), evicted("q", 1, 1)]);
    node.runUntil(2000);
    node.gossip("p", 2);
    node.gossip("q", 1);
    expect(node.runUntil(10_000).missed).toEqual(["2 of p"]);
  });

  test("are reported only ten seconds after the last delayed arrival", () => {
    const node = new ScriptedNode();
    node.offer([evicted("p", 1, 1)]);
    node.runUntil(4000);
    node.gossip("q", 1, START + 199);
    expect(node.runUntil(13_999).missed).toEqual([]);
    expect(node.runUntil(14_000).missed).toEqual(["1 of p"]);
  });

  test("get their own ten seconds if an earlier loss is pending", () => {
    const node = new ScriptedNode();
    node.offer([evicted("p", 1, 1)]);
    node.runUntil(8000);
    node.offer([evicted("p", 2, 3)]);
    node.offer([evicted("p", 4, 4)]);
    expect(node.runUntil(10_000).missed).toEqual(["1 of p"]);
    expect(node.runUntil(19_999).missed).toEqual([]);
    expect(node.runUntil(20_000).missed).toEqual(["3 of p"]);
  });

  test("do not wait behind an earlier row without a loss", () => {
    const node = new ScriptedNode();
    node.offer([rowOf("p")]);
    node.offer([evicted("p", 1, 1)]);
    expect(node.runUntil(10_000).missed).toEqual(["1 of p"]);
  });

  test("are settled at once and not reported if they precede the node's start", () => {
    const node = new ScriptedNode();
    const rows = [evicted("p", 1, 3, START - 1)];
    expect(node.offer(rows, { fetches: true }).sent("fetch")).toEqual([]);
    expect(node.rows()).toEqual(rows);
    expect(node.runUntil(10_000).missed).toEqual([]);
  });

  test("are not reported or counted again if the node has had and forgotten them", () => {
    const node = agedNode([1, 2]);
    node.offer([
      rowOf("old", [1, 3], HORIZON + 1, markOf(1, 2, HORIZON), markOf(3, 3, HORIZON + 1)),
    ]);
    expect(node.summary().old?.count).toBe(2);
    expect(node.runUntil(70_000).missed).toEqual(["1 of old"]);
  });
});

describe("if a mark spans the node's start", () => {
  const row = evicted("p", 1, 9, START - 5, START);

  test("only its last missing message is counted", () => {
    const node = new ScriptedNode();
    node.offer([row]);
    expect(node.runUntil(10_000).missed).toEqual(["1 of p"]);
  });

  test("all gaps that follow a message from after the start are counted too", () => {
    const node = new ScriptedNode();
    for (const number of [4, 7]) node.gossip("p", number);
    node.offer([row]);
    expect(node.runUntil(10_000).missed).toEqual(["5 of p"]);
  });

  test("no gap is counted that turns out to precede a message from before the start", () => {
    const node = new ScriptedNode();
    node.offer([{ ...row, numbers: [2, 7] }]);
    for (const number of [8, 1]) node.gossip("p", number, START - 1);
    expect(node.runUntil(10_000).missed).toEqual([]);
  });
});

test("a possible loss in a summary is passed on, and one report covers all messages until the time of the report", () => {
  const node = new ScriptedNode();
  node.runUntil(1000);
  const reports = [-1, 0, 100, 101, 50].map(
    (ticks) => node.hear(summaryOf({ lostUntil: START + ticks })).missed.length,
  );
  expect(reports).toEqual([0, 1, 0, 1, 0]);
  expect(node.summary().lostUntil).toBe(START + 101);
});

test("the gap that a node gives up at the limit of ranges gets a mark, so that its peers report it too", () => {
  const node = new ScriptedNode();
  for (const i of upTo(1025)) node.gossip("p", 3 * i);
  expect(node.rows()[0]?.marks).toEqual([markOf(4, 5, START)]);
});

test("a node takes a peer's later stamp for the same last message, but no stamp in the future", () => {
  const node = new ScriptedNode();
  node.gossip("p", 1, 10);
  const stampAfter = (last: number, stamp: number) => {
    node.offer([rowOf("p", [1, last], stamp)]);
    return node.rows()[0]?.stamp;
  };
  expect([
    stampAfter(2, 30),
    stampAfter(1, 20),
    stampAfter(1, 15),
    stampAfter(1, START + 1),
  ]).toEqual([10, 20, 20, START]);
});
