/** Transcripts of the machine of durable maps. */
import { describe, expect, test } from "vitest";
import { encodeUtf8 } from "../../../core/codec/index.ts";
import type { Operation } from "./events.ts";
import {
  PEER_A,
  PEER_C,
  SCRIPT_KEEP_MS,
  ScriptedNode,
  storedRow as row,
} from "./test/scripted-node.ts";
import type { Polled } from "./wire.ts";

const ADD: Operation = { type: "add", amount: 1, ttlMs: undefined };
const put = (value: string): Operation => ({
  type: "put",
  value: encodeUtf8(value),
  ttlMs: undefined,
});
function swap(ifStamp: number, losses = 0, computeMs = 0): Operation {
  return { type: "swap", ifStamp, value: encodeUtf8("0"), ttlMs: undefined, losses, computeMs };
}
const head = (key: string, stamp: number, map = "m", bytes = 1) => ({ map, key, stamp, bytes });
const many = <T>(length: number, make: (key: string) => T): T[] =>
  Array.from({ length }, (_, i) => make(`k${i}`));

function poll(node: ScriptedNode, items: object[] = [], more = {}): void {
  node.run(1000);
  node.next("changes").answer(items, more);
}

describe("rows", () => {
  test("an older row never replaces a newer row or a deletion", () => {
    const node = new ScriptedNode([row("k", 5, "new"), row("gone", 5)]);
    const events = node.history.events.length;
    const older = [row("k", 4, "old"), row("k", 5, "new"), row("gone", 4, "old")];
    for (const one of older) node.gossip(one);
    poll(node, older);
    expect([node.value("k"), node.value("gone"), node.history.events.length]).toEqual([
      "new",
      undefined,
      events,
    ]);
    node.gossip(row("k", 6, "newest"));
    expect(node.value("k")).toBe("newest");
    expect(node.history.events.at(-1)).toMatchObject({ type: "durableChanged", isLocal: false });
  });

  test("gossip and answers from before a long pause are dropped", () => {
    const node = new ScriptedNode();
    node.gossip(row("k", 1, "stale"), 15_001);
    node.run(1000);
    node.now += 5000;
    node.next("changes").answer([row("k", 1, "stale")]);
    expect(node.value("k")).toBeUndefined();
  });

  test("a value expires by the database's clock, and its tombstone stays for the retention time", () => {
    const node = new ScriptedNode();
    node.gossip(row("past", 1, "v", { expiresAt: node.databaseMs }));
    node.gossip(row("k", 1, "v", { expiresAt: node.databaseMs + 100 }));
    node.run(99);
    expect([node.value("past"), node.value("k")]).toEqual([undefined, "v"]);
    node.run(1);
    expect(node.history.events.at(-1)).toMatchObject({ changes: [{ key: "k", values: [] }] });
    node.run(SCRIPT_KEEP_MS - 1000);
    expect(node.machine.table("m")).toMatchObject({ size: 0, deleted: 2 });
    node.run(2000);
    expect(node.machine.table("m")).toMatchObject({ deleted: 0, bytes: 0 });
  });

  test("a map is ready after its last page, and a failed page is repeated with fewer rows", () => {
    const node = new ScriptedNode();
    node.open("n");
    node.next("load").answer(many(40, (key) => row(key, 1, "v", { map: "n" })));
    node.next("load").fail();
    node.run(25);
    const last = node.next("load");
    expect([last.after, last.limit, node.machine.isReady("n")]).toEqual(["k39", 6, false]);
    last.answer();
    expect(node.machine.isReady("n")).toBe(true);
  });

  test("after a restore, a reload replaces newer rows and removes lost rows", () => {
    const node = new ScriptedNode([
      row("k", 9, "lost"),
      row("new", 9, "lost"),
      row("same", 1, "v"),
    ]);
    node.operate({ type: "read" });
    poll(node, [], { isRestored: true });
    node.next("changes").answer();
    node.next("load").answer([row("k", 2, "restored"), row("same", 1, "v")]);
    node.gossip(row("k", 9, "lost"), 1);
    node.next("read").answer([row("k", 9, "lost")], { nowMs: node.databaseMs - 1 });
    expect(["k", "new", "same"].map((key) => node.value(key))).toEqual([
      "restored",
      undefined,
      "v",
    ]);
    expect(node.history.events).toContainEqual({ type: "databaseRestored" });
  });

  test.each([
    [[], true],
    [[row("k", 4, "v")], true],
    [[row("k", 5, "v")], false],
  ])("a row that no poll has listed is verified (%#)", (found, isLost) => {
    const node = new ScriptedNode();
    node.gossip(row("k", 5, "v"));
    for (let i = 0; i < 3; i++) poll(node);
    node.next("read").answer(found);
    expect(node.history.events.some(({ type }) => type === "databaseRestored")).toBe(isLost);
  });

  test("a node reloads if its cursor may have missed a deletion", () => {
    const node = new ScriptedNode([row("k", 1, "v")]);
    node.now += SCRIPT_KEEP_MS / 2 + 1;
    poll(node);
    node.next("changes").answer();
    node.next("load").answer();
    expect(node.value("k")).toBeUndefined();
  });
});

describe("polls", () => {
  test("the poller announces all keys, and reads only the rows that its open maps lack", () => {
    const node = new ScriptedNode([row("known", 5, "v"), row("cleaned", 1, "v")]);
    node.declared["durable ~maps"] = [PEER_C];
    poll(node, [head("known", 5), head("k", 6), head("k", 7, "other"), head("cleaned", 8)]);
    expect(node.posted).toMatchObject([{ type: "polled", heads: { length: 4 } }]);
    node.next("read").fail();
    node.run(25);
    const read = node.next("read");
    expect(read.keys).toEqual([
      { map: "m", key: "k" },
      { map: "m", key: "cleaned" },
    ]);
    read.answer([row("k", 6, "v")]);
    for (let i = 0; i < 3; i++) poll(node);
    expect([node.value("k"), node.value("cleaned"), node.isCalling("read")]).toEqual([
      "v",
      undefined,
      false,
    ]);
  });

  test("a key that changes during its read is read again", () => {
    const node = new ScriptedNode();
    poll(node, [head("k", 1)]);
    poll(node, [head("k", 2)]);
    node.next("read").answer([row("k", 1, "old")]);
    node.next("read").answer([row("k", 2, "new")]);
    expect(node.value("k")).toBe("new");
  });

  test("reads are limited in bytes, and an import does not keep another map stale", () => {
    const node = new ScriptedNode();
    node.open("pages");
    node.next("load").answer();
    poll(node, [...many(100, (key) => head(key, 1, "pages", 1 << 16)), head("flag", 2)]);
    const first = node.next("read");
    expect(first.keys).toHaveLength(16);
    first.answer(first.keys.map(({ map, key }) => row(key, 1, "v", { map })));
    expect(node.next("read").keys.slice(0, 2)).toMatchObject([{ key: "flag" }, { key: "k16" }]);
  });

  test("pages shrink after a timeout and for large rows, and grow again", () => {
    const node = new ScriptedNode();
    node.run(6000);
    const pages = [1 << 20, 1, 1].map((bytes) => {
      const { cursor, limit, answer } = node.next("changes");
      answer(
        many(limit, (key) => head(key, 1, "other", bytes)),
        { hasMore: true },
      );
      return `${cursor} ${limit}`;
    });
    expect(pages).toEqual(["0 125", "next 4", "next 8"]);
  });

  test.each<[string, Partial<Polled>, string]>([
    [
      "has all rows adopts the poller's cursor",
      { heads: [head("k", 5), head("k", 9, "other")] },
      "poller's",
    ],
    ["lacks a row keeps its cursor", { heads: [head("k", 6)] }, "own"],
    ["has missed a message keeps its cursor", { number: 3 }, "own"],
    ["sees a restarted poller keeps its cursor", { run: "second" }, "own"],
  ])("a follower that %s", (_, change, cursor) => {
    const node = new ScriptedNode([row("k", 5, "v")]);
    node.declared["durable ~maps"] = [PEER_A];
    const times = { nowMs: node.databaseMs, syncedMs: node.databaseMs };
    const polled: Polled = {
      type: "polled",
      run: "first",
      number: 1,
      cursor: "poller's",
      heads: [],
      isRestored: false,
      ...times,
    };
    node.receive(PEER_A, polled);
    node.next("changes").answer([], { cursor: "own" });
    node.receive(PEER_A, { ...polled, number: 2, ...change });
    node.run(1999);
    expect(node.isCalling("changes")).toBe(cursor === "own");
    node.run(1);
    expect(node.next("changes").cursor).toBe(cursor);
  });
});

describe("writes", () => {
  test("additions share a write, start from the current row after a conflict, and are gossiped", () => {
    const node = new ScriptedNode([row("k", 1, "1")]);
    node.declared["durable m"] = [PEER_A];
    const ids = [node.operate(ADD), node.operate(ADD)];
    expect(node.refuse(undefined).ifStamp).toBe(1);
    node.next("read").answer([row("k", 2, "10")]);
    expect(node.commit(3).ifStamp).toBe(2);
    expect(ids.map((id) => node.outcome(id))).toEqual([{ sum: 11 }, { sum: 12 }]);
    expect([node.value("k"), node.posted]).toMatchObject(["12", [{ rows: [{ stamp: 3 }] }]]);
  });

  test.each([true, false])(
    "a write with a lost reply never applies twice (its row is current: %s)",
    (isCurrent) => {
      const node = new ScriptedNode();
      const id = node.operate(ADD);
      const {
        writes: [write],
        fail,
      } = node.next("write");
      fail(true);
      node.run(25);
      expect(
        node.refuse(row("k", 1, "1", isCurrent ? { writer: write?.writer ?? "" } : {})),
      ).toEqual(write);
      expect(node.outcome(id)).toMatchObject(isCurrent ? { sum: 1 } : { mayHaveRun: true });
      expect(node.isCalling("write")).toBe(false);
    },
  );

  test("a set becomes unconditional after two conflicts, and is then not repeated", () => {
    const node = new ScriptedNode();
    node.operate(put("v"));
    expect([1, 2].map((stamp) => node.refuse(row("k", stamp, "x")).ifStamp)).toEqual([0, 1]);
    const { writes, fail } = node.next("write");
    expect(writes[0]?.ifStamp).toBeUndefined();
    fail(true);
    node.run(25);
    expect([node.isCalling("write"), node.isCalling("read")]).toEqual([false, true]);
  });

  test("a timeout says whether the write may have run, and an unsent write is dropped", () => {
    const node = new ScriptedNode();
    const ids = [node.operate(put("sent"), 10), node.operate(put("queued"), 10)];
    node.run(10);
    expect(ids.map((id) => node.outcome(id))).toMatchObject([
      { mayHaveRun: true },
      { mayHaveRun: false },
    ]);
    node.commit(1);
    expect(node.isCalling("write")).toBe(false);
  });

  test("a read does not share an earlier statement, and omits an expired value", () => {
    const node = new ScriptedNode();
    node.operate({ type: "read" });
    const id = node.operate({ type: "read" });
    node.next("read").answer([row("k", 1, "v")]);
    node.next("read").answer([row("k", 2, "v", { expiresAt: node.databaseMs })]);
    expect(node.outcome(id)).toEqual({ version: { stamp: 2, value: undefined } });
  });

  test("a drain waits for the writes in flight", () => {
    const node = new ScriptedNode();
    node.operate(put("v"));
    for (const ms of [10, 500]) node.command({ type: "drain", id: ms, map: "m", timeoutMs: ms });
    node.run(10);
    expect([node.outcome(10), node.outcome(500)]).toEqual([{ isDrained: false }, undefined]);
    node.commit(1);
    node.run(0);
    expect(node.outcome(500)).toEqual({ isDrained: true });
  });

  test("a confirmation counts each replica once, and names the silent replicas", () => {
    const node = new ScriptedNode();
    node.declared["durable m"] = [PEER_A, PEER_C];
    node.command({ type: "confirm", id: 1, map: "m" });
    for (const peer of [PEER_A, PEER_A]) node.flushed(peer, 1);
    node.run(750);
    expect(node.outcome(1)).toEqual({ copies: 1, unconfirmed: ["c"] });
  });

  test("only updates wait while another member has the plain store open", () => {
    const node = new ScriptedNode();
    node.declared["store m"] = node.declared["durable m"] = [PEER_A];
    const id = node.operate(ADD);
    node.operate(put("5"));
    node.commit(1);
    expect([node.value("k"), node.isCalling("write")]).toEqual(["5", false]);
    node.declared["store m"] = [];
    node.run(1000);
    node.commit(2);
    expect(node.outcome(id)).toEqual({ sum: 6 });
  });
});

/** An update has lost its swap, and the addition with the id 2 waits. */
function afterConflict(): ScriptedNode {
  const node = new ScriptedNode([row("k", 2, "7")]);
  node.operate(swap(1));
  node.operate(ADD);
  expect(node.refuse(row("k", 2, "7")).ifStamp).toBe(1);
  expect([node.outcome(1), node.isCalling("write")]).toMatchObject([
    { version: { stamp: 2 } },
    false,
  ]);
  return node;
}

describe("contention", () => {
  test("the retry of an update goes before the node's other writes", () => {
    const node = afterConflict();
    const retry = node.operate(swap(2, 1));
    node.commit(3);
    node.commit(4);
    expect([node.outcome(retry), node.outcome(2)]).toEqual([{}, { sum: 1 }]);
  });

  test("further conflicts send a claim that covers the function, and do not extend the reservation", () => {
    const node = afterConflict();
    node.declared["durable m"] = [PEER_A];
    node.run(300);
    node.operate(swap(2, 1, 300));
    node.refuse(row("k", 3, "8"));
    expect(node.posted).toMatchObject([{ type: "claim", losses: 2, holdMs: 608 }]);
    node.run(700);
    node.commit(4);
    expect(node.outcome(2)).toEqual({ sum: 9 });
  });

  test.each(["row", "timeout"])("a node yields a claimed key until the claim's %s", (end) => {
    const node = new ScriptedNode();
    node.receive(PEER_A, { type: "claim", map: "m", key: "k", losses: 2, holdMs: 50 });
    node.operate(ADD);
    node.run(49);
    expect(node.isCalling("write")).toBe(false);
    if (end === "row") node.gossip(row("k", 1, "1"));
    else node.run(1);
    expect(node.isCalling("write")).toBe(true);
  });
});
