/** The rules by which a new replica searches for its first copy, and answers the searches of other nodes. */
import { describe, expect, test } from "vitest";
import { DAY_MS } from "../../../core/kernel/index.ts";
import { ScriptedReplica } from "./test/scripted-replica.ts";

const SYNC_REQUEST = { type: "syncRequest", store: "map", isChosen: false, gap: "" } as const;
const ENDED = { type: "mapSearchEnded" };
const LOST = [{ gap: "lost" }, ENDED];

function syncResponse(state: "opening" | "searching" | "complete" | "closed", rows = 0, gap = "") {
  return { type: "syncResponse", store: "map", state, rows, gap } as const;
}
const outcome = (node: ScriptedReplica) => node.takeValues("mapPartial", "mapSearchEnded");
const answerOf = (node: ScriptedReplica) =>
  node.receive(1, SYNC_REQUEST).takeSent("syncResponse").at(-1);

describe("a search", () => {
  test("asks the replicas, then the other members, and ends with the last answer", () => {
    const node = new ScriptedReplica([1], [1, 2, 3]).search();
    expect(node.receivers("syncRequest")).toEqual([1]);
    expect(node.receive(1, syncResponse("searching")).receivers("syncRequest")).toEqual([2, 3]);
    expect(outcome(node.receive(2, syncResponse("closed")))).toEqual([]);
    expect(outcome(node.receive(3, syncResponse("closed")))).toMatchObject([ENDED]);
  });

  test("begins only when the replicas are known", () => {
    const node = new ScriptedReplica([1]);
    node.isSettled = false;
    expect(
      node
        .search()
        .receive(1, syncResponse("complete"))
        .run(3000)
        .takeValues("syncRequest", "comparison", "summary"),
    ).toEqual([]);
    expect(node.settle().receivers("syncRequest")).toEqual([1]);
  });

  test("draws no conclusion while the directory is unsettled", () => {
    const node = new ScriptedReplica([1]).search();
    node.isSettled = false;
    expect(outcome(node.receive(1, syncResponse("closed")))).toEqual([]);
    expect(outcome(node.settle().run(200))).toMatchObject([ENDED]);
  });

  test("waits for silent and opening members, and names them once after a minute", () => {
    const node = new ScriptedReplica([1, 2, 3]).search();
    node.receive(1, syncResponse("closed")).receive(2, syncResponse("opening"));
    expect(node.run(50_000).takeValues("mapWaits")).toEqual([]);
    expect(node.run(20_000).takeValues("mapWaits")).toMatchObject([{ members: ["3", "2"] }]);
    expect(outcome(node)).toEqual([]);
  });

  test("compares with one complete replica in each try", () => {
    const node = new ScriptedReplica([1, 2]).search();
    node
      .receive(1, syncResponse("complete"), "datagram")
      .receive(2, syncResponse("complete"), "datagram");
    expect(node.receivers("comparison")).toEqual([1]);
    expect(
      node.run(200).receive(2, syncResponse("complete"), "datagram").receivers("comparison"),
    ).toEqual([2]);
  });

  test.for([
    [{ isUnread: true }, "unread"],
    [{ hasUnreached: true }, "unreached"],
  ] as const)(
    "that begins with %j and finds no source reports the gap %s, also to later askers",
    ([doubts, gap]) => {
      const node = new ScriptedReplica([1]).search(doubts).receive(1, syncResponse("closed"));
      expect(outcome(node)).toMatchObject([{ gap }, ENDED]);
      expect(answerOf(node)).toMatchObject({ state: "complete", gap });
    },
  );

  test.for([
    ["closed", "lost", "lost"],
    ["searching", "unread", "unread"],
    ["complete", "full", "lost"],
  ] as const)(
    "whose only answer is %s with the gap %s reports the gap %s",
    ([state, given, gap]) => {
      const node = new ScriptedReplica([1]).search().receive(1, syncResponse(state, 0, given));
      expect(outcome(node)).toMatchObject([{ gap }, ENDED]);
    },
  );

  test.for([
    ["searching", [{ gap: "unread" }]],
    ["opening", [{ gap: "unread" }]],
    ["complete", []],
  ] as const)(
    "shares the gap of its source only if it has waited for the source: first answer %s",
    ([first, gaps]) => {
      const node = new ScriptedReplica([1, 2]).search().receive(1, syncResponse(first));
      node.receive(1, syncResponse("complete", 0, "unread")).serve(1, node.scene.node("1"));
      expect([node.store.search.isActive, node.takeValues("mapPartial")]).toMatchObject([
        false,
        gaps,
      ]);
    },
  );

  test("reports how many rows were lost with its source", () => {
    const node = new ScriptedReplica([1])
      .search()
      .set("own")
      .receive(1, syncResponse("complete", 5));
    expect(
      outcome(node.listed(1, false).run(200).receive(1, syncResponse("closed"))),
    ).toMatchObject([{ gap: "lost", lostRows: 4 }, ENDED]);
  });

  test.for([
    ["failed", LOST],
    ["left", [ENDED]],
  ] as const)("ends at once when its last silent member has %s", ([reason, expected]) => {
    expect(outcome(new ScriptedReplica([], [1]).search().down(1, reason).run(0))).toMatchObject(
      expected,
    );
  });

  test.for([
    ["failed", LOST],
    ["left", [ENDED]],
  ] as const)(
    "reports a listed replica that is gone without an answer if it has %s",
    ([how, end]) => {
      expect(outcome(new ScriptedReplica([1]).search().down(1, how).run(0))).toMatchObject(end);
    },
  );

  test.for([
    [1, LOST],
    [0, [ENDED]],
  ] as const)("reports an opening member that dies only if it had rows: %i", ([rows, expected]) => {
    const waiting = () =>
      new ScriptedReplica([], [1]).search().receive(1, syncResponse("opening", rows));
    expect(outcome(waiting().down(1, "failed").run(0))).toMatchObject(expected);
    expect(outcome(waiting().sessionDown(1, "refused"))).toMatchObject(expected);
  });

  test("takes only a refused connection for the exit of a replica", () => {
    const node = new ScriptedReplica([1]).search();
    expect(outcome(node.sessionDown(1, "replaced"))).toEqual([]);
    expect(outcome(node.sessionDown(1, "refused"))).toMatchObject(LOST);
  });

  test.for(["closes the map", "leaves"])(
    "asks everyone again when a member %s, because the contents may have moved",
    (how) => {
      const node = new ScriptedReplica(how === "leaves" ? [1] : [1, 2], [1, 2]).search();
      node.receive(1, syncResponse("searching")).takeValues("syncRequest");
      if (how === "leaves") node.down(2, "left").run(0);
      else node.listed(2, false).run(200);
      expect([node.receivers("syncRequest"), outcome(node)]).toEqual([[1], []]);
    },
  );

  test("asks a member again that has opened the map since its answer", () => {
    const node = new ScriptedReplica([], [1, 2]).search().receive(1, syncResponse("closed"));
    node.listed(1, true).takeValues("syncRequest");
    expect(node.receive(2, syncResponse("closed")).receivers("syncRequest")).toEqual([1]);
  });

  test("does not trust a member's death while its own node is overloaded", () => {
    const node = new ScriptedReplica([1]).search();
    node.command({ type: "clock", wallMs: node.scene.turn.wallMs, busyMs: 5000 });
    expect(outcome(node.down(1, "failed").run(4999))).toEqual([]);
    expect(outcome(node.run(1001))).toMatchObject(LOST);
  });

  test.for([
    ["failed", DAY_MS - 1, LOST],
    ["failed", DAY_MS, [ENDED]],
    ["left", 0, [ENDED]],
  ] as const)(
    "reports once that the last replica has crashed within a day: %s, %i ms ago",
    ([reason, ms, expected]) => {
      const node = new ScriptedReplica([1]).down(1, reason).run(ms);
      expect(outcome(node.search())).toMatchObject(expected);
      expect(outcome(node.close().search())).toMatchObject([ENDED]);
    },
  );

  test("lets the searching replica with the most writes go first", () => {
    const node = new ScriptedReplica([1, 2, 3]).search({ hasUnreached: true }).set("own");
    node.takeValues("syncRequest");
    for (const [i, rows] of [2, 5, 3].entries())
      node.receive(i + 1, syncResponse("searching", rows));
    expect([node.takeSent("syncRequest"), outcome(node)]).toMatchObject([
      [{ to: 2, isChosen: true, gap: "unreached" }],
      [],
    ]);
  });

  test("that is chosen ends with the gap of the root, but not before it has begun", () => {
    const chosen = { ...SYNC_REQUEST, isChosen: true, gap: "unreached" };
    const node = new ScriptedReplica([1]).open({ searches: true });
    expect(outcome(node.receive(1, chosen))).toEqual([]);
    expect(outcome(node.search().receive(1, chosen))).toMatchObject([{ gap: "unreached" }, ENDED]);
  });

  test("ends when the map is full, and says so to askers", () => {
    const node = new ScriptedReplica([1]).open({ searches: true, maxMapBytes: 10 }).search();
    const source = node.scene.node("1");
    node.scene.write(source, "k");
    node.receive(1, syncResponse("complete", 1)).serve(1, source).run(200);
    expect(node.takeValues("mapFull", "mapInStep", "mapPartial", "mapSearchEnded")).toMatchObject([
      { isFull: true },
      ENDED,
    ]);
    expect(answerOf(node)).toMatchObject({ gap: "full" });
  });

  test("leaves no timer and no declaration when the map is closed", () => {
    const node = new ScriptedReplica([1]).search().close();
    expect([node.machine.deadline, node.takeValues("declare")]).toMatchObject([
      Infinity,
      [{ isOpen: true }, { isOpen: false }],
    ]);
  });
});

describe("a node that is asked for a map", () => {
  test("answers again with each phase of its own search", () => {
    const node = new ScriptedReplica([1]).open({ searches: true }).receive(1, SYNC_REQUEST);
    node.search({ isUnread: true }).receive(1, syncResponse("searching"));
    expect(node.takeSent("syncResponse")).toMatchObject([
      { state: "opening" },
      { state: "searching", gap: "unread" },
      { state: "complete" },
    ]);
  });

  test("does not deny having the map until it has listed its snapshots", () => {
    const node = new ScriptedReplica([1]);
    expect(answerOf(node.command({ type: "saved", stores: undefined }))?.state).toBe("opening");
    expect(answerOf(node.command({ type: "saved", stores: ["other"] }))?.state).toBe("closed");
  });

  test("offers its snapshot as long as it keeps the snapshot", () => {
    const node = new ScriptedReplica([1]).command({ type: "saved", stores: ["map"] });
    const keep = (isKept: boolean) => node.command({ type: "kept", store: "map", isKept });
    expect([
      answerOf(node),
      answerOf(keep(false)),
      answerOf(keep(true)),
      answerOf(node.open({ searches: true })),
    ]).toMatchObject([
      syncResponse("opening", 1),
      syncResponse("closed"),
      syncResponse("opening", 1),
      syncResponse("opening", 1),
    ]);
    expect(node.takeValues("storeSought")).toHaveLength(2);
  });

  test("counts the replaced writes of its snapshot, so that the newest snapshot goes first", () => {
    const node = new ScriptedReplica([1]).search();
    const earlier = node.scene.node("earlier");
    for (const key of ["a", "a", "b"]) node.scene.write(earlier, key);
    node.mutate({ type: "load", saved: earlier.store.map.save(), timeoutMs: Infinity });
    expect(answerOf(node)).toMatchObject(syncResponse("searching", 3));
  });

  test("confirms no absence while it suspects a replica other than the asker", () => {
    const node = new ScriptedReplica([1, 2]);
    node.suspects = [1];
    expect(answerOf(node)).toMatchObject(syncResponse("closed"));
    node.suspects = [2];
    expect(answerOf(node)).toMatchObject(syncResponse("opening", 0, "lost"));
    expect(answerOf(node.open())).toMatchObject(syncResponse("complete"));
  });

  test("reports the crash of the last replica", () => {
    const node = new ScriptedReplica([2, 3], [1, 2, 3]);
    expect([2, 3].map((peer) => answerOf(node.down(peer, "failed"))?.gap)).toEqual(["", "lost"]);
  });

  test("answers no comparison before its own search has begun", () => {
    const node = new ScriptedReplica([1]).open({ searches: true });
    const payload = node.scene.node("1").comparison.begin(node.scene.turn);
    const message = { type: "comparison", parts: [{ store: "map", step: 0, payload }] } as const;
    expect(
      node.receive(1, message).receive(1, message, "datagram").receivers("comparison"),
    ).toEqual([]);
    expect(node.search().receive(1, message).receivers("comparison")).toEqual([1]);
  });
});

describe("a search in a large zone", () => {
  function child() {
    const node = new ScriptedReplica(Array.from({ length: 100 }, (_, i) => i + 1));
    node.isOneZone = true;
    return { node, parents: node.search().receivers("syncRequest") };
  }

  test("asks only its parent while the parent searches", () => {
    const { node, parents } = child();
    expect(parents).toHaveLength(1);
    expect(
      node.receive(parents[0]!, syncResponse("searching")).run(400).receivers("syncRequest"),
    ).toEqual(parents);
  });

  test.for([undefined, syncResponse("closed"), syncResponse("complete", 0, "full")])(
    "passes over a parent with the answer %j",
    (answer) => {
      const { node, parents } = child();
      if (answer) node.receive(parents[0]!, answer);
      expect(
        node
          .run(200)
          .receivers("syncRequest")
          .some((peer) => peer !== parents[0]),
      ).toBe(true);
    },
  );
});

test("a search neither ends nor asks further while rows arrive", () => {
  const node = new ScriptedReplica([1]).search();
  node.store.transfer.goesOn("2", 1, node.scene.turn.now);
  expect([
    outcome(node.receive(1, syncResponse("closed")).run(1499)),
    node.receivers("syncRequest"),
  ]).toEqual([[], [1]]);
  expect(outcome(node.run(200))).toMatchObject([ENDED]);
});
