/** Which messages a node evicts, which publishers it forgets, and how it describes the rest. */
import { describe, expect, test } from "vitest";
import type { Instant } from "../../core/kernel/index.ts";
import { storedSizeOf } from "../broadcast/publication.ts";
import { markOf } from "./eviction-marks.ts";
import { messageOf } from "./log-entry.ts";
import { NO_TALLY } from "./tally.ts";
import {
  agedNode,
  HORIZON,
  rowOf,
  ScriptedNode,
  START,
  summaryOf,
  upTo,
} from "./test/scripted-node.ts";

const SIZE = storedSizeOf(new Uint8Array(1));

describe("the log", () => {
  test.for([{ maxCount: 6 }, { maxBytes: 6 * SIZE }])(
    "evicts in the order of arrival beyond %j",
    (limit) => {
      const node = new ScriptedNode(limit);
      for (const i of upTo(9)) {
        node.runUntil(10 * i);
        if (i % 2 === 1) node.gossip("p", i, START + 1);
        else node.gossip("q", i, START);
      }
      expect(node.kept("p", "q")).toBe("p5 p7 p9 q4 q6 q8");
      expect(node.gossip("p", 1, START + 1).delivered).toEqual([]);
    },
  );

  test("evicts as many messages as a large message needs", () => {
    const node = new ScriptedNode({ maxBytes: 6 * SIZE });
    for (const i of upTo(6)) node.gossip("p", i);
    node.gossip("p", 7, START, { payload: new Uint8Array(2 * SIZE) });
    expect(node.kept("p")).toBe("p4 p5 p6 p7");
  });

  test("evicts a newcomer's history first, from the oldest message on", () => {
    const node = new ScriptedNode({ maxCount: 3 });
    node.gossip("p");
    node.runUntil(100);
    node.gossip("q", 2);
    node.gossip("r", 1, START - 1);
    node.gossip("q", 1, START - 2);
    expect(node.kept("p", "q", "r")).toBe("p1 q2 r1");
  });

  test("keeps the node's own messages until they are confirmed", () => {
    const node = new ScriptedNode({ maxCount: 3 });
    node.publish();
    const offer = node.confirm().only("offer");
    node.publish();
    node.runUntil(10);
    for (const i of [1, 2]) node.gossip("p", i);
    expect(node.kept("self", "p")).toBe("self1 self2 p2");
    node.answer(offer);
    for (const i of [3, 4]) node.gossip("p", i);
    expect(node.kept("self", "p")).toBe("self2 p3 p4");
  });

  test("counts the bytes of the node's own messages until they are confirmed or evicted", () => {
    const node = new ScriptedNode({ maxCount: 2 });
    const publish = () => node.publish();
    const confirm = () => node.answer(node.confirm().only("offer"));
    const steps = [
      () => node.gossip("p"),
      publish,
      confirm,
      publish,
      confirm,
      publish,
      publish,
      publish,
      confirm,
    ];
    const counts = steps.map((step) => {
      step();
      return node.machine.log.unconfirmedBytes / SIZE;
    });
    expect(counts).toEqual([0, 1, 0, 1, 0, 1, 2, 2, 0]);
  });

  test("reuses its entries and buffers, but not those of a message that it has handed out", () => {
    const node = new ScriptedNode({ maxCount: 10 });
    const [entries, buffers] = [new Set(), new Set()];
    const messages = upTo(200).map((number) => {
      node.gossip("p", number, START, { payload: new Uint8Array(500).fill(number) });
      const entry = node.machine.log.get({ origin: "p", epoch: 1, number })!;
      entries.add(entry);
      buffers.add(entry.page?.bytes);
      return messageOf(entry);
    });
    expect(entries.size).toBe(11);
    expect(buffers.size).toBeLessThanOrEqual(4);
    const contents = messages.map(({ payload }) => new Set(payload));
    expect(contents).toEqual(upTo(200).map((number) => new Set([number])));
  });

  test("finds exactly the kept messages for the inner protocol", () => {
    const node = new ScriptedNode({ maxCount: 3 });
    for (const number of [1, 5, 2, 4]) node.gossip("p", number);
    const found = upTo(6).map(
      (number) => node.machine.log.get({ origin: "p", epoch: 1, number })?.number,
    );
    expect(found).toEqual([undefined, 2, undefined, 4, 5, undefined]);
  });
});

describe("beyond maxOrigins, a node", () => {
  test("forgets the publishers with the oldest last message, but never itself", () => {
    const node = new ScriptedNode({ maxOrigins: 2 });
    node.publish();
    for (const [i, origin] of [..."pqrs"].entries()) node.gossip(origin, 1, START + 1 + i);
    node.gossip("p", 2, START + 9);
    node.runUntil(59_999);
    expect(node.summary().horizon).toBe(0);
    node.runUntil(60_000);
    expect(node.kept("self", ..."pqrs")).toBe("self1 p1 p2 s1");
    expect(node.summary()).toMatchObject({
      horizon: START + 3,
      recent: { count: 2 },
      old: { count: 3 },
    });
  });

  test.for([2, 3])(
    "forgets nothing for a minute after the oldest publisher's message %i has arrived",
    (number) => {
      const node = new ScriptedNode({ maxOrigins: 1 });
      for (const [i, origin] of [..."pqr"].entries()) node.gossip(origin, 1, START + i);
      node.runUntil(10_000);
      node.gossip("p", number);
      node.runUntil(69_999);
      expect(node.rows()).toHaveLength(3);
      node.runUntil(70_000);
      expect(node.rows()).toHaveLength(1);
    },
  );

  test("keeps its horizon before a changed record that shares its stamp with an older record", () => {
    const node = new ScriptedNode({ maxOrigins: 1 });
    for (const origin of "pq") node.gossip(origin);
    node.runUntil(10_000);
    node.gossip("q", 2);
    node.runUntil(69_999);
    expect(node.summary().horizon).toBe(0);
    node.runUntil(70_000);
    expect(node.summary().horizon).toBe(START);
  });

  test("keeps its horizon before a loss that waits to be reported", () => {
    const node = new ScriptedNode({ maxOrigins: 1 });
    for (const [i, origin] of [..."pqr"].entries()) node.gossip(origin, 1, START + i);
    node.runUntil(56_000);
    node.offer([rowOf("q", [1, 3], START + 1, markOf(1, 3, START + 1))]);
    expect(node.runUntil(66_000).missed).toEqual(["2 of q"]);
    expect(node.summary().horizon).toBe(START);
    node.runUntil(126_000);
    expect(node.summary()).toMatchObject({ horizon: START + 1, old: { count: 4 } });
  });

  test("frees the room of forgotten messages", () => {
    const node = agedNode([1, 2], { maxCount: 3 });
    for (const i of [2, 3, 4]) node.gossip("recent", i, HORIZON + 10);
    expect(node.kept("old", "recent")).toBe("recent2 recent3 recent4");
  });

  test("never lowers its horizon", () => {
    const node = agedNode();
    node.offer([rowOf("p", [1, 2], HORIZON + 1, markOf(1, 1, START))]);
    node.runUntil(120_000);
    expect([node.rows().length, node.summary().horizon]).toEqual([1, HORIZON]);
  });

  test("forgets 256 publishers without waiting once it has 4,096 too many", () => {
    const { log } = new ScriptedNode({ maxOrigins: 1 }).machine;
    const sizes = upTo(4098).map((i) => {
      log.open({ origin: `p${i}`, epoch: 1 }, 0 as Instant);
      return log.size - 1;
    });
    expect(sizes.slice(-2)).toEqual([4097, 4098 - 256]);
  });

  test("remembers its last 4,096 tallies of forgotten messages, and the empty tally", () => {
    const { log } = new ScriptedNode().machine;
    for (const horizon of upTo(4098)) log.adopt(horizon, { count: 1, hash: 1 });
    expect(
      log.hadOld({ count: 0, hash: 9999 }),
      "only the empty tally is part of every tally",
    ).toBe(false);
    expect([0, 1, 2].map((count) => log.hadOld({ count, hash: count }))).toEqual([
      true,
      false,
      true,
    ]);
  });
});

describe("up to a cutoff", () => {
  test("a row has exactly the earlier messages, whether they are kept or evicted", () => {
    const node = new ScriptedNode({ maxCount: 3 });
    for (const number of [1, 2, 3, 5, 4]) {
      node.gossip("p", number, 10 * number);
      expect(node.rows()[0]?.stamp).toBeGreaterThanOrEqual(10 * number);
    }
    expect(node.rows(9)).toEqual([]);
    for (const number of upTo(5)) {
      const rows = [{ numbers: [1, number], stamp: 10 * number }];
      expect([node.rows(10 * number), node.rows(10 * number + 9)]).toMatchObject([rows, rows]);
    }
  });

  test.for([
    { maxCount: 2, cutoff: START - 1, count: 1 },
    { maxCount: 1, cutoff: START - 1, count: undefined },
    { maxCount: 1, cutoff: START, count: 0 },
  ])(
    "the old tally is unknown while a publisher with evicted messages resumes: %j",
    ({ maxCount, cutoff, count }) => {
      const node = new ScriptedNode({ maxCount });
      node.gossip("p", 1, 10);
      node.gossip("p", 2, START);
      expect(node.machine.log.summary(10, cutoff).old?.count).toBe(count);
      const older = summaryOf({ horizon: 10, cutoff, recent: NO_TALLY, startStamp: 1 });
      const { effects: all } = node.hear(older);
      expect(all).toHaveLength(count === undefined ? 0 : 1);
    },
  );
});
