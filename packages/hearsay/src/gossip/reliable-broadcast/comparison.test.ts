/** Both sides of the comparison of ranges, and what a whole comparison costs. */
import { describe, expect, test } from "vitest";
import type { Sent } from "../../core/composition/test/outputs.ts";
import { POSITIONS_PER_STAMP } from "./publisher-record.ts";
import { messageOf, rowOf, ScriptedNode, START, summaryOf, upTo } from "./test/scripted-node.ts";
import type { Setup } from "./test/scripted-node.ts";
import type { Differences, PublisherRow, RangeTally, ReliableMessage } from "./wire.ts";

/** A node with one message of each of these publishers. The publisher "p7" has the stamp 7. */
function nodeWith(stamps: number[], setup?: Setup): ScriptedNode {
  const node = new ScriptedNode(setup);
  for (const stamp of stamps) node.gossip(`p${stamp}`, 1, stamp);
  return node;
}

/** A peer's tally of the stamps from `first` to `last`, with a hash that no node has. */
function range(first: number, last: number, count: number): RangeTally {
  return {
    from: first * POSITIONS_PER_STAMP,
    to: (last + 1) * POSITIONS_PER_STAMP,
    count,
    hash: 1,
  };
}

function ask(
  node: ScriptedNode,
  ranges: readonly RangeTally[],
  horizon = 0,
  cutoff = START,
): Differences {
  return node.hear({ type: "compare", ticket: 2, horizon, cutoff, ranges }).only("differences");
}

type Question = Sent<ReliableMessage, "compare">;

function reply(
  node: ScriptedNode,
  { ticket, to }: Question,
  rows: PublisherRow[] = [],
  parts: readonly RangeTally[] = [],
): ScriptedNode {
  return node.hear({ type: "differences", ticket, rows, parts }, to);
}

/** A node with links to "a", "b" and "c", which has asked "a" its first question. */
function comparing(setup?: Setup): [ScriptedNode, Question] {
  const node = new ScriptedNode({ linked: ["a", "b", "c"], ...setup });
  return [node, node.hear(summaryOf()).only("compare")];
}

const stampsOf = ({ rows }: Differences) => rows.map(({ stamp }) => stamp);
const countsOf = (tallies: readonly RangeTally[]) => tallies.map(({ count }) => count);

describe("the asking node", () => {
  test.for([
    [0, [0]],
    [8, [0, 1, 7]],
    [520, [0, 1, 7, 56, 448, 8]],
  ] as const)("with %i publishers covers the period with ranges of %j", ([count, counts]) => {
    const { ranges } = nodeWith(upTo(count + 3))
      .hear(summaryOf({ horizon: 3 }))
      .only("compare");
    const { from, to } = range(4, START, 0);
    expect(countsOf(ranges)).toEqual(counts);
    expect([...ranges.map((one) => one.to), from]).toEqual([to, ...ranges.map((one) => one.from)]);
  });

  test("opens a link first, and asks once", () => {
    const node = new ScriptedNode({ linked: [] });
    expect(node.hear(summaryOf({ isFinal: true })).effects).toMatchObject([
      { type: "link", to: "a" },
    ]);
    expect(node.linkUp("a").sent("compare")).toHaveLength(1);
    expect(node.linkUp("a").effects).toEqual([]);
    node.runUntil(1500);
    expect(node.hear(summaryOf()).sent("compare")).toEqual([]);
  });

  test.for([false, true])(
    "fetches only what it lacks, and says whether any link is busy: %s",
    (isBusy) => {
      const [node, question] = comparing();
      node.gossip("p");
      node.gossip("q");
      node.receiving = isBusy ? ["b"] : [];
      expect(reply(node, question, [rowOf("p", [1, 3]), rowOf("q")]).effects).toMatchObject([
        {
          message: {
            type: "fetch",
            isUrgent: false,
            isBusy,
            wanted: [{ origin: "p", numbers: [2, 3] }],
          },
        },
      ]);
    },
  );

  test("asks its next question after the last page of its own fetch", () => {
    const [node, question] = comparing();
    const { ticket } = reply(node, question, [rowOf("p")], [range(1, 9, 5)]).only("fetch");
    expect(node.fetched([messageOf("p")], ticket, false).sent("compare")).toEqual([]);
    expect(node.fetched([], ticket + 1).effects).toEqual([]);
    expect(node.fetched([], ticket).only("compare").ranges).toEqual([
      { ...range(1, 9, 0), hash: 0 },
    ]);
  });

  test("asks only about the parts that differ", () => {
    const node = nodeWith(upTo(15));
    const { parts } = ask(nodeWith(upTo(16)), [range(1, 16, 15)]);
    const { ranges } = reply(node, node.hear(summaryOf()).only("compare"), [], parts).only(
      "compare",
    );
    expect(ranges).toMatchObject([{ from: parts[7]!.from, count: 1 }]);
  });

  test("splits a long fetch and a long question into pages", () => {
    const [node, question] = comparing({ frameBytes: 256 });
    const rows = upTo(20).map((i) => rowOf(`p${i}`));
    const first = reply(node, question, rows, [range(1, 1, 1), range(2, 2, 1)]).only("fetch");
    const second = node.fetched([], first.ticket).only("fetch");
    expect(rows).toMatchObject([...first.wanted, ...second.wanted]);
    const next = node.fetched([], second.ticket).only("compare");
    expect(next.ranges).toMatchObject([{ from: 2 * POSITIONS_PER_STAMP }]);
    expect(reply(node, next).only("compare").ranges).toMatchObject([{ from: POSITIONS_PER_STAMP }]);
  });

  test("drops an answer from another peer, or to an earlier question", () => {
    const [node, question] = comparing();
    expect(reply(node, { ...question, to: "b" }).drops).toEqual(["lateReply"]);
    reply(node, question, [rowOf("p")]);
    expect(reply(node, question).drops).toEqual(["lateReply"]);
  });

  test("compares with linked peers in turn, and skips a peer without a link", () => {
    const [node, question] = comparing();
    for (const peer of ["unlinked", "b", "c"]) {
      expect(node.hear(summaryOf({ isFinal: true, horizon: 5 }), peer).effects).toEqual([]);
    }
    expect(reply(node, question).only("compare")).toMatchObject({ to: "b", horizon: 5 });
    const last = node.linkDown("b").only("compare");
    expect(last.to).toBe("c");
    expect(reply(node, last).effects).toEqual([]);
  });

  test("forgets a waiting peer whose link fails", () => {
    const [node, question] = comparing();
    node.hear(summaryOf(), "b");
    node.linkDown("b");
    expect(reply(node, question).effects).toEqual([]);
  });

  test.for<[string, number, (node: ScriptedNode, question: Question) => unknown]>([
    ["the question", 1000, () => {}],
    ["an answer", 2000, (node, question) => reply(node, question, [rowOf("p")])],
    ["a page of messages", 2000, (node) => node.fetched([], 0, false)],
  ])(
    "turns to another peer after a second, or three pauses, of silence since %s",
    ([, at, act]) => {
      const [node, question] = comparing();
      node.runUntil(500);
      act(node, question);
      node.runUntil(at - 1);
      expect(node.hear(summaryOf(), "b").sent("compare")).toEqual([]);
      node.runUntil(at);
      node.receiving = ["c"];
      expect(node.hear(summaryOf(), "b").sent("compare")).toHaveLength(1);
    },
  );

  test("abandons a comparison after ten seconds of silence, and begins with the next waiting peer", () => {
    const [node, question] = comparing();
    for (const peer of ["b", "c"]) node.hear(summaryOf(), peer);
    node.runUntil(1000);
    expect(node.hear(summaryOf(), "b").sent("compare")).toHaveLength(1);
    node.receiving = ["c"];
    expect(node.runUntil(10_000).schedule("compare")).toEqual(["c at 10000"]);
    expect(reply(node, question).drops).toEqual(["lateReply"]);
  });

  test("keeps waiting while a message of the peer is arriving", () => {
    const [node, question] = comparing();
    node.receiving = ["a"];
    node.runUntil(20_000);
    expect(node.hear(summaryOf(), "b").sent("compare")).toEqual([]);
    expect(reply(node, question).drops).toEqual([]);
  });

  test("ends its running and waiting comparisons at shutdown", () => {
    const [node, question] = comparing();
    node.hear(summaryOf(), "b");
    node.close();
    expect(reply(node, question).drops).toEqual(["lateReply"]);
    expect(node.linkDown("a").effects).toEqual([]);
  });
});

describe("the answering node", () => {
  test("says nothing about ranges that are equal, or in which it has nothing", () => {
    const { ranges } = nodeWith(upTo(20)).hear(summaryOf()).only("compare");
    expect(ask(nodeWith(upTo(20)), [...ranges, range(30, 40, 5)])).toMatchObject({
      ticket: 2,
      rows: [],
      parts: [],
    });
  });

  test("lists the publishers within the range and the period, oldest first", () => {
    const node = nodeWith([5, 2, 4, 1, 3]);
    expect(stampsOf(ask(node, [range(2, 4, 3)]))).toEqual([2, 3, 4]);
    expect(stampsOf(ask(node, [range(1, 5, 0)], 2, 4))).toEqual([3, 4]);
  });

  test.for([
    { own: 8, theirs: 8, rows: 8, parts: [] },
    { own: 9, theirs: 8, rows: 0, parts: [1, 1, 1, 1, 1, 1, 1, 2] },
    { own: 16, theirs: 8, rows: 16, parts: [] },
    { own: 16, theirs: 9, rows: 0, parts: [2, 2, 2, 2, 2, 2, 2, 2] },
  ])(
    "splits a range unless it is small or the peer lacks half of it: %j",
    ({ own, theirs, rows, parts }) => {
      const answer = ask(nodeWith(upTo(own)), [range(1, 99, theirs)]);
      expect([answer.rows.length, countsOf(answer.parts)]).toEqual([rows, parts]);
    },
  );

  test("splits publishers that have the same stamp", () => {
    const node = new ScriptedNode();
    for (const i of upTo(16)) node.gossip(`p${i}`, 1, 5);
    expect(ask(node, [range(5, 5, 15)]).parts).toHaveLength(8);
  });

  test("returns a range unsplit once the answer has enough parts", () => {
    const { parts } = ask(nodeWith(upTo(32), { frameBytes: 2048 }), [
      range(1, 16, 15),
      range(17, 32, 15),
    ]);
    expect(countsOf(parts)).toEqual([2, 2, 2, 2, 2, 2, 2, 2, 16]);
  });

  test("returns the publishers that do not fit into half a page as parts", () => {
    const answer = ask(nodeWith(upTo(12), { frameBytes: 256 }), [range(1, 9, 0), range(10, 12, 0)]);
    expect([stampsOf(answer), countsOf(answer.parts)]).toEqual([upTo(6), [3, 3]]);
  });
});

test.for([
  { lacks: "the latest 50", has: (i: number) => i <= 50, frameBytes: 1 << 20, maxRoundTrips: 2 },
  {
    lacks: "one old publisher",
    has: (i: number) => i !== 20,
    frameBytes: 1 << 20,
    maxRoundTrips: 3,
  },
  {
    lacks: "every third, with small pages,",
    has: (i: number) => i % 3 !== 0,
    frameBytes: 1024,
    maxRoundTrips: 3 * 33,
  },
])(
  "a node that lacks $lacks of 100 publishers fetches each message once",
  ({ has, frameBytes, maxRoundTrips }) => {
    const node = nodeWith(upTo(100).filter(has), { frameBytes });
    const peer = nodeWith(upTo(100), { frameBytes, origin: "a" });
    const questions: ReliableMessage[] = node.hear(peer.summary()).sent("compare");
    for (const question of questions) {
      expect(questions.length).toBeLessThanOrEqual(maxRoundTrips);
      const answers = peer.hear(question);
      for (const answer of [...answers.sent("differences"), ...answers.sent("fetched")]) {
        const outputs = node.hear(answer);
        expect(outputs.drops).toEqual([]);
        questions.push(...outputs.sent("compare"), ...outputs.sent("fetch"));
      }
    }
    expect(node.summary()).toEqual(peer.summary());
  },
);
