/** The rules by which a closing replica finds a successor, and by which a replica becomes one. */
import { describe, expect, test } from "vitest";
import { ScriptedReplica } from "./test/scripted-replica.ts";

const [DONE, LOSS] = [{ type: "storeHandedOver" }, { type: "storeRefused", code: "ERR_TIMEOUT" }];
const HINT = { type: "handOverHint", store: "map", ticket: 1, member: "2" } as const;

function handOver(node: ScriptedReplica, id = 1, silentMs = 2000): ScriptedReplica {
  return node.ending().command({ type: "handOver", id, store: "map", silentMs, copyingMs: 5000 });
}
function shutDown(node: ScriptedReplica, id = 1): ScriptedReplica {
  const limits = { silentMs: 2000, copyingMs: 2000, isShutdown: true };
  return node.ending().command({ type: "handOver", id, store: "map", ...limits });
}
function answer(state: "complete" | "refused" | "comparing", ticket = 1) {
  return { type: "handOverAnswer", store: "map", ticket, state } as const;
}
const writer = (...replicas: number[]) => new ScriptedReplica(replicas).open().set("k");
const outcome = (node: ScriptedReplica) => node.takeValues("storeHandedOver", "storeRefused");

describe("a hand-over", () => {
  test("of an empty map asks nobody", () => {
    const node = handOver(new ScriptedReplica([1]).open());
    expect([outcome(node), node.takeSent("handOver")]).toMatchObject([[DONE], []]);
  });

  test("waits for the snapshot, and ends if there is none", () => {
    const node = handOver(new ScriptedReplica([1]).open({ readsSnapshot: true }));
    expect(outcome(node.run(3000))).toEqual([]);
    expect([
      outcome(node.mutate({ type: "noSnapshot" }).run(50)),
      node.takeSent("handOver"),
    ]).toMatchObject([[DONE], []]);
  });

  test("reports a loss if the snapshot is not read in time", () => {
    expect(
      outcome(handOver(new ScriptedReplica([1]).open({ readsSnapshot: true })).run(5000)),
    ).toMatchObject([LOSS]);
  });

  test("covers the rows of a snapshot that was merged meanwhile", () => {
    const node = handOver(new ScriptedReplica([1]).open({ replica: "later", readsSnapshot: true }));
    node
      .mutate({ type: "load", saved: writer().store.map.save(), timeoutMs: 0 })
      .mutate({ type: "acceptFetched" });
    expect(
      node.run(50).receive(1, answer("complete")).store.copies.unreplicated.successors,
    ).toEqual(["1"]);
  });

  test("quadruples the asked replicas every 50 ms, until it has asked all", () => {
    const node = handOver(writer(...Array.from({ length: 20 }, (_, i) => i + 1)));
    expect([0, 50, 50, 50].map((ms) => node.run(ms).takeSent("handOver").length)).toEqual([
      1, 3, 12, 4,
    ]);
  });

  test("asks the partner of the last comparison first", () => {
    const node = writer(1, 2, 3);
    node.store.copies.unreplicated.compared("2", true, node.scene.turn.now);
    expect(handOver(node).receivers("handOver")).toEqual([2]);
  });

  test("asks no further replica for 750 ms after a replica has begun to compare", () => {
    const node = handOver(writer(1, 2)).run(10).receive(1, answer("comparing"));
    expect([749, 51].map((ms) => node.run(ms).receivers("handOver"))).toEqual([[1], [2]]);
  });

  test.for([false, true])(
    "keeps its earliest deadline, and reports a loss to each command (new write: %s)",
    (writes) => {
      const node = handOver(writer(1), 1, 1000);
      if (writes) node.set("later");
      expect(outcome(handOver(node, 2).run(1000))).toMatchObject([
        { ...LOSS, id: 1 },
        { ...LOSS, id: 2 },
      ]);
      expect(node.takeSent("handOver")).toHaveLength(writes ? 2 : 1);
    },
  );

  test.for<[string, (node: ScriptedReplica) => ScriptedReplica]>([
    ["the map stays open after all", (node) => node.ending(false)],
    ["the map is closed", (node) => node.close()],
    ["the only replica closes the map", (node) => node.listed(1, false)],
    ["the only replica is dead", (node) => node.sessionDown(1, "dead")],
  ])("ends at once when %s", ([, act]) => {
    expect(outcome(act(handOver(writer(1))))).toMatchObject([DONE]);
  });

  test("ends without a successor when the only replica crashes", () => {
    const node = handOver(writer(1)).down(1, "failed");
    expect([outcome(node).length, node.store.copies.unreplicated.successors]).toEqual([1, []]);
  });

  test("asks another member for a second copy, and no member for a third", () => {
    const second = { type: "handOver", store: "map", silentMs: 1000, copyingMs: 1000, copies: 2 };
    const node = handOver(writer(1, 2)).receive(1, answer("complete"));
    node.command({ ...second, id: 2 } as never).receive(2, { ...answer("complete"), ticket: 2 });
    node.command({ ...second, id: 3 } as never).run(1000);
    expect(node.receivers("handOver")).toEqual([1, 2]);
    expect(node.store.copies.unreplicated.successors).toEqual(["1", "2"]);
  });

  test("is void once the map has been reopened", () => {
    const node = handOver(writer(1)).receive(1, answer("complete")).ending(false);
    expect(node.store.copies.unreplicated.successors).toEqual([]);
    expect(handOver(node).receivers("handOver")).toEqual([1, 1]);
  });

  test("loses its successor only when that member crashes", () => {
    const node = handOver(writer(1, 2)).receive(1, answer("complete"));
    expect(
      [2, 1].map((peer) => node.down(peer, "failed").store.copies.unreplicated.successors),
    ).toEqual([["1"], []]);
  });

  test("repeats its question after a lost session", () => {
    const node = handOver(writer(1)).run(200).sessionDown(1, "replaced");
    expect(node.run(50).receivers("handOver")).toEqual([1, 1]);
  });

  test("asks a refusing replica again that has reopened the map", () => {
    const node = handOver(writer(1, 2)).receive(1, answer("refused")).run(200);
    expect(node.listed(1, true).receivers("handOver")).toEqual([1, 1, 2]);
  });

  const CLOSING = { ...answer("refused"), isTemporary: true };

  test("of a node that shuts down asks a member again whose replica was closing", () => {
    const node = shutDown(writer(1)).receive(1, CLOSING).listed(1, false);
    expect([node.run(300).receivers("handOver"), outcome(node)]).toEqual([[1, 1], []]);
    expect(outcome(node.receive(1, answer("complete")))).toMatchObject([DONE]);
  });

  test("of a node that shuts down asks a member for a spare that closes its replica", () => {
    const node = shutDown(writer(1)).listed(1, false);
    expect(node.run(300).receivers("handOver")).toEqual([1, 1]);
    expect(outcome(node.run(2000))).toMatchObject([LOSS]);
  });

  test("waits for a closing replica only from the time at which its node shuts down", () => {
    const node = handOver(writer(1)).receive(1, CLOSING).run(600);
    expect([node.receivers("handOver"), outcome(node)]).toMatchObject([[1], [DONE]]);
    expect(shutDown(node, 2).receivers("handOver")).toEqual([1]);
  });

  test("waits for a named replica that has not joined yet", () => {
    const node = handOver(writer(1)).receive(1, HINT).receive(1, answer("refused"));
    expect(outcome(node.run(1000))).toEqual([]);
    expect(node.up(2).run(50).receivers("handOver")).toEqual([1, 2]);
  });

  test("asks a named member that is not listed yet", () => {
    const node = handOver(new ScriptedReplica([1], [1, 2]).open().set("k"));
    expect(node.receive(1, HINT).receive(1, answer("refused")).receivers("handOver")).toEqual([
      1, 2,
    ]);
  });

  test("does not wait for a named replica that has left", () => {
    const node = handOver(writer(1, 2).down(2, "left"));
    expect(outcome(node.receive(1, HINT).receive(1, answer("refused")))).toMatchObject([DONE]);
  });

  test("asks a newcomer to keep a spare, and waits for its answer", () => {
    const node = handOver(writer().up(1));
    expect([outcome(node.run(499)), node.receivers("handOver")]).toEqual([[], [1]]);
    expect(outcome(node.run(1501))).toMatchObject([{ code: "ERR_TIMEOUT" }]);
  });

  test("reports a loss of writes whose map has not found its replicas", () => {
    const node = handOver(new ScriptedReplica([], [1]).search().set("k"), 1, 250);
    expect([249, 1].map((ms) => outcome(node.run(ms)))).toMatchObject([[], [LOSS]]);
  });
});

/** Peer 1 has these keys, and asks the node to succeed it. */
function askedBy(node: ScriptedReplica, ...keys: string[]) {
  const closing = node.scene.node("1");
  closing.store.nothingMissing("another", node.scene.turn);
  for (const key of keys) node.scene.write(closing, key);
  const { high, low } = closing.comparison.succession.fingerprint();
  const ask = () => node.receive(1, { type: "handOver", store: "map", ticket: 4, high, low });
  const states = () => node.takeSent("handOverAnswer").map(({ state }) => state);
  return { node: ask(), closing, ask, states };
}

describe("a successor", () => {
  test("confirms only when it has pulled all rows, and is then responsible for them", () => {
    const { node, closing, states } = askedBy(new ScriptedReplica([1]).open(), "a", "b");
    expect(states()).toEqual(["comparing"]);
    const { store } = node.serve(1, closing);
    expect([states(), store.size, store.copies.unreplicated.version]).toEqual([["complete"], 2, 1]);
  });

  test("gets the rows of a replica whose own copy is still arriving", () => {
    const { node, closing, states } = askedBy(new ScriptedReplica([1]).open(), "a", "b");
    closing.store.transfer.goesOn("source", 1 << 30, node.scene.turn.now);
    const { store } = node.serve(1, closing);
    expect([states(), store.size]).toEqual([["comparing", "complete"], 2]);
  });

  test("confirms equal rows at once, but only if it knows the forgotten deletions", () => {
    const { node, closing, ask, states } = askedBy(new ScriptedReplica([1]).open());
    node.serve(1, closing);
    expect(states()).toEqual(["comparing", "complete"]);
    expect([ask().takeSent("comparison"), states()]).toEqual([[], ["complete"]]);
  });

  test("pulls before its search has begun, and then reports no loss of its source", () => {
    const { node, closing, states } = askedBy(
      new ScriptedReplica([1]).open({ searches: true }),
      "a",
    );
    const { store } = node.serve(1, closing);
    expect([states(), store.size, store.search.isActive]).toEqual([
      ["searching", "complete"],
      1,
      true,
    ]);
    node.search().down(1, "failed").run(0);
    expect([store.search.isActive, node.takeValues("mapPartial")]).toEqual([false, []]);
  });

  test("ends its search with the closing replica as its source", () => {
    const { node, closing } = askedBy(new ScriptedReplica([1]).search(), "a");
    expect(node.serve(1, closing).takeValues("mapInStep")).toMatchObject([{ replica: "1" }]);
  });

  test("does not confirm rows for which it has no room", () => {
    const { node, closing, states } = askedBy(
      new ScriptedReplica([1]).open({ maxMapBytes: 1 }),
      "a",
    );
    node.serve(1, closing);
    expect(states()).toEqual(["comparing", "full"]);
  });

  test("repeats an unanswered pull after 1.5, 3 and 6 s, and gives up after two minutes", () => {
    const { node, states } = askedBy(new ScriptedReplica([], [1]).open(), "a");
    const pulls = [1499, 1, 2999, 1, 5999, 1].map(
      (ms) => node.run(ms).takeValues("comparison").length,
    );
    expect([pulls, states()]).toEqual([[1, 1, 0, 1, 0, 1], ["comparing"]]);
    node.scene.now = 120_001;
    node.run(0).takeValues("comparison");
    expect([states(), node.run(1000).takeSent("comparison")]).toEqual([["refused"], []]);
  });

  test("stops pulling when the asker has closed the map", () => {
    const { node } = askedBy(new ScriptedReplica([1]).open(), "a");
    expect([
      node.listed(1, false).run(2000).receivers("comparison"),
      node.store.transfer.pulls.size,
    ]).toEqual([[1], 0]);
  });

  test.for(["ending", "close"] as const)("refuses as soon as its own map gets `%s`", (call) => {
    const { node, states } = askedBy(new ScriptedReplica([1]).open(), "a");
    node[call]();
    expect(states()).toEqual(["comparing", "refused"]);
  });

  test.for([
    ["its map ends", (node: ScriptedReplica) => node.ending(), true],
    ["its map closes", (node: ScriptedReplica) => node.close(), true],
    ["its node shuts down", (node: ScriptedReplica) => shutDown(node), undefined],
  ] as const)("says whether a refusal is temporary when %s", ([, end, isTemporary]) => {
    const { node, ask } = askedBy(new ScriptedReplica([1]).open(), "a");
    end(node);
    if (isTemporary === undefined) ask();
    const last = node.takeSent("handOverAnswer").at(-1);
    expect([last?.state, last?.isTemporary]).toEqual(["refused", isTemporary]);
  });

  test("that lacks the map has 50 ms to open it, and then names another replica", () => {
    const { node, states } = askedBy(new ScriptedReplica([1, 2]), "a");
    expect([node.run(49).takeValues("storeUnknown").length, states()]).toEqual([1, []]);
    expect(node.run(1).takeValues("handOverHint", "handOverAnswer")).toMatchObject([
      { member: "2", ticket: 4 },
      { state: "refused", ticket: 4 },
    ]);
  });

  test("that is closing names its own successor", () => {
    const { node } = askedBy(
      handOver(writer(1, 2, 3))
        .run(50)
        .receive(3, answer("complete")),
    );
    expect(node.takeSent("handOverHint")).toMatchObject([{ to: 1, member: "3" }]);
  });
});
