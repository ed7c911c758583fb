/** How committed rows reach the other replicas and the watchers. */
import { describe, expect, test } from "vitest";
import { CONTROL_FLOW, MAIN_FLOW } from "../../../core/kernel/index.ts";
import { PEER_A, PEER_C, ScriptedNode, storedRow as row } from "./test/scripted-node.ts";

function write(node: ScriptedNode, stamp: number, bytes = 1): string {
  node.operate({ type: "put", value: new Uint8Array(bytes), ttlMs: undefined });
  return node.commit(stamp).writer;
}

/** The stamps of each message to a peer. */
function sentTo(node: ScriptedNode, peer = PEER_A): number[][] {
  return node.posted.flatMap((message) =>
    message.type === "rows" && message.to === peer ? [message.rows.map(({ stamp }) => stamp)] : [],
  );
}

/** The row 1 was sent, and the row 2 waits. */
function inBurst(peers = [PEER_A, PEER_C]): ScriptedNode {
  const node = new ScriptedNode();
  node.declared["durable m"] = peers;
  write(node, 1);
  node.run(1);
  write(node, 2);
  return node;
}

describe("batches", () => {
  test("back-to-back rows share a message that has the time of the oldest row", () => {
    const node = inBurst();
    const nowMs = node.databaseMs;
    node.run(4);
    write(node, 3);
    expect([sentTo(node), node.machine.holdsMessages]).toEqual([[[1]], true]);
    node.run(1);
    expect([sentTo(node), node.machine.holdsMessages]).toEqual([[[1], [2, 3]], false]);
    expect(node.posted.at(-1)).toMatchObject({ nowMs });
  });

  test("a long burst delays no row by more than 20 ms", () => {
    const node = inBurst();
    for (let stamp = 3; stamp < 100; stamp++) {
      node.run(1);
      write(node, stamp);
    }
    expect(Math.max(...sentTo(node).map(({ length }) => length))).toBe(20);
  });

  test.for<[string, (node: ScriptedNode) => unknown]>([
    ["a large row", (node) => write(node, 3, 16 << 10)],
    ["a confirmation", (node) => node.command({ type: "confirm", id: 9, map: "m" })],
    ["a drain", (node) => node.command({ type: "drain", id: 9, map: "m", timeoutMs: 10 })],
    [
      "a claim",
      (node) => {
        node.operate({ type: "add", amount: 1, ttlMs: undefined }, 100, "n");
        for (const stamp of [1, 2]) node.refuse(row("n", stamp, "1"));
      },
    ],
  ])("%s sends the waiting rows", ([, act]) => {
    const node = inBurst();
    act(node);
    node.run(0);
    expect(sentTo(node).flat()).toContain(2);
  });

  test("rows overtake another message to a replica, and each replica gets each row once", () => {
    const node = inBurst();
    for (const stamp of [3, 4]) {
      node.release(PEER_A);
      node.release(PEER_A);
      write(node, stamp);
    }
    expect(node.history.effectsOf("post").at(-1)).toMatchObject({
      peer: PEER_A,
      flow: CONTROL_FLOW,
    });
    node.run(5);
    expect([sentTo(node), sentTo(node, PEER_C)]).toEqual([
      [[1], [2], [3], [4]],
      [[1], [2, 3, 4]],
    ]);
    expect(node.history.effectsOf("post").at(-1)).toMatchObject({ peer: PEER_C, flow: MAIN_FLOW });
  });

  test("a member without the map gets no rows", () => {
    const node = inBurst([PEER_A]);
    node.release(PEER_C);
    expect(sentTo(node, PEER_C)).toEqual([]);
  });

  test("a peer gets no rows and confirms nothing while its session is full", () => {
    const node = inBurst([PEER_A]);
    node.session("sessionFull", PEER_A);
    node.command({ type: "confirm", id: 9, map: "m" });
    expect(node.outcome(9)).toEqual({ copies: 0, unconfirmed: ["a"] });
    node.sessionDown(PEER_A);
    node.run(5);
    write(node, 3);
    expect(sentTo(node)).toEqual([[1], [3]]);
  });

  test("a confirmation ends with the answer of the last replica", () => {
    const node = inBurst();
    node.command({ type: "confirm", id: 9, map: "m" });
    for (const peer of node.history.peersOf("flush")) node.flushed(peer, 9);
    expect(node.outcome(9)).toEqual({ copies: 2, unconfirmed: [] });
  });
});

test("watchers get each change with its own map and origin", () => {
  const node = new ScriptedNode();
  node.open("n");
  const writer = write(node, 1);
  node.run(1000);
  node
    .next("changes")
    .answer([
      row("x", 2, "v", { map: "closed" }),
      row("a", 2, "v", { writer }),
      row("b", 2, "v"),
      row("k", 2, "v", { expiresAt: node.databaseMs }),
      row("c", 2, "v", { map: "n" }),
    ]);
  expect(node.history.eventsOf("durableChanged").slice(1)).toMatchObject([
    { map: "m", isLocal: true, changes: [{ key: "a" }] },
    { map: "m", isLocal: false, changes: [{ key: "b" }, { key: "k", values: [] }] },
    { map: "n", isLocal: false, changes: [{ key: "c" }] },
  ]);
});

test("rows outside a session are ignored", () => {
  const node = new ScriptedNode();
  const message = {
    type: "rows",
    map: "m",
    nowMs: node.databaseMs,
    rows: [row("k", 1, "v")],
  } as const;
  node.receive(PEER_A, message, "link");
  expect(node.value("k")).toBeUndefined();
});

test("each value expires on time", () => {
  const node = new ScriptedNode();
  for (const ms of [10, 20])
    node.gossip(row(`k${ms}`, 1, "v", { expiresAt: node.databaseMs + ms }));
  node.run(20);
  expect([node.value("k20"), node.machine.bytes]).toEqual([undefined, 0]);
});

test.for([
  [{ keepMs: 1 }, 60_000],
  [{ keepMs: 90_000 }, 90_000],
  [{ keepMs: 90_000, limits: { maxBytes: 200 } }, 60_000],
  [{ keepMs: 90_000, limits: { maxMapBytes: 200 } }, 60_000],
] as const)("with %j, a deletion is kept for %i ms", ([parts, ms]) => {
  const node = new ScriptedNode([row("k", 1)], parts);
  node.run(ms);
  expect(node.machine.table("m")?.deleted).toBe(1);
  node.run(1000);
  expect(node.machine.table("m")?.deleted).toBe(0);
});

test("the host learns only of durable maps that another node opens first", () => {
  const node = new ScriptedNode();
  for (const name of ["m", "new", "~maps"]) node.declare(PEER_A, "durable", name);
  node.declare(PEER_A, "durable", "closed", false);
  node.declare(PEER_A, "store", "plain");
  expect(node.history.eventsOf("durableUnknown")).toMatchObject([{ map: "new" }]);
});

test.for(["ours", "theirs", undefined])(
  "only a member in another schema is reported and ignored: %s",
  (schema) => {
    const node = new ScriptedNode([], { schema: "ours" });
    for (const name of new ScriptedNode([], { schema }).names)
      node.declare(PEER_A, "durable", name);
    for (const name of new ScriptedNode([], { schema: "third" }).names)
      node.declare(PEER_C, "durable", name);
    node.gossip(row("k", 1, "v"));
    node.command({ type: "confirm", id: 9, map: "m" });
    node.run(1000);
    const reports = node.history.eventsOf("databaseDiffers").filter(({ member }) => member === "a");
    expect([
      reports,
      node.value("k"),
      node.history.peersOf("flush"),
      node.isCalling("changes"),
    ]).toMatchObject(
      schema === "theirs"
        ? [[{ expected: "ours", received: "theirs" }], undefined, [], true]
        : [[], "v", [PEER_A], false],
    );
  },
);

test("watchers see a deletion as no values", () => {
  const node = new ScriptedNode([row("k", 1, "v")]);
  node.gossip(row("k", 2));
  expect(node.history.eventsOf("durableChanged").at(-1)?.changes).toEqual([
    { key: "k", values: [] },
  ]);
});

test("rows and commands for a map that is not open are ignored", () => {
  const node = new ScriptedNode();
  const count = node.history.events.length;
  node.gossip(row("k", 1, "v", { map: "closed" }));
  node.command({ type: "abandonUpdate", map: "closed", key: "k" });
  expect(node.history.events).toHaveLength(count);
});

test("an answer after the timeout does not change a confirmation", () => {
  const node = inBurst([PEER_A]);
  node.command({ type: "confirm", id: 9, map: "m" });
  node.run(750);
  node.flushed(PEER_A, 9);
  expect(node.outcome(9)).toEqual({ copies: 0, unconfirmed: ["a"] });
});

test("a message has at most the 1000 rows that the wire format allows", () => {
  const node = inBurst([PEER_A]);
  const operation = { type: "add", amount: 1, ttlMs: undefined } as const;
  for (let id = 10; id < 1010; id++)
    node.command({ type: "operate", id, map: "m", key: `${id}`, operation, timeoutMs: 100 });
  node.command({ type: "flush" });
  const { writes, answer } = node.next("write");
  answer(writes.map(({ key, writer }) => ({ isWritten: true, row: row(key, 3, "1", { writer }) })));
  node.run(5);
  expect(sentTo(node).map(({ length }) => length)).toEqual([1, 1000, 1]);
});
