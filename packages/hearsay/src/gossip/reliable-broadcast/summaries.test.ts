/** When a node sends summaries, and what it concludes from a peer's summary. */
import { describe, expect, test } from "vitest";
import { markOf } from "./eviction-marks.ts";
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
import type { SummaryMessage } from "./wire.ts";

describe("a node sends a summary", () => {
  test("to one peer in each round, beginning at a random time", () => {
    const node = new ScriptedNode({ view: ["a", "b"], intervalMs: 3000, choose: () => 99 });
    expect(node.runUntil(7000).schedule("summary")).toEqual(["a at 100", "a at 3100", "a at 6100"]);
  });

  test.for<[string, (node: ScriptedNode, equal: SummaryMessage) => unknown]>([
    ["a message", (node) => node.publish()],
    ["a new neighbour", (node) => node.neighbourUp("b")],
    ["a difference", (node, equal) => node.hear({ ...equal, isFinal: true })],
    ["a loss", (node, equal) => node.hear({ ...equal, lostUntil: START + 1 })],
  ])("on a link every 20 s while nothing changes, and in each round after %s", ([, change]) => {
    const node = new ScriptedNode();
    const equal = node.summary();
    node.runUntil(60_000);
    node.hear(equal);
    expect(node.runUntil(120_000).schedule("summary")).toHaveLength(3);
    change(node, equal);
    expect(node.runUntil(128_000).schedule("summary")).toHaveLength(4);
  });

  test("in a datagram in every round, because datagrams can be lost", () => {
    const node = new ScriptedNode({ hasDatagrams: true });
    expect(node.runUntil(60_000).schedule("summary")).toHaveLength(30);
  });

  test.for([
    [false, "sendLinked"],
    [true, "send"],
  ] as const)("without the last two seconds (in a datagram: %s)", ([hasDatagrams, type]) => {
    const node = new ScriptedNode({ hasDatagrams });
    node.gossip("p", 1, START);
    node.gossip("q", 1, START + 1);
    const message = { ...summaryOf({ time: START + 200 }), recent: { count: 1 } };
    expect(node.runUntil(2000).effects).toMatchObject([{ type, message }]);
  });

  test("with the latest messages to a new neighbour of its own overlay", () => {
    const node = new ScriptedNode();
    node.gossip("p");
    expect(node.neighbourUp("b").only("summary")).toMatchObject({
      to: "b",
      cutoff: START,
      recent: { count: 1 },
    });
    expect(node.neighbourUp("b", "another").effects).toEqual([]);
    const signal = { type: "neighbourDown", peer: node.peer("b"), overlay: "hyparview" } as const;
    expect(node.input({ type: "signal", signal }).effects).toEqual([]);
  });

  test("to a random seed after four quiet rounds, and holds no reference to the seed", () => {
    const node = new ScriptedNode({
      hasDatagrams: true,
      view: [],
      remembered: ["seed1", "seed2", "far"],
    });
    expect(node.runUntil(10_000).only("summary")).toMatchObject({
      to: "seed2",
      at: 10_000,
      cutoff: START + 800,
    });
    node.peers.sweep();
    expect(node.peers.size).toBe(0);
  });

  test.for([
    [1990, 10_000],
    [2000, 18_000],
  ] as const)(
    "to a seed only while no established peer is heard: a peer of %i ms, at %i",
    ([ageMs, at]) => {
      const node = new ScriptedNode({ hasDatagrams: true, view: [], remembered: ["seed"] });
      node.runUntil(8000);
      node.hear(summaryOf({ startStamp: START - ageMs / 10, recent: NO_TALLY }));
      expect(node.runUntil(at).schedule("summary")).toEqual([`seed at ${at}`]);
    },
  );

  test("to no seed if it knows none, or if its overlay has links", () => {
    expect(new ScriptedNode({ view: [], hasDatagrams: true }).runUntil(12_000).effects).toEqual([]);
    expect(new ScriptedNode({ view: [], remembered: ["seed"] }).runUntil(12_000).effects).toEqual(
      [],
    );
  });
});

test("a node accepts 16 summaries in datagrams in each round, and any number on links", () => {
  const node = new ScriptedNode({ hasDatagrams: true });
  for (const time of [0, 2000]) {
    node.runUntil(time);
    expect(upTo(17).flatMap(() => node.hear(summaryOf(), "a", "datagram").drops)).toEqual([
      "tooManyDigests",
    ]);
    expect(node.hear(summaryOf()).drops).toEqual([]);
  }
});

describe("a peer's summary", () => {
  test("causes nothing if it is equal, in whichever order the messages have arrived", () => {
    expect(agedNode([1, 2, 3]).hear(agedNode([3, 1, 2]).summary()).effects).toEqual([]);
  });

  test("that differs gets a final answer for the same period, and begins a comparison", () => {
    const period = { horizon: 5, cutoff: START - 5 };
    const outputs = new ScriptedNode().hear(summaryOf(period));
    expect(outputs.only("summary")).toMatchObject({ ...period, isFinal: true });
    expect(outputs.only("summary").old).toBeUndefined();
    expect(outputs.only("compare")).toMatchObject(period);
  });

  test("that is final gets no answer", () => {
    expect(new ScriptedNode().hear(summaryOf({ isFinal: true })).effects).toMatchObject([
      { message: { type: "compare" } },
    ]);
  });

  test("begins no comparison if the peer has nothing, or if the node is closing", () => {
    const node = new ScriptedNode();
    node.publish();
    const answer = [{ message: { type: "summary" } }];
    expect(node.hear(summaryOf({ recent: NO_TALLY })).effects).toMatchObject(answer);
    node.close();
    expect(node.hear(summaryOf()).effects).toMatchObject(answer);
  });

  test.for([
    [HORIZON + 5, HORIZON + 5],
    [HORIZON - 1, HORIZON],
  ] as const)(
    "with an earlier horizon is only answered with the node's horizon (cutoff %i)",
    ([theirs, cutoff]) => {
      expect(
        agedNode().hear(summaryOf({ horizon: HORIZON - 1, cutoff: theirs })).effects,
      ).toMatchObject([{ message: { type: "summary", horizon: HORIZON, cutoff, isFinal: false } }]);
    },
  );

  test("with a later horizon is equal if the node still remembers what the peer has forgotten", () => {
    expect(agedNode([1], { maxOrigins: 2 }).hear(agedNode().summary()).effects).toEqual([]);
  });

  test("passes on the peer's earlier start if both nodes have the same publishers, and at least one", () => {
    const node = new ScriptedNode();
    const startAfter = (startStamp: number) => {
      node.hear({ ...node.summary(), startStamp });
      return node.summary().startStamp;
    };
    expect(startAfter(5)).toBe(START);
    node.gossip("p");
    expect([50, 70].map(startAfter)).toEqual([50, 50]);
  });
});

describe("if only the forgotten messages differ", () => {
  test("the node with fewer lets the peer check its tally, and then reports and takes the peer's", () => {
    const [node, peer] = [agedNode([]), agedNode([1, 2])];
    const question = node.hear(peer.summary());
    const answer = peer.hear(question.only("summary"));
    expect([question.missed, answer.missed]).toEqual([[], []]);
    expect([question, answer].map((one) => one.only("summary").isFinal)).toEqual([false, true]);
    expect(node.hear(answer.only("summary")).missed).toEqual(["some of anyone"]);
    expect(node.summary()).toEqual(peer.summary());
  });

  test("the node with fewer gives up all messages up to the peer's horizon", () => {
    const [node, peer] = [agedNode([1], { maxOrigins: 2 }), agedNode([1, 2])];
    node.hear({ ...peer.summary(), isFinal: true });
    expect(node.summary()).toEqual(peer.summary());
    expect(node.kept("old", "recent")).toBe("recent1");
    expect(node.gossip("recent", 2, HORIZON).delivered).toEqual([]);
  });

  test.for([
    [HORIZON, ["some of anyone"], HORIZON],
    [HORIZON + 1, [], 0],
  ] as const)(
    "an unknown smaller tally is a loss for all nodes, unless it is a newcomer's (start %i)",
    ([startStamp, missed, lostUntil]) => {
      const outputs = agedNode([1, 2]).hear({ ...agedNode([3]).summary(), startStamp });
      expect(outputs.missed).toEqual(missed);
      expect(outputs.only("summary")).toMatchObject({ lostUntil, isFinal: true });
    },
  );

  test.for([
    [START, 0],
    [START - 1, START - 1],
  ] as const)(
    "a tally that the node has had is no loss, unless the node had it as a newcomer (horizon %i)",
    ([horizon, lostUntil]) => {
      const node = new ScriptedNode();
      const tell = (count: number) =>
        node.hear(
          summaryOf({
            horizon,
            recent: NO_TALLY,
            old: { count, hash: count },
            startStamp: 1,
            isFinal: true,
          }),
        );
      for (const count of [1, 2, 3]) tell(count);
      expect(tell(1).only("summary").lostUntil).toBe(lostUntil);
    },
  );

  test("a newcomer's unknown smaller tally is a loss if the newcomer has the later horizon", () => {
    const summary = { ...agedNode([3]).summary(), startStamp: HORIZON + 1 };
    const node = agedNode([1, 2], { maxOrigins: 2 });
    expect(node.hear(summary).missed).toEqual(["some of anyone"]);
  });

  test("a node first reports the exact losses that it knows of, after which the tallies agree", () => {
    const [node, peer] = [agedNode([1], { maxOrigins: 2 }), agedNode([1, 2, 3])];
    node.offer([rowOf("old", [1, 3], HORIZON, markOf(1, 3, HORIZON))]);
    expect(node.hear(peer.summary()).effects).toEqual([]);
    expect(node.hear({ ...peer.summary(), isFinal: true }).effects).toEqual([]);
    expect(node.runUntil(70_000).missed).toEqual(["2 of old"]);
    expect(node.hear(peer.summary()).effects).toEqual([]);
  });

  test("nothing follows while the peer's tally is unknown", () => {
    expect(agedNode().hear({ ...agedNode().summary(), old: undefined }).effects).toEqual([]);
  });
});

test.for([
  [["a", "b"], ["c"]],
  [["a", "b", "c"], ["a"]],
] as const)("if %j are gone, the rounds go to %j", ([gone, expected]) => {
  const node = new ScriptedNode({ view: ["a", "b", "c"], hasDatagrams: true });
  for (const name of gone)
    node.known.onDialFailed({ name, address: node.addressOf(name) }, "refused", { notify() {} });
  const receivers = node
    .runUntil(node.now + 60_000)
    .sent("summary")
    .map(({ to }) => to);
  expect(new Set(receivers)).toEqual(new Set(expected));
});

describe("the tally outlives the nodes that have forgotten the messages:", () => {
  const tallyOf = ({ horizon, old }: SummaryMessage) => ({ horizon, old });
  const TALLY = tallyOf(agedNode().summary());

  /** A node that has started after the horizon, and has had one summary of an aged node. */
  function successor(): ScriptedNode {
    const node = new ScriptedNode({ isJoining: true });
    node.seedAnswers(START + 6000);
    node.hear(agedNode().summary());
    return node;
  }

  test.for([false, true])(
    "a closing node sends it before an offer (datagrams: %s)",
    (hasDatagrams) => {
      const node = agedNode([1], { hasDatagrams });
      node.publish();
      expect(node.close().effects).toMatchObject([
        { type: "sendLinked", message: { type: "summary", ...TALLY } },
        { type: "sendLinked", message: { type: "offer" } },
      ]);
    },
  );

  test("a node that owes nothing sends it to all its peers, and does not wait", () => {
    const outputs = agedNode([1], { remembered: ["far"], linked: [], hasDatagrams: true }).close();
    expect(outputs.sent("summary").map(tallyOf)).toEqual([TALLY, TALLY]);
    expect(outputs.eventTypes).toEqual(["handedOver"]);
    expect(new ScriptedNode().close().sent("summary")).toEqual([]);
  });

  test("a newcomer takes it only when it agrees with a peer that has forgotten less", () => {
    const [node, cutOff] = [successor(), new ScriptedNode()];
    cutOff.runUntil(60_000);
    node.runUntil(10_000);
    expect(node.summary().horizon).toBe(0);
    const first = node.hear(cutOff.summary(), "b");
    const second = node.hear(cutOff.hear(first.only("summary")).only("summary"), "b");
    expect([first.missed, second.missed]).toEqual([[], []]);
    expect(cutOff.hear(second.only("summary")).missed).toEqual(["some of anyone"]);
  });

  test("a newcomer does not take it while the sender can still correct it", () => {
    const [node, peer] = [successor(), new ScriptedNode()];
    peer.runUntil(60_000);
    node.runUntil(10_000);
    node.hear(agedNode().summary());
    node.hear(peer.summary(), "b");
    expect(node.summary().horizon).toBe(0);
  });

  test("a newcomer that closes passes it on", () => {
    expect(tallyOf(successor().close().only("summary"))).toEqual(TALLY);
  });

  test("a newcomer's answer to it neither replaces it nor becomes a tally", () => {
    const [closing, other] = [successor(), successor()];
    // Each newcomer has fetched a part of the forgotten messages from a peer that still had them.
    const whole = agedNode([1, 2, 3]).summary();
    for (const node of [closing, other]) {
      node.gossip("recent", 1, HORIZON + 10);
      node.gossip("old", 1, HORIZON);
    }
    other.gossip("old", 2, HORIZON);
    closing.hear(whole);
    const answer = other.hear(closing.close().sent("summary")[0]!).only("summary");
    expect(answer).toMatchObject({ horizon: HORIZON, old: NO_TALLY, isFinal: false });
    expect(closing.hear(answer).effects).toEqual([]);

    const heir = successor();
    for (const summary of [whole, answer]) heir.hear(summary);
    expect(tallyOf(heir.close().only("summary"))).toEqual(tallyOf(whole));
    const outputs = agedNode([1, 2, 3], { maxOrigins: 2 }).hear(answer);
    expect(outputs.missed).toEqual([]);
    expect(outputs.only("summary")).toMatchObject({ old: whole.old, isFinal: true });
  });

  test("a newcomer that closes does not combine it with its own records", () => {
    const node = successor();
    node.gossip("resumed", 1, START + 6000);
    const { recent, cutoff } = agedNode().summary();
    expect(node.close().sent("summary")[0]).toMatchObject({ ...TALLY, recent, cutoff });
    expect(node.summary().horizon).toBe(0);
  });
});
