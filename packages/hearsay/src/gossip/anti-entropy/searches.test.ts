/** The timers, limits and reports of a search. The rules that need a real map are in first-copy.test.ts. */
import { describe, expect, test } from "vitest";
import { NEVER } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import { peers, ScriptedSearch } from "./test/scripted-search.ts";

const searching = (replicas: number[], members = replicas) =>
  new ScriptedSearch(replicas, members).begin().clear();
const nextTry = (node: ScriptedSearch) => node.clear().run(node.machine.deadline - node.now);
const askedIn = (lines: string[]) => lines.map((line) => Number(line.split(" ")[1]));

describe("the phases", () => {
  const traitsOf = ({ machine }: ScriptedSearch) =>
    (["has", "isUndecided", "knowsReplicas", "isTooEarly"] as const).filter((trait) =>
      machine[trait]("map"),
    );

  test("a search opens, waits for the directory, asks, loads its snapshot and ends", () => {
    const node = new ScriptedSearch([1]).set({ hasSnapshot: true }).askedBy(1);
    expect(traitsOf(node)).toEqual(["has", "isUndecided", "isTooEarly"]);
    node.set({ isSettled: false }).begin().askedBy(1, { isChosen: true });
    expect(traitsOf(node)).toEqual(["has", "isUndecided", "isTooEarly"]);
    expect(node.take()).toEqual(["tell 1 opening", "tell 1 searching", "tell 1 searching"]);
    node.set({ isSettled: true }).machine.settled(node.context);
    expect(traitsOf(node)).toEqual(["has", "isUndecided", "knowsReplicas"]);
    expect(node.answer(1, "closed").take()).toEqual(["ask 1", "end", "tell 1 opening"]);
    expect(traitsOf(node)).toEqual(["has", "knowsReplicas", "isTooEarly"]);
    node.machine.loaded("map", node.context);
    expect([node.answer(1, "complete").take(), node.machine.deadline]).toEqual([[], NEVER]);
    node.set({ isSearching: false }).machine.loaded("map", node.context);
    expect([traitsOf(node), node.take()]).toEqual([["knowsReplicas"], ["tell 1 complete"]]);
  });

  test("a running search is not started again", () => {
    const node = searching([1]);
    node.machine.opened("map");
    node.machine.settled(node.context);
    expect(node.begin({ isUnread: true }).answer(1, "closed").take()).toEqual(["end"]);
  });

  test("the next try notices that the application has ended the search", () => {
    const node = searching([1]).set({ isSearching: false });
    expect([nextTry(node).take(), node.machine.deadline]).toEqual([[], NEVER]);
  });

  test("a requester that has closed the store or left gets no further response", () => {
    const node = searching([1, 2], [1, 2, 3]).askedBy(1).askedBy(2).askedBy(3).clear();
    expect(node.closes(1).down(3, "left").copied().take()).toEqual(["tell 2 complete"]);
  });
});

describe("the requests of a root", () => {
  test("a spare is asked only when the other replicas lack the contents", () => {
    const node = new ScriptedSearch([1, 2]).set({ spares: [2] }).begin();
    expect([node.take(), nextTry(node).take()]).toEqual([["ask 1"], ["ask 1"]]);
    expect(node.machine.avoids("map", 2 as PeerId)).toBe(true);
    expect(node.answer(1, "searching").take()).toEqual(["ask 2"]);
    expect(node.machine.avoids("map", 2 as PeerId)).toBe(false);
    expect(
      new ScriptedSearch([2])
        .set({ spares: [2] })
        .begin()
        .take(),
    ).toEqual(["ask 2"]);
  });

  test("the time between tries grows from 200 ms to a second", () => {
    const node = searching([1]);
    const times = peers(7).map(() => nextTry(node).now);
    expect(times).toEqual([200, 400, 800, 1400, 2200, 3200, 4200]);
  });

  test("8 go out in the first try and 64 in later tries, of which every third uses 8 sessions", () => {
    const node = new ScriptedSearch(peers(100)).begin();
    const counts = peers(6).map(() => {
      const lines = node.take();
      nextTry(node);
      return `${lines.length}/${lines.filter((line) => line.endsWith("session")).length}`;
    });
    expect(counts).toEqual(["8/0", "64/0", "64/8", "64/0", "64/0", "64/8"]);
  });

  test("members that were asked least often go first, and near members before far members", () => {
    const node = new ScriptedSearch([], peers(100)).set({ near: [3] });
    const first = askedIn(node.begin().take());
    expect(first[0]).toBe(3);
    expect(askedIn(nextTry(node).take()).filter((peer) => first.includes(peer))).toEqual([]);
  });

  test("each response releases one more request, until a complete replica responds", () => {
    const node = searching(peers(11));
    expect(node.answer(11, "opening").take()).toEqual(["ask 3"]);
    expect(node.answer(10, "complete", 5).take()).toEqual(["expect 5", "compare 10"]);
    expect(node.answer(9, "closed").take()).toEqual([]);
  });

  test("a root does not ask a replica that has closed the store while it waited for its turn", () => {
    const node = searching(peers(11)).answer(2, "searching").closes(2);
    expect(node.answer(11, "searching").answer(10, "searching").take()).toEqual(["ask 3", "ask 1"]);
  });

  test("a response in a session starts another comparison, in that session", () => {
    const node = searching([1, 2]).answer(1, "complete").answer(2, "complete", 0, "", true);
    expect(node.take(/^compare/)).toEqual(["compare 1", "compare 2 in session"]);
  });

  test("a relayed peer, and a peer that asks in a session, get their messages in a session", () => {
    const node = new ScriptedSearch([1, 2])
      .set({ relayed: [1] })
      .begin()
      .askedBy(2, {}, true);
    expect(node.take()).toEqual(["ask 2", "ask 1 in session", "tell 2 searching in session"]);
  });

  test("a replica that was complete is awaited, although it has earlier denied having contents", () => {
    const node = nextTry(searching([1, 2]).answer(1, "searching")).answer(1, "complete");
    expect(node.clear().answer(2, "closed").take()).toEqual([]);
  });

  test("the members that a search waits for are reported in the 60th try", () => {
    const node = searching([1], [1, 2]).answer(1, "closed");
    const reports = peers(70).flatMap((i) => (nextTry(node).take(/^waits/)[0] ? [i + 1] : []));
    expect(reports).toEqual([60]);
  });
});

describe("a transfer", () => {
  test("that has stalled makes each try use sessions, unless the node is overloaded", () => {
    const node = searching([1]).set({ isReceiving: true, isStalled: true });
    node.machine.onBusy(400 as Instant);
    expect(nextTry(node).take()).toEqual([]);
    expect([nextTry(node).now, node.take()]).toEqual([400, ["ask 1 in session"]]);
    expect(node.answer(1, "closed").take()).toEqual([]);
  });

  test("postpones the conclusion until the next try", () => {
    const node = nextTry(searching([1]).set({ isReceiving: true })).set({ isReceiving: false });
    expect(node.answer(1, "closed").take()).toEqual([]);
    expect(nextTry(node).take()).toEqual(["end"]);
  });

  test("resets the time between tries", () => {
    const node = nextTry(searching([1]).run(5000).set({ isReceiving: true }));
    expect(nextTry(node).machine.deadline - node.now).toBe(200);
  });
});

describe("a node with ancestors", () => {
  /** Returns the node after its first try, and its parent. */
  function child(): [ScriptedSearch, number] {
    const node = new ScriptedSearch(peers(200)).set({ near: peers(200) }).begin();
    const asked = askedIn(node.take());
    expect(asked).toHaveLength(1);
    return [node, asked[0]!];
  }

  test("asks a searching parent again only in every third try", () => {
    const [node, parent] = child();
    const tries = peers(5).map(() => nextTry(node.answer(parent, "searching")).take());
    expect(tries).toEqual([[], [`ask ${parent}`], [], [], [`ask ${parent}`]]);
  });

  test("asks a complete parent in each try, and every third time in a session", () => {
    const [node, parent] = child();
    const tries = peers(2).map(() => nextTry(node.answer(parent, "complete")).take());
    expect(tries).toEqual([[`ask ${parent}`], [`ask ${parent} in session`]]);
  });

  test("turns to the next ancestor when its parent is a spare that still searches after three tries", () => {
    const all = peers(200);
    const node = new ScriptedSearch(all).set({ near: all, spares: all }).begin();
    const [parent = 0] = askedIn(node.take());
    const tries = peers(3).map(() => askedIn(nextTry(node.answer(parent, "searching")).take()));
    expect(tries.map((asked) => asked.map((peer) => peer === parent))).toEqual([
      [],
      [true],
      [false],
    ]);
  });

  test("turns to the next ancestor when its parent is still opening after three tries", () => {
    const [node, parent] = child();
    const tries = peers(3).map(() => askedIn(nextTry(node.answer(parent, "opening")).take()));
    expect(tries.map((asked) => asked.map((peer) => peer === parent))).toEqual([
      [],
      [true],
      [false],
    ]);
  });
});

describe("a node without a directory", () => {
  const among = (count: number) => new ScriptedSearch([]).set({ unlisted: peers(count) }).begin();

  test("compares with more members in each try, and ends only after it has tried them all", () => {
    const node = among(400);
    const counts = [node.take().length, ...peers(8).map(() => nextTry(node).take().length)];
    expect(counts).toEqual([1, 8, 27, 64, 64, 64, 64, 64, 44 + 1]);
    expect(node.isSearching).toBe(false);
  });

  test("waits six tries for silent members", () => {
    const node = among(2);
    expect([node.run(3199).isSearching, node.run(1).isSearching]).toEqual([true, false]);
  });

  test("ends as soon as all members are known to search too", () => {
    const node = among(2);
    expect(nextTry(node.set({ others: 1 })).isSearching).toBe(true);
    expect(nextTry(node.set({ others: 2 })).isSearching).toBe(false);
  });
});

describe("the replica that goes first", () => {
  test.for([
    [5, "end"],
    [6, "choose 2"],
  ] as const)("among 5 own rows and %i rows of a peer: %s", ([rows, action]) => {
    const node = searching([1, 2]).set({ rows: 5 }).answer(1, "searching", 3);
    expect(node.answer(2, "searching", rows).take()).toEqual([action]);
  });

  test("is told the root's gap in each try, and every third time in a session", () => {
    const node = new ScriptedSearch([1]).begin({ hasUnreached: true }).answer(1, "searching", 1);
    const tries = peers(2).flatMap(() => nextTry(node).take());
    expect(tries).toEqual(["choose 1 unreached", "choose 1 unreached in session"]);
  });

  test("is chosen only once in a try", () => {
    const node = searching([1]).answer(1, "searching", 1);
    node.machine.review("map", node.context);
    expect(node.take()).toEqual(["choose 1"]);
  });

  test("may be full, and is then copied", () => {
    const node = searching([1]).answer(1, "complete", 9, "full");
    expect(node.take()).toEqual(["choose 1 lost"]);
    expect(node.answer(1, "complete", 9, "full").set({ rows: 9 }).copied().take()).toEqual([
      "expect 9",
      "compare 1",
      "end lost",
    ]);
  });

  test("is a store that has inherited a copy, whatever rows the others have", () => {
    const node = searching([1]).set({ hasInherited: true });
    expect(node.answer(1, "searching", 1_000_000).take()).toEqual(["end"]);
  });

  test("is no member that has left since its response", () => {
    const node = searching([1], [1, 2]).answer(2, "searching", 9).down(2, "left");
    expect(node.answer(1, "closed").take()).toEqual(["end"]);
  });

  test("reports its own gap rather than the root's", () => {
    const node = new ScriptedSearch([1]).begin({ isUnread: true });
    expect(node.askedBy(1, { isChosen: true, gap: "lost" }).take(/^end/)).toEqual(["end unread"]);
  });
});

describe("the report", () => {
  type Step = (node: ScriptedSearch) => unknown;
  const unreadAt2: Step = (node) => node.answer(2, "searching", 0, "unread");
  const silentFails: Step = (node) => node.down(3, "failed");
  const lostAt2: Step = (node) => node.answer(2, "closed", 0, "lost");
  const sourceCloses: Step = (node) => node.answer(2, "complete", 7).closes(2);

  test.for<[string, Parameters<ScriptedSearch["begin"]>[0], Step[], string]>([
    [
      "an unread snapshot outranks unreached seeds",
      { isUnread: true, hasUnreached: true },
      [],
      "end unread",
    ],
    [
      "unreached seeds outrank a later unread snapshot",
      { hasUnreached: true },
      [unreadAt2],
      "end unreached",
    ],
    [
      "an unread snapshot outranks a later death of a silent member",
      {},
      [unreadAt2, silentFails],
      "end unread",
    ],
    [
      "the death of a silent member outranks a later unread snapshot",
      {},
      [silentFails, unreadAt2],
      "end lost",
    ],
    ["a reported loss outranks an unread snapshot", { isUnread: true }, [lostAt2], "end lost"],
    ["missing rows outrank an unread snapshot", { isUnread: true }, [sourceCloses], "end lost 7"],
    [
      "a replica that exits silently outranks unreached seeds",
      { hasUnreached: true },
      [(node) => node.exits(2)],
      "end lost",
    ],
    [
      "an empty replica that exits is no loss",
      {},
      [(node) => node.answer(2, "searching").exits(2)],
      "end",
    ],
    [
      "a replica with rows that exits is a loss",
      {},
      [(node) => node.answer(2, "searching", 1).exits(2)],
      "end lost",
    ],
    ["a replica that closes the store is no loss", {}, [(node) => node.closes(2)], "end"],
    ["an unlisted member that exits is no loss", {}, [(node) => node.exits(3)], "end"],
    [
      "an exit is a loss while the directory is incomplete",
      {},
      [(node) => node.set({ isDirectoryComplete: false }).exits(3)],
      "end lost",
    ],
    [
      "an inherited copy makes up for a loss",
      {},
      [lostAt2, (node) => node.set({ hasInherited: true })],
      "end",
    ],
    [
      "an inherited copy does not make up for an unread snapshot",
      { isUnread: true },
      [(node) => node.set({ hasInherited: true })],
      "end unread",
    ],
  ])("%s", ([, options, steps, report]) => {
    // The node has asked all three members, and waits for member 1 until the end.
    const node = new ScriptedSearch([], [1, 2, 3]).begin(options).set({ replicas: [2] });
    for (const step of steps) step(node);
    const reports: string[] = [];
    while (node.isSearching) {
      for (const peer of node.run(200).members) node.answer(peer, "closed");
      reports.push(...node.take(/^end/));
    }
    expect(reports).toEqual([report]);
  });

  test.for([
    ["failed", "end lost"],
    ["left", "end"],
  ] as const)("a member that has %s before the search began: %s", ([reason, report]) => {
    expect(new ScriptedSearch([], [1]).down(1, reason).begin().take()).toEqual([report]);
  });

  test("the death of a member that was not asked is no loss", () => {
    const node = searching([1], [1, 2]).down(2, "failed");
    expect(node.answer(1, "closed").take()).toEqual(["end"]);
  });

  test("the death of an empty member is no loss, although its latest request is unanswered", () => {
    const node = nextTry(searching([], [1]).answer(1, "opening"));
    expect(node.down(1, "failed").run(0).take(/^end/)).toEqual(["end"]);
  });

  test.for([
    ["failed", 400],
    ["left", 0],
  ] as const)("an overloaded node whose member has %s concludes at %i ms", ([reason, at]) => {
    const node = searching([1], [1, 2]);
    node.machine.onBusy(400 as Instant);
    node.down(2, reason).answer(1, "closed");
    while (node.isSearching) nextTry(node);
    expect(node.now).toBe(at);
  });

  test("an orphaned store reports the loss once", () => {
    const node = new ScriptedSearch([]);
    const dead = { name: "1", address: "", ageMs: 0, isCovered: false };
    node.doubts.missing.add("map", dead, node.now, true);
    expect(node.begin({ isUnread: true }).take()).toEqual(["end lost"]);
    expect(node.doubts.missing.isOrphaned("map", node.now)).toBe(false);
  });

  test("a complete copy dispels a suspected loss", () => {
    const node = searching([1, 2]).down(2, "failed").answer(1, "complete");
    expect(node.copied().take(/^end/)).toEqual([]);
  });

  test("a node shares the gap of its source if it has waited for the snapshot of any member", () => {
    const node = searching([1, 2]).answer(2, "opening", 1).answer(2, "closed");
    expect(node.answer(1, "complete", 0, "unreached").copied().take(/^end/)).toEqual([
      "end unreached",
    ]);
  });

  test("a node that suspects a loss shares the gap of its source", () => {
    const node = searching([1, 2]).down(2, "failed").answer(1, "complete", 0, "lost");
    expect(node.copied().take(/^end/)).toEqual(["end lost"]);
  });

  test("the death of a member that has closed the store without a response is no loss", () => {
    const node = searching([1, 2]).closes(2).down(2, "failed");
    expect(nextTry(node).answer(1, "closed").take(/^end/)).toEqual(["end"]);
  });

  test("the lost rows are counted against the largest complete replica", () => {
    const node = searching([1, 2]).set({ rows: 2 }).answer(1, "complete", 9);
    node.answer(2, "complete", 4).down(1, "left").down(2, "left");
    expect(node.run(0).take(/^end/)).toEqual(["end lost 7"]);
  });

  test("a searching node passes on only the gap of an unread snapshot", () => {
    const toldWith = (options: object) => new ScriptedSearch([1]).begin(options).askedBy(1);
    expect(toldWith({ isUnread: true }).take(/^tell/)).toEqual(["tell 1 searching unread"]);
    expect(toldWith({ hasUnreached: true }).take(/^tell/)).toEqual(["tell 1 searching"]);
  });
});

describe("a spare that a closing replica hands over", () => {
  test("asks nobody, and is ready once it has pulled the contents", () => {
    const node = new ScriptedSearch([1]).set({ isSpare: true, isOffered: true }).begin().run(3000);
    expect(node.take()).toEqual([]);
    node.set({ hasInherited: true }).machine.review("map", node.context);
    expect([node.take(), node.machine.has("map")]).toEqual([["end"], false]);
  });

  test("searches for itself if the hand-over breaks off", () => {
    const node = new ScriptedSearch([1]).set({ isSpare: true, isOffered: true }).begin().run(3000);
    expect(node.set({ isOffered: false }).run(1000).take(/^ask/)).toContain("ask 1");
  });
});

test("an empty spare reports a loss if its source fails, but not if the source closes the store", () => {
  const copying = (): ScriptedSearch =>
    new ScriptedSearch([1], [1, 2]).set({ isSpare: true }).begin().answer(1, "complete", 2);
  const closed = copying().closes(1).run(200).answer(1, "closed").answer(2, "closed");
  const failed = copying().down(1, "failed").run(200).answer(2, "closed");
  expect([closed.take(/^end/), failed.take(/^end/)]).toEqual([["end"], ["end lost 2"]]);
});

describe("with hundreds of searches", () => {
  /** Returns how often the requests are repeated in 5 s, while the replica answers at this pace. */
  function repeats(answerEveryMs: number): number {
    const node = new ScriptedSearch([1]);
    const stores = Array.from({ length: 300 }, (_, i) => `map ${i}`);
    for (const store of stores) node.machine.opened(store);
    for (const store of stores) node.machine.begin(store, node.context, {});
    const answer = { type: "syncResponse", state: "complete", rows: 1, gap: "" } as const;
    node.clear();
    for (const store of stores.slice(0, 5000 / answerEveryMs)) {
      node.machine.onSyncResponse({ ...answer, store }, 1 as PeerId, true, node.context);
      node.run(answerEveryMs);
    }
    return node.take(/^ask/).length;
  }

  test("no request is repeated to a replica that works through its backlog", () => {
    expect(repeats(500)).toBe(0);
  });

  test("requests are repeated to a replica that has fallen silent", () => {
    expect(repeats(5000)).toBeGreaterThanOrEqual(300);
  });
});

describe("a slow line", () => {
  test("a comparison gets three round trips before the next attempt", () => {
    const node = searching([1]).run(500).answer(1, "complete").clear();
    expect(node.run(1499).take()).toEqual([]);
    expect(node.run(1).take(/^ask/)).toHaveLength(1);
  });

  test("while data queues, a search compares in a session, and repeats nothing for a minute", () => {
    const node = searching([1]).set({ isQueueing: true });
    expect(node.answer(1, "complete").take(/^compare/)).toEqual(["compare 1 in session"]);
    expect(node.run(59_000).take()).toEqual([]);
    expect(node.run(1000).take(/^ask/)).toEqual(["ask 1"]);
  });
});
