/** The rules by which a write reaches the other replicas, and is confirmed. */
import { describe, expect, test } from "vitest";
import { DAY_MS } from "../../../core/kernel/index.ts";
import { Scene, setOf } from "./test/scene.ts";
import { ScriptedReplica } from "./test/scripted-replica.ts";

const ONE = { ticket: 7, copies: 1 };
const ALL = { ticket: 7, copies: 0, isForAll: true };
const CONFIRMED = { type: "confirmed", store: "map", ticket: 7, replica: "" } as const;
const DECLINED = { type: "declined", store: "map", ticket: 7, isEnding: false } as const;

const nodeWith = (...replicas: number[]) => new ScriptedReplica(replicas).open();
/** The peers that were asked for a confirmation since the last call. */
const asked = (node: ScriptedReplica) =>
  node.takeSent("change").flatMap(({ to, ticket }) => (ticket === 0 ? [] : to));

describe("a write that waits for copies", () => {
  test("goes to all replicas, and is kept when enough different replicas have confirmed", () => {
    const node = nodeWith(1, 2, 3).set("k", { ...ONE, copies: 2 });
    expect(node.takeSent("change").map(({ ticket }) => ticket)).toEqual([7, 7, 0]);
    expect(node.receive(1, CONFIRMED).receive(1, CONFIRMED).takeValues("mapKept")).toEqual([]);
    expect(node.receive(2, CONFIRMED).takeValues("mapKept")).toMatchObject([{ ticket: 7 }]);
    expect(asked(node.run(3000))).toEqual([]);
  });

  test.for<[string, (node: ScriptedReplica) => unknown]>([
    ["declines", (node) => node.receive(1, DECLINED)],
    ["is shutting down", (node) => node.receive(1, { ...DECLINED, isEnding: true })],
    ["closes the map", (node) => node.listed(1, false)],
    ["crashes", (node) => node.down(1, "failed")],
    ["loses its session", (node) => node.sessionDown(1, "replaced")],
    ["is silent", (node) => node.run(750)],
  ])("asks the next replica when the first replica %s", ([, fail]) => {
    const node = nodeWith(1, 2, 3).set("k", ONE);
    fail(node);
    expect([asked(node), node.takeValues("mapKept")]).toEqual([[1, 2], []]);
  });

  test("doubles the asked replicas after each timeout", () => {
    const node = nodeWith(1, 2, 3, 4, 5).set("k", ONE);
    expect([749, 1, 750, 750].map((ms) => asked(node.run(ms)))).toEqual([[1], [2], [3, 4], [5]]);
  });

  test.for([true, false])(
    "counts a declining last replica only if it has the write: %s",
    (isEnding) => {
      const node = nodeWith(1)
        .set("k", ONE)
        .receive(1, { ...DECLINED, isEnding });
      expect(node.takeValues("mapKept")).toHaveLength(Number(isEnding));
    },
  );

  test("does not count a replica twice that confirms and then shuts down", () => {
    const node = nodeWith(1)
      .set("k", { ...ONE, copies: 2 })
      .receive(1, CONFIRMED);
    expect(node.receive(1, { ...DECLINED, isEnding: true }).takeValues("mapKept")).toEqual([]);
  });

  test.for([
    ["replaced", [1, 1]],
    ["refused", [1]],
    ["dead", [1]],
  ] as const)(
    "is repeated after a lost session unless the peer is gone: %s",
    ([reason, expected]) => {
      expect(asked(nodeWith(1).set("k", ONE).sessionDown(1, reason).run(3000))).toEqual(expected);
    },
  );

  test.for([true, false])(
    "is repeated when a declining replica reopens the map (isEnding: %s)",
    (isEnding) => {
      const node = nodeWith(1)
        .set("k", { ...ONE, copies: 2 })
        .receive(1, { ...DECLINED, isEnding });
      expect(asked(node.listed(1, false).listed(1, true))).toEqual([1, 1]);
    },
  );

  test("is sent as soon as a full session has room", () => {
    const node = nodeWith(1).session("sessionFull", 1).set("k", ONE);
    expect(asked(node)).toEqual([]);
    expect(asked(node.session("sessionFree", 1))).toEqual([1]);
  });

  test("follows an older write to the replica that has confirmed it", () => {
    const node = nodeWith(1, 2)
      .set("a", ONE)
      .set("b", { ...ONE, ticket: 8 });
    node.run(750).takeValues("change");
    expect(node.receive(2, CONFIRMED).takeSent("change")).toMatchObject([{ to: 2, ticket: 8 }]);
  });

  test("is not delayed by an older write that wants too many copies", () => {
    const node = nodeWith(1, 2)
      .set("a", { ...ONE, copies: 3 })
      .set("b", { ...ONE, ticket: 8 });
    node.run(749).takeValues("change");
    expect(node.run(1).takeSent("change")).toMatchObject([{ to: 2, ticket: 8 }]);
  });

  test("is not offered again after the program has given up", () => {
    const node = nodeWith(1, 2).set("k", ONE).mutate({ type: "unawait", ticket: 7 });
    expect(asked(node.run(3000))).toEqual([1]);
  });

  test.for(["declined", "was silent"])(
    "does not rely on a replica that %s, until it sends a message",
    (how) => {
      const node = nodeWith(1, 2).set("a", ONE);
      (how === "declined" ? node.receive(1, DECLINED) : node.run(750)).takeValues("change");
      expect(asked(node.set("b", { ...ONE, ticket: 8 }))).toEqual([1, 2]);
      expect(
        asked(node.receive(1, { ...CONFIRMED, ticket: 8 }).set("c", { ...ONE, ticket: 9 })),
      ).toEqual([1]);
    },
  );

  test("reaches the other replicas within 10 ms of a rapid series, in one message", () => {
    const node = nodeWith(1, 2)
      .set("a", ONE)
      .set("b", { ...ONE, ticket: 8 });
    expect(
      node
        .run(3)
        .set("c", { ...ONE, ticket: 9 })
        .receivers("change"),
    ).toEqual([1, 1, 1, 2]);
    const held = node
      .run(7)
      .takeSent("change")
      .map(({ to, delta }) => [to, node.store.codec.readDelta(delta!).rows]);
    expect(held).toMatchObject([[2, [{ key: "b" }, { key: "c" }]]]);
  });
});

describe("a write that does not wait", () => {
  test("is sent once more if further replicas appear before the directory settles", () => {
    const node = new ScriptedReplica([], [1]).open();
    node.isSettled = false;
    expect(node.set("k").listed(1, true).receivers("change")).toEqual([]);
    expect(node.settle().settle().receivers("change")).toEqual([1]);
  });

  test("is sent by a closing replica that still reads its snapshot", () => {
    const node = new ScriptedReplica([], [1]).open({ searches: true, readsSnapshot: true });
    expect(node.set("k").listed(1, true).settle().receivers("change")).toEqual([]);
    node.ending().command({ type: "handOver", id: 1, store: "map", silentMs: 1, copyingMs: 1 });
    expect(node.receivers("change")).toEqual([1]);
  });

  test("skips a replica for a second after a refused connection", () => {
    const node = nodeWith(1, 2).sessionDown(1, "refused");
    expect([999, 1].map((ms) => node.run(ms).set("k").receivers("change"))).toEqual([[2], [1, 2]]);
  });
});

/** Acknowledges the multicasts in flight, and returns their receivers. */
function acknowledge(node: ScriptedReplica, { silent = 0, refusing = 0 } = {}): number[] {
  return node.takeSent("changeMulticast").map(({ to, id }) => {
    const refusals = Number(to === refusing);
    if (to !== silent)
      node.receive(to, { type: "changeAck", id, replicas: 1, answers: 1, refusals, silent: [] });
    return to;
  });
}

describe("a write that waits for all replicas", () => {
  test("names a silent replica, and does not count it", () => {
    const node = nodeWith(1, 2, 3).set("k", ALL);
    expect([acknowledge(node, { silent: 2 }), node.takeValues("mapKept")]).toEqual([[1, 2, 3], []]);
    expect(node.run(750).takeValues("mapKept")).toMatchObject([{ copies: 2, unconfirmed: ["2"] }]);
  });

  test.for([1, 2])("is not kept if replica %i refuses it", (refusing) => {
    const node = nodeWith(1, 2).set("k", ALL);
    acknowledge(node, { refusing });
    expect(node.run(3000).takeValues("mapKept")).toEqual([]);
  });

  test("also waits for a replica that has replaced another during the wave", () => {
    const node = new ScriptedReplica([1, 2], [1, 2, 3])
      .open()
      .set("k", ALL)
      .listed(2, false)
      .listed(3, true);
    expect([acknowledge(node), node.takeValues("mapKept")]).toEqual([[1, 2], []]);
    expect([acknowledge(node), node.takeValues("mapKept")]).toMatchObject([
      [1, 3],
      [{ copies: 2, unconfirmed: [] }],
    ]);
  });

  test("begins once, when the replicas are known, unless the program has given up", () => {
    const node = nodeWith(1).close().open({ searches: true });
    node
      .set("a", ALL)
      .set("b", { ...ALL, ticket: 8 })
      .mutate({ type: "unawait", ticket: 7 });
    expect(acknowledge(node.settle())).toEqual([]);
    expect([acknowledge(node.search().run(100)), node.takeValues("mapKept")]).toMatchObject([
      [1],
      [{ ticket: 8 }],
    ]);
  });

  test("waits while 2 MiB are in flight, and begins with the next echo", () => {
    const node = nodeWith(1);
    const value = new Uint8Array(60_000);
    for (let ticket = 1; ticket <= 40; ticket++)
      node.mutate(setOf("k", { value, awaited: { ...ALL, ticket } }));
    expect([
      acknowledge(node).length,
      acknowledge(node).length,
      node.takeValues("mapKept").length,
    ]).toEqual([35, 5, 40]);
  });

  test("stops waiting for a replica that has crashed or exited", () => {
    const waiting = () => nodeWith(1).set("k", ALL);
    expect(waiting().down(1, "failed").takeValues("mapKept")).toMatchObject([{ copies: 0 }]);
    expect(waiting().sessionDown(1, "refused").takeValues("mapKept")).toMatchObject([
      { copies: 0 },
    ]);
  });

  test.for<[string, string[], (node: ScriptedReplica) => unknown]>([
    ["the other replica has crashed too", ["1", "2"], (node) => node.down(2, "failed")],
    ["the other replica has left", ["1"], (node) => node.down(2, "left")],
    ["the other replica confirms", [], () => {}],
    ["a replica has appeared since", [], (node) => node.listed(2, true).down(2, "left")],
    ["the map was reopened", [], (node) => node.down(2, "left").close().open()],
    ["a day has passed", [], (node) => (node.down(2, "left").scene.now = DAY_MS)],
  ])("after a crash, if %s, names %j", ([, unconfirmed, act]) => {
    const node = nodeWith(1, 2).down(1, "failed").run(1);
    act(node);
    acknowledge(node.set("k", ALL));
    expect(node.takeValues("mapKept")).toMatchObject([{ unconfirmed }]);
  });
});

describe.for<[string, () => ScriptedReplica, { type: string }, number]>([
  ["open", () => nodeWith(1), { type: "confirmed" }, 0],
  ["closing", () => nodeWith(1).ending(), { ...DECLINED, isEnding: true } as { type: string }, 0],
  ["closed", () => new ScriptedReplica([1]), DECLINED, 0],
  ["full", () => new ScriptedReplica([1]).open({ maxMapBytes: 1 }), DECLINED, 1],
])("a replica that is %s", ([, make, answer, refusals]) => {
  const scene = new Scene();
  const delta = scene.node("1").store.mutate(setOf("k"), scene.turn);

  test(`answers ${answer.type}, and only to a change with a ticket`, () => {
    const node = make();
    for (const ticket of [7, 0])
      node.receive(1, { type: "change", store: "map", delta, reach: 0, ticket });
    expect(node.takeValues("confirmed", "declined")).toMatchObject([
      { ...answer, to: 1, ticket: 7 },
    ]);
  });

  test("never declines a datagram", () => {
    const node = make().receive(
      1,
      { type: "offer", store: "map", delta, hops: 0, ticket: 7 },
      "datagram",
    );
    expect(node.takeValues("confirmed", "declined")).toMatchObject(
      answer.type === "confirmed" ? [answer] : [],
    );
  });

  test(`echoes a wave with ${refusals} refusals`, () => {
    const node = make().receive(1, {
      type: "changeMulticast",
      store: "map",
      delta,
      reach: 0,
      id: 3,
    });
    expect(node.takeSent("changeAck")).toMatchObject([
      { id: 3, replicas: 1, answers: 1, refusals },
    ]);
  });
});

describe("a summary", () => {
  test("is sent in every round", () => {
    expect(nodeWith(1).run(3000).receivers("summary")).toEqual([1, 1, 1]);
  });

  test("shows that the peer has this node's writes only if it is equal, and otherwise starts a comparison", () => {
    const node = nodeWith(1).set("k");
    const [different, equal] = [nodeWith(1), nodeWith(1).set("k")].map(
      (peer) => peer.run(1000).takeSent("summary")[0]!,
    );
    const { unreplicated } = node.store.copies;
    expect([node.receive(1, different!).receivers("comparison"), unreplicated.isShared]).toEqual([
      [1],
      false,
    ]);
    expect([node.receive(1, equal!).receivers("comparison"), unreplicated.isShared]).toEqual([
      [],
      true,
    ]);
  });

  test("leads to the map that differs among many", () => {
    const [ann, bob] = [nodeWith(1), nodeWith(1)];
    for (const store of "abcde") for (const node of [ann, bob]) node.open({}, store);
    ann.mutate(setOf("k"), "c").run(1000).takeValues("comparison");
    ann.receive(1, bob.receive(1, ann.takeSent("summary")[0]!).takeSent("summary")[0]!);
    const compared = ann
      .takeSent("comparison")
      .flatMap(({ parts }) => parts.map(({ store }) => store));
    expect(compared).toContain("c");
    expect(compared.length).toBeLessThan(6);
  });

  test("of a busy map is sent in every fourth round, until the map is idle", () => {
    const node = nodeWith(1);
    const delta = node.scene
      .node("1")
      .store.mutate(setOf("k", { value: new Uint8Array(7000) }), node.scene.turn);
    const summaries = [10, 10, 10, 10, 10, 0].map((changes) => {
      for (let i = 0; i < changes; i++)
        node.receive(1, { type: "change", store: "map", delta, reach: 0, ticket: 0 });
      return node.run(1000).takeSent("summary").length;
    });
    expect(summaries).toEqual([0, 0, 0, 1, 0, 1]);
  });
});

describe("a relay", () => {
  function relayOf(...replicas: number[]) {
    const node = Object.assign(nodeWith(...replicas), { isOneZone: true });
    const delta = node.scene.node("writer").store.mutate(setOf("k"), node.scene.turn);
    return { node, head: { store: "map", delta, reach: 10 } };
  }

  test("forwards a change within its reach, without the ticket, also after closing the map", () => {
    const { node, head } = relayOf(1, 10);
    expect(
      node
        .close()
        .receive(10, { ...head, type: "change", ticket: 7 })
        .takeSent("change"),
    ).toMatchObject([{ to: 1, ticket: 0 }]);
  });

  test("gives the branch of a full session to the next replica", () => {
    const { node, head } = relayOf(1, 2, 4, 5, 6, 10);
    node.session("sessionFull", 4).receive(10, { ...head, type: "change", ticket: 0 });
    expect(node.takeSent("change")).toMatchObject([{ to: 5, reach: 5 }, { to: 2 }, { to: 1 }]);
  });

  test("echoes the answers, refusals and silent replicas of its branch", () => {
    const { node, head } = relayOf(1, 2, 3, 10);
    acknowledge(node.receive(10, { ...head, type: "changeMulticast", id: 9 }), {
      silent: 1,
      refusing: 2,
    });
    expect(node.run(750).takeSent("changeAck")).toMatchObject([
      { to: 10, id: 9, replicas: 4, answers: 3, refusals: 1, silent: ["1"] },
    ]);
  });

  test.for([
    ["misses replicas", 2, 0],
    ["does not name its silent replicas", 1, 2],
  ] as const)("that %s is bypassed after multicast %i", ([, multicasts, replicas]) => {
    const node = nodeWith(1, 2, 3).set("k", ALL);
    for (let i = 0; i < multicasts; i++) {
      for (const { to, id } of node.takeSent("changeMulticast"))
        node.receive(to, {
          type: "changeAck",
          id,
          replicas: to === 1 ? replicas : 1,
          answers: 1,
          refusals: 0,
          silent: [],
        });
    }
    expect([
      node.takeSent("changeMulticast").map(({ reach }) => reach),
      node.takeValues("mapKept"),
    ]).toEqual([[0, 0, 0], []]);
  });
});
