/** Cursors, reloads and clean-ups. `durable.test.ts` has the other transcripts. */
import { describe, expect, test } from "vitest";
import type { Instant } from "../../../core/kernel/index.ts";
import { PEER_A, PEER_C, ScriptedNode, storedRow as row } from "./test/scripted-node.ts";
import type { Polled } from "./wire.ts";

const head = (key: string, stamp: number) => ({ map: "m", key, stamp, bytes: 1 });

function poll(node: ScriptedNode, items: object[] = [], more = {}): void {
  node.run(1000);
  node.next("changes").answer(items, more);
}

/** The reload remains to be answered. */
function restore(node: ScriptedNode): void {
  poll(node, [], { isRestored: true });
  node.next("changes").answer();
}

function hear(node: ScriptedNode, number: number, more: Partial<Polled> = {}, peer = PEER_A): void {
  const times = { nowMs: node.databaseMs, syncedMs: node.databaseMs };
  const usual = { run: "a", number, cursor: "a's", heads: [], isRestored: false };
  node.receive(peer, { type: "polled", ...usual, ...times, ...more });
}

/** Has heard the message 1 of the poller "a". */
function follower(): ScriptedNode {
  const node = new ScriptedNode();
  node.declared["durable ~maps"] = [PEER_A, PEER_C];
  hear(node, 1);
  node.next("changes").answer([], { cursor: "own" });
  return node;
}

describe("a follower", () => {
  test("neither queries nor announces while it hears the poller, and later needs no reload", () => {
    const node = follower();
    for (let number = 2; number < 40; number++) {
      node.run(1000);
      node.gossip(row(`k${number}`, 1, "v"));
      hear(node, number, { heads: [head(`k${number}`, 1)] });
    }
    expect([node.isCalling("changes"), node.isCalling("read"), node.posted]).toEqual([
      false,
      false,
      [],
    ]);
    node.run(1000);
    poll(node);
    expect(node.isCalling("changes")).toBe(false);
  });

  test("ignores a member that is not the poller", () => {
    const node = follower();
    hear(node, 2, {}, PEER_C);
    node.run(2000);
    expect(node.next("changes").cursor).toBe("own");
  });

  test("does not adopt a cursor until its own poll has succeeded", () => {
    const node = follower();
    hear(node, 3);
    hear(node, 4);
    node.next("changes").fail();
    hear(node, 5);
    node.next("changes").fail();
    node.run(1000);
    expect(node.next("changes").cursor).toBe("own");
  });

  test("polls again for a row that is announced during its poll", () => {
    const node = follower();
    hear(node, 3);
    hear(node, 4, { heads: [head("k", 1)] });
    node.next("changes").answer();
    expect(node.next("changes").cursor).toBe("next");
  });

  test("reloads once for a restore, and keeps its own cursor", () => {
    const node = follower();
    hear(node, 2, { isRestored: true });
    node.next("changes").answer();
    hear(node, 2, { isRestored: true });
    expect([
      node.history.eventsOf("databaseRestored").length,
      node.isCalling("load"),
      node.next("changes").cursor,
    ]).toEqual([1, true, "next"]);
  });

  test("discards a poll from before a restore", () => {
    const node = follower();
    hear(node, 3);
    hear(node, 4, { isRestored: true });
    node.next("changes").answer([row("k", 1, "lost")]);
    expect([node.value("k"), node.next("changes").cursor]).toEqual([undefined, undefined]);
  });

  test.for([
    [500, 500],
    [-500, -1],
  ] as const)("that hears a time %i ms off moves its clock by %i ms", ([offMs, movedMs]) => {
    const node = follower();
    hear(node, 2, { nowMs: node.databaseMs + offMs });
    expect(node.machine.databaseMs(0 as Instant)).toBe(node.databaseMs + movedMs);
  });
});

test.for([
  [50, 50],
  [-50, 0],
  [-150, -50],
] as const)(
  "an answer after 100 ms that is %i ms off moves the clock by %i ms",
  ([offMs, movedMs]) => {
    const node = new ScriptedNode();
    node.run(1100);
    node.next("changes").answer([], { nowMs: node.databaseMs + offMs });
    expect(node.machine.databaseMs(node.now)).toBe(node.databaseMs + movedMs);
  },
);

test("the poller announces a restore, and skips a number when its cursor starts again", () => {
  const node = new ScriptedNode();
  node.declared["durable ~maps"] = [PEER_C];
  poll(node);
  restore(node);
  const { number } = node.posted[0] as Polled;
  expect(node.posted).toMatchObject([
    { cursor: "next" },
    { number: number + 1, isRestored: true },
    { number: number + 3 },
  ]);
});

test.for([false, true])("only complete polls keep a cursor valid (more pages: %s)", (hasMore) => {
  const node = new ScriptedNode();
  for (let i = 0; i < 31; i++) poll(node, [], { hasMore });
  node.run(1000);
  expect(node.next("changes").cursor).toBe(hasMore ? undefined : "next");
});

test("polling stops with the last map, and the next load waits for a new cursor", () => {
  const node = new ScriptedNode();
  node.run(1000);
  node.command({ type: "close", map: "m" });
  node.next("changes").answer();
  node.run(3000);
  expect([node.isCalling("changes"), node.names.has("~maps")]).toEqual([false, false]);
  node.open("m");
  node.gossip(row("k", 1, "early"));
  expect([node.isCalling("load"), node.value("k"), node.next("changes").cursor]).toEqual([
    false,
    undefined,
    undefined,
  ]);
});

test.for(["answer", "fail"] as const)("a page of an earlier opening does not count (%s)", (end) => {
  const node = new ScriptedNode();
  node.open("n");
  node.command({ type: "close", map: "n" });
  node.open("n");
  node.next("load")[end]();
  node.run(25);
  node.next("load");
  expect([node.machine.isReady("n"), node.isCalling("load")]).toEqual([false, false]);
});

test("one fetch runs at a time, and a failed fetch pauses", () => {
  const node = new ScriptedNode();
  poll(node, [head("a", 1)]);
  poll(node, [head("b", 1)]);
  node.next("read").fail();
  expect(node.isCalling("read")).toBe(false);
});

describe("a reload", () => {
  test("keeps the old rows until its last page, and then reports the lost keys", () => {
    const node = new ScriptedNode([row("z", 1, "v")]);
    restore(node);
    const { limit, answer } = node.next("load");
    answer(Array.from({ length: limit }, (_, i) => row(`k${i}`, 1, "v")));
    expect(node.value("z")).toBe("v");
    node.next("load").answer();
    expect(node.history.events.at(-1)).toMatchObject({ changes: [{ key: "z", values: [] }] });
  });

  test("is not ended by a page of an earlier reload", () => {
    const node = new ScriptedNode();
    restore(node);
    restore(node);
    node.next("load").answer();
    node.next("load").answer([row("k", 1, "v")]);
    expect(node.value("k")).toBe("v");
  });

  test("fetches a polled key although the cached row is newer", () => {
    const node = new ScriptedNode([row("k", 9, "lost")]);
    restore(node);
    poll(node, [head("k", 2)]);
    node.next("read").answer([row("k", 2, "v")]);
    expect(node.value("k")).toBe("v");
  });

  test("drops the fetches of the lost history", () => {
    const node = new ScriptedNode();
    poll(node, [head("k", 9)]);
    restore(node);
    node.next("load").answer([row("k", 2, "v")]);
    node.next("read").answer();
    expect([node.value("k"), node.isCalling("read")]).toEqual(["v", false]);
  });

  test("drops the verifications of the lost history", () => {
    const node = new ScriptedNode();
    node.gossip(row("k", 9, "lost"));
    for (let i = 0; i < 2; i++) poll(node);
    restore(node);
    node.next("read").answer();
    poll(node);
    expect([node.history.eventsOf("databaseRestored").length, node.isCalling("read")]).toEqual([
      1,
      false,
    ]);
  });
});

test.for([4, 5])(
  "an own write with the stamp 5 is verified unless a poll lists it: %i",
  (stamp) => {
    const node = new ScriptedNode();
    node.operate({ type: "add", amount: 1, ttlMs: undefined });
    node.commit(5);
    poll(node, [head("k", stamp)]);
    poll(node);
    expect(node.isCalling("read")).toBe(false);
    poll(node);
    expect(node.isCalling("read")).toBe(stamp < 5);
  },
);

test("a deletion that was cleaned up is verified once, and is not a restore", () => {
  const node = new ScriptedNode();
  node.gossip(row("k", 5));
  for (let i = 0; i < 3; i++) poll(node);
  node.next("read").answer();
  poll(node);
  expect([node.history.eventsOf("databaseRestored"), node.isCalling("read")]).toEqual([[], false]);
});

const withMaps = (hasMaps: boolean) =>
  new ScriptedNode(
    [],
    hasMaps ? { plain: { name: "", store: () => undefined, wallMs: () => 0 } } : {},
  );

test.for([
  [true, true, PEER_A, false],
  [true, true, PEER_C, true],
  [true, false, PEER_A, true],
  [false, true, PEER_C, false],
  [false, false, PEER_A, false],
] as const)(
  "the lowest name cleans up, and nodes with maps go first: %s against %s of peer %i",
  ([own, other, peer, cleans]) => {
    const node = withMaps(own);
    for (const name of withMaps(other).names) node.declare(peer, "durable", name);
    node.run(10_000);
    expect(node.isCalling("cleanUp")).toBe(cleans);
  },
);

test("a failed clean-up is reported and repeated, even without open maps", () => {
  const node = new ScriptedNode([], { keepMs: 90_000 });
  node.command({ type: "close", map: "m" });
  node.run(10_000);
  node.next("cleanUp").fail();
  node.run(10_000);
  expect([node.history.eventsOf("databaseFailing").length, node.next("cleanUp").keepMs]).toEqual([
    1, 90_000,
  ]);
});

test("a successful clean-up does not disturb the database's clock", () => {
  const node = new ScriptedNode();
  node.run(10_000);
  node.next("cleanUp").answer([], { nowMs: undefined });
  expect(node.machine.databaseMs(node.now)).toBe(node.databaseMs);
});

test("closing a map ends its fetches", () => {
  const node = new ScriptedNode();
  poll(node, [head("a", 1)]);
  poll(node, [head("b", 1)]);
  node.command({ type: "close", map: "m" });
  node.next("read").answer();
  expect(node.isCalling("read")).toBe(false);
});

test("a loaded row is not verified, even if gossip repeats it", () => {
  const node = new ScriptedNode([row("k", 1, "v")]);
  node.gossip(row("k", 1, "v"));
  for (let i = 0; i < 3; i++) poll(node);
  expect(node.isCalling("read")).toBe(false);
});

test("a write that starts before a restore and commits after it is readable", () => {
  const node = new ScriptedNode();
  node.operate({ type: "add", amount: 1, ttlMs: undefined });
  restore(node);
  node.commit(1);
  expect(node.value("k")).toBe("1");
});

test("a reload counts although the database's clock has gone back", () => {
  const node = new ScriptedNode();
  restore(node);
  node.next("load").answer([row("k", 1, "v")], { nowMs: node.databaseMs - 1 });
  expect(node.value("k")).toBe("v");
});
