/** The rules for members with another cluster name, against scripted peers. */
import { expect, test } from "vitest";
import { PEER_A, PEER_C, ScriptedNode, storedRow } from "./test/scripted-node.ts";

const put = (byte: number) =>
  ({ type: "put", value: Uint8Array.of(byte), ttlMs: undefined }) as const;

/** The node has the cluster name `ours`, as has the peer "c". The peer "a" has `theirs`. */
function beside(ours: string, theirs: string): ScriptedNode {
  const node = new ScriptedNode([], { cluster: ours });
  node.clusters["a"] = theirs;
  return node;
}

/** Opens the map "n", which these peers have open. Its mark remains to be read. */
function openBeside(node: ScriptedNode, ...replicas: (typeof PEER_A)[]): void {
  for (const peer of replicas) node.declare(peer, "durable", "n");
  node.command({ type: "open", map: "n" });
  node.next("load").answer([]);
  node.command({ type: "joined", map: "n" });
  node.run(0);
}

const PAIRS = [
  ["", "shop"],
  ["shop", ""],
] as const;

test.for(PAIRS)("the cluster %j exchanges no rows with the cluster %j", ([ours, theirs]) => {
  const node = beside(ours, theirs);
  for (const peer of [PEER_A, PEER_C]) node.declare(peer, "durable", "m");
  node.declare(PEER_A, "durable", "~maps");
  node.gossip(storedRow("k", 1, "v"));
  expect(node.value("k")).toBeUndefined();
  node.operate(put(1));
  node.commit(2);
  node.command({ type: "confirm", id: 9, map: "m" });
  node.flushed(PEER_C, 9);
  expect(node.history.peersOf("post")).toEqual([PEER_C]);
  expect(node.outcome(9)).toEqual({ copies: 1, unconfirmed: ["a"] });
  node.run(1000);
  expect(node.isCalling("changes")).toBe(true);
  expect(node.machine.foreignReplicas("m")).toEqual(["a"]);
});

test.for(PAIRS)(
  "the cluster %j reports %j at the join, and while it stays",
  ([expected, received]) => {
    const node = beside(expected, received);
    const report = { type: "clusterDiffers", member: "a", expected, received };
    for (const peer of [PEER_A, PEER_C]) node.up(peer);
    expect(node.history.eventsOf("clusterDiffers")).toEqual([report]);
    node.run(10_000);
    node.clusters["a"] = expected;
    node.run(10_000);
    expect(node.history.eventsOf("clusterDiffers")).toEqual([report, report]);
  },
);

test("a node does not leave its clean-up to a member with another cluster name", () => {
  const node = beside("", "shop");
  for (const name of ["~database", "~ticks"]) node.declare(PEER_A, "durable", name);
  node.run(10_000);
  expect(node.isCalling("cleanUp")).toBe(true);
});

test("an unnamed node refuses a map that only named members have, and sends no write", () => {
  const node = beside("", "shop");
  node.isDirectorySettled = false;
  openBeside(node, PEER_A);
  const id = node.operate(put(1), 10_000, "k", "n");
  node.isDirectorySettled = true;
  node.next("read").answer([storedRow("n", 1, "1", { map: "~migrated" })]);
  expect(node.history.eventsOf("durableRefused")).toMatchObject([
    { map: "n", member: "a", received: "shop", unsent: [id] },
  ]);
  expect([node.machine.isReady("n"), node.isCalling("write")]).toEqual([false, false]);
});

test.for([true, false])(
  "another unnamed replica counts only if it has opened the map: %s",
  (hasMark) => {
    const node = beside("", "shop");
    openBeside(node, PEER_A, PEER_C);
    expect(node.machine.isReady("n")).toBe(false);
    node.next("read").answer(hasMark ? [storedRow("n", 1, "1", { map: "~migrated" })] : []);
    expect(node.machine.isReady("n")).toBe(hasMark);
    expect(node.history.eventsOf("durableRefused")).toHaveLength(hasMark ? 0 : 1);
  },
);

test("a map whose plain store is open is not refused", () => {
  const node = new ScriptedNode([], { plain: { store: () => ({}) } as never });
  node.clusters["a"] = "shop";
  openBeside(node, PEER_A);
  expect([node.machine.isReady("n"), node.history.eventsOf("durableRefused")]).toEqual([true, []]);
});

test("a named node opens a map that only unnamed members have", () => {
  const node = beside("shop", "");
  openBeside(node, PEER_A);
  expect(node.machine.isReady("n")).toBe(true);
});

test("writes that have waited for the decision keep their order", () => {
  const node = beside("", "shop");
  node.isDirectorySettled = false;
  openBeside(node);
  node.operate(put(1), 10_000, "k", "n");
  node.clusters["a"] = "";
  node.operate(put(2), 10_000, "k", "n");
  expect(node.isCalling("write")).toBe(false);
  node.isDirectorySettled = true;
  node.next("read").answer([storedRow("n", 1, "1", { map: "~migrated" })]);
  const written = [node.commit(1)];
  if (node.isCalling("write")) written.push(node.commit(2));
  expect(written.at(-1)?.value).toEqual(Uint8Array.of(2));
  expect(node.history.eventsOf("durableSettled")).toHaveLength(2);
});
