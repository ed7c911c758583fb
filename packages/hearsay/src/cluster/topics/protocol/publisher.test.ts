/** The rules of `PubSub` at a publisher. The test plays the subscribers and their sessions. */
import { describe, expect, test } from "vitest";
import { NEVER } from "../../../core/kernel/index.ts";
import { MANY, packed, publisher } from "./test/scripted-pub-sub.ts";
import type { ScriptedPubSub } from "./test/scripted-pub-sub.ts";

const RELAYS = [13, 7, 4, 2, 1];
/** A batch that takes `bytes` in the log, with its overhead of 256 bytes. */
const logged = (bytes: number) => ({ payloads: packed(1, bytes - 256 - 3) });
/** A publisher whose subscriber 1 has the first batch, and whose session to it is full. */
const blocked = (...[subscribers, config]: Parameters<typeof publisher>) =>
  publisher(subscribers, config).publish().session("sessionFull", 1).clear();
const handOver = (node: ScriptedPubSub, topic?: string) =>
  node.clear().command({ type: "handOver", topic, ticket: 3 });
/** What a new receiver gets that asks for the whole stream. */
const history = (node: ScriptedPubSub) => node.clear().graft(12, 1).take(/^12/);

describe("a publisher", () => {
  test("sends each batch to a few subscribers directly, and sets no timer", () => {
    const node = publisher([1, 2]).publish(1, { count: 3 });
    node.publish(1, { askAfterMs: 40, trace: "x" });
    expect(node.take()).toEqual(["1: batch 1-3", "2: batch 1-3", "1: batch 4", "2: batch 4"]);
    expect(node.history.sent()[2]).toMatchObject({
      number: 104,
      hops: 1,
      askAfterMs: 40,
      trace: "x",
    });
    expect(node.history.sent()[0]).toMatchObject({
      askAfterMs: 0,
      stream: { origin: "self", epoch: 1 },
    });
    expect(node.machine.deadline).toBe(NEVER);
  });

  test("begins a new stream with a new epoch", () => {
    const node = publisher([1]).publish();
    const { id } = node;
    expect(node.publish(1, { epoch: 2 }).take()).toEqual(["1: batch 1", "1: batch 1"]);
    expect(node.id).not.toBe(id);
  });

  test("ignores its own stream when a peer announces it", () => {
    const node = publisher([1]).subscribe().publish();
    const stream = { id: node.id, topic: "t", origin: "self", epoch: 1 };
    expect(
      node
        .clear()
        .batch(1, 2, { stream })
        .run(1000)
        .take(/received|graft/),
    ).toEqual([]);
  });

  test("lists its receivers by topic, without forgotten peers", () => {
    const { machine, forgotten } = publisher([1, 2]).publish();
    forgotten.add(2);
    const lists = ["t", undefined, "other"].map((topic) => Array.from(machine.receivers(topic)));
    expect(lists).toEqual([["n1"], ["n1"], []]);
  });

  test("sends nothing to a forgotten peer", () => {
    const node = publisher([1, 2]);
    node.forgotten.add(1);
    expect(node.publish().take()).toEqual(["2: batch 1"]);
  });

  test("announces its head to a new or restarted subscriber, and drops one that has left", () => {
    const node = publisher([1, 2, 4]).publish(2).clear();
    node.change(3, true).change(2, true).change(1, false);
    expect(node.take()).toEqual([]);
    expect(node.run(0).take()).toEqual(["2: have 2", "3: have 2"]);
    expect(node.publish().take()).toEqual(["2: batch 3", "3: batch 3", "4: batch 3"]);
    expect(node.change(5, true, { kind: "map" }).machine.deadline).toBe(NEVER);
  });

  test("sends its history unasked to the subscribers that its first survey finds", () => {
    const node = publisher([]).publish();
    node.directory.isComplete = false;
    expect(node.change(1, true).run(0).take()).toEqual(["1: batch 1", "1: have 1"]);
    node.directory.isComplete = true;
    expect(node.change(2, true).settle(true).take(/:/)).toEqual(["2: batch 1", "2: have 1"]);
  });

  test("makes a subscriber the gateway of its new zone", () => {
    const node = publisher([1, 2]).publish().clear();
    node.zones.set(2, "far");
    node.fromDirectory({ type: "zonesChanged" });
    expect(node.run(0).take()).toEqual([`2: have 1 reach ${2 ** 48}`]);
  });
});

describe("a graft", () => {
  test("gets the stream from the batch that holds its position, until it is pruned", () => {
    const node = publisher([1]).publish(3, { count: 2 }).clear();
    expect(node.graft(5, 4).take()).toEqual(["5: batch 3-4 grafted", "5: batch 5-6 grafted"]);
    expect(node.publish().take()).toEqual(["1: batch 7", "5: batch 7 grafted"]);
    node.graft(6, 7).clear();
    for (const peer of [1, 5]) node.receive(peer, { type: "pruneStream", id: node.id });
    expect(node.publish().take()).toEqual(["1: batch 8", "6: batch 8 grafted"]);
  });

  test.for<[string, (node: ScriptedPubSub) => ScriptedPubSub]>([
    ["its subscription ends", (node) => node.change(7, false).run(0)],
    ["another relay replaces it", (node) => node.change(6.5, true).run(0)],
  ])("that waits for a full session is refused when %s", ([, end]) => {
    const node = publisher(MANY).publish().session("sessionFull", 7).graft(7, 1);
    expect(end(node).take(/gone/)).toEqual(["7: gone 0"]);
  });

  test("is not refused after it was answered, or after its session has ended", () => {
    const node = publisher([1, 2]).publish().graft(1, 1).sessionDown(2, "refused").graft(2, 1);
    expect(node.change(1, false).change(2, false).run(0).take(/gone/)).toEqual([]);
  });

  test("rewinds an edge of the tree, and understates ages by a tenth", () => {
    const node = publisher([1]).publish().run(1000).clear();
    expect(node.graft(1, 0).take()).toEqual(["1: batch 1"]);
    expect(node.history.sent().at(-1)).toMatchObject({ ageMs: 900 });
  });

  test("is refused beyond the head, for an unknown stream, and from a non-member", () => {
    const node = publisher([1]).publish().clear().graft(2, 2).graft(3, 1, 99).graft(30, 1);
    expect(node.take()).toEqual(["2: gone 0", "3: gone 0", "30: gone 0"]);
  });

  test("survives a change of subscribers only while its peer subscribes", () => {
    const node = publisher(MANY).publish().graft(9, 1).graft(10, 1).change(9, false);
    node.change(14, true).run(0).clear();
    expect(node.publish().take(/grafted/)).toEqual(["10: batch 2 grafted"]);
  });

  test("is replaced by an edge of the tree, which continues at its position", () => {
    const node = publisher([2]).publish().graft(1, 1).session("sessionFull", 1).publish();
    node.change(1, true).run(0).clear().session("sessionFree", 1);
    expect(node.publish().take(/^1/)).toEqual(["1: batch 2", "1: have 2", "1: batch 3"]);
  });
});

describe("the log", () => {
  test("keeps at least maxCount messages, and says which are gone", () => {
    const node = publisher([1], { maxCount: 4 }).publish(1, { count: 2 }).run(100);
    node.publish(1, { count: 3 });
    expect(history(node)).toEqual(["12: batch 1-2 grafted", "12: batch 3-5 grafted"]);
    expect(history(node.publish())).toEqual([
      "12: gone 2",
      "12: batch 3-5 grafted",
      "12: batch 6 grafted",
    ]);
    expect(node.history.sent().at(-3)).toMatchObject({ number: 102, ageMs: 90 });
  });

  test("keeps at most maxBytes, including traces", () => {
    const node = publisher([1], { maxBytes: 2000 }).publish(10, logged(1000));
    expect(history(node)[0]).toBe("12: gone 8");
    expect(history(node.publish(1, { ...logged(1000), trace: "x" }))[0]).toBe("12: gone 10");
  });

  test("evicts the oldest batch of any topic first", () => {
    const node = publisher([1], { maxCount: 2 }).publish().publish(2, { topic: "other" });
    expect(history(node)).toEqual(["12: gone 1"]);
  });
});

describe("back-pressure", () => {
  test("holds batches for a full session, and continues when the session is free", () => {
    const node = blocked([1, 2]);
    expect(node.mustWait).toBe(false);
    expect([node.publish().take(), node.mustWait]).toEqual([["2: batch 2"], true]);
    node.session("sessionFree", 1);
    expect(node.take()).toEqual(["1: batch 2", "1: have 2", "subscribersFree"]);
    expect([node.mustWait, node.machine.deadline]).toEqual([false, NEVER]);
    expect(node.session("sessionFree", 1).take(/:/)).toEqual([]);
  });

  test("lasts while a slow subscriber makes progress, unless the pace is fastest", () => {
    const node = blocked([1, 2]).publish().run(60_000);
    expect([node.mustWait, node.machine.mustWait("t", "fastest")]).toEqual([true, false]);
    expect(node.session("sessionFull", 2).publish().machine.mustWait("t", "fastest")).toBe(true);
  });

  test("ends after a second without progress if another subscriber reads", () => {
    const node = blocked([1, 2]).silence(1).publish().run(500).session("sessionFull", 1);
    expect(node.timeline(1000)).toEqual(["@500 subscribersFree"]);
    expect(node.mustWait).toBe(false);
    expect(node.sessionDown(2, "refused").mustWait).toBe(true);
  });

  test("lasts while the only subscriber is stuck and lacks a batch, until it is dead", () => {
    const node = blocked([1]).silence(1).run(5000);
    expect([node.mustWait, node.publish().mustWait]).toEqual([false, true]);
    expect([node.clear().down(1, "failed").take(), node.mustWait]).toEqual([
      ["subscribersFree"],
      false,
    ]);
    expect(blocked([1]).down(1, "failed").machine.deadline).toBe(NEVER);
  });

  test.for([
    ["", 3],
    ["x", 2],
  ] as const)("limits one input to 256 KiB for a peer, with the trace %j", ([trace, count]) => {
    const node = blocked([1]).publish(4, { payloads: packed(1, (128 << 10) - 128 - 4), trace });
    expect(node.session("sessionFree", 1).take(/:/)).toHaveLength(count);
    expect(node.session("sessionFree", 1).take(/batch/).at(-1)).toBe("1: batch 5");
  });

  test.for([
    ["t", ["1: batch 2"]],
    [undefined, ["1: batch 2"]],
    ["other", []],
  ] as const)("is ignored by a drain of the topic %s", ([topic, sent]) => {
    expect(blocked([1]).publish().command({ type: "drain", topic }).take()).toEqual(sent);
  });

  test("a drain or a hand-over first applies the changes of subscribers", () => {
    const changed = () => publisher([]).publish().change(1, true);
    expect(changed().command({ type: "drain", topic: "t" }).take()).toEqual(["1: have 1"]);
    expect(handOver(changed()).take()).toEqual(["1: have 1", "1: wave 1"]);
  });

  test.for([
    ["messages", { maxCount: 2 }],
    ["bytes", { maxBytes: 2000 }],
  ] as const)("begins when the held %s fill a second log, and ends each time", ([, config]) => {
    const node = publisher(MANY, config);
    for (let round = 0; round < 3; round++) {
      node.publish(round === 0 ? 3 : 2, logged(1000));
      expect(node.mustWait).toBe(false);
      expect(node.publish(1, logged(1000)).mustWait).toBe(true);
      expect(node.machine.mustWait("without subscribers", "slowest")).toBe(false);
      expect(
        node
          .clear()
          .echo(...RELAYS)
          .take(),
      ).toEqual(["subscribersFree"]);
      expect(node.mustWait).toBe(false);
    }
  });

  test("holds evicted batches for a subscriber until it has been silent for 5 s", () => {
    const node = () => blocked([1, 2], { maxCount: 1 }).publish(3);
    const freed = (one: ScriptedPubSub) => one.clear().session("sessionFree", 1).take(/^1/);
    const all = ["1: batch 2", "1: batch 3", "1: batch 4", "1: have 4"];
    expect(freed(node().run(60_000))).toEqual(all);
    expect(freed(node().silence(1).run(3000))).toEqual(all);
    expect(freed(node().silence(1).run(5000))).toEqual(["1: gone 3", "1: batch 4", "1: have 4"]);
  });

  test("with the pace fastest, holds evicted batches for a slower subscriber for 5 s", () => {
    const node = () => blocked([1, 2], { maxCount: 1 }).publish(3, { pace: "fastest" });
    const first = (one: ScriptedPubSub) => one.clear().session("sessionFree", 1).take(/^1/)[0];
    expect([first(node().run(4999)), first(node().run(5000))]).toEqual(["1: batch 2", "1: gone 3"]);
  });

  test("holds a large stream for subscribers behind relays until they confirm it", () => {
    const node = publisher(MANY, { maxCount: 1 }).publish(3, logged(200_000)).pause(60_000);
    node.command({ type: "wake" });
    expect([node.mustWait, node.machine.mustWait("t", "fastest")]).toEqual([true, false]);
    expect(history(node)[0]).toBe("12: batch 1 grafted");
  });

  test.for([
    ["messages", { maxCount: 1024 }, { count: 1024 }],
    ["bytes", { maxBytes: 2 << 20 }, logged(2 << 20)],
  ] as const)("holds at most three logs of %s and one batch", ([, config, batch]) => {
    const node = blocked([1], { maxCount: 9999, ...config }).publish(6, batch);
    const [first] = node.session("sessionFree", 1).take();
    expect(first).toBe("count" in batch ? "1: gone 1025" : "1: gone 2");
  });

  test("holds batches for subscribers behind relays with one multicast, for five seconds", () => {
    const node = publisher(MANY, { maxCount: 1 }).publish(3);
    expect(node.take(/^1: wave/)).toEqual(["1: wave 2 reach 10"]);
    expect(
      node
        .echo(...RELAYS)
        .publish()
        .take(/^1: wave/),
    ).toEqual(["1: wave 4 reach 10"]);
    expect(history(node.pause(4999).command({ type: "wake" }))[0]).toBe("12: gone 2");
    expect(history(node.pause(1).command({ type: "wake" }))[0]).toBe("12: gone 3");
  });
});

describe("when a session ends", () => {
  test.for([
    ["replaced", 0],
    ["refused", 1000],
  ] as const)("as %s, the head is announced after %i ms", ([reason, ms]) => {
    const node = publisher([1]).publish().clear().sessionDown(1, reason);
    expect([node.take(), node.mustWait]).toEqual([["subscribersFree"], false]);
    expect(node.timeline(5000, /:/)).toEqual([`@${ms} 1: have 1`]);
  });

  test("a subscriber that opens the topic again is served at once", () => {
    const node = publisher([1]).publish().sessionDown(1, "refused").publish().clear();
    expect(node.change(1, true).take(/batch/)).toEqual(["1: batch 2"]);
    expect(blocked([1]).publish().change(1, true).take()).toEqual([]);
  });

  test("the substitutes are told to graft at once if the peer was a relay", () => {
    const node = publisher(MANY).publish().clear().sessionDown(7, "refused");
    expect(node.take(/^8/)).toEqual(["8: have 1 wait 0"]);
  });
});

describe("among many subscribers", () => {
  test("the head is announced once to the substitute of each relay", () => {
    const node = publisher(MANY).publish().run(20).publish();
    expect(node.take(/^[1-7]: batch 1/)).toEqual([
      "7: batch 1 reach 60",
      "4: batch 1 reach 30",
      "2: batch 1 reach 20",
      "1: batch 1 reach 10",
    ]);
    expect(node.timeline(5000)).toEqual([8, 5, 3].map((peer) => `@30 ${peer}: have 2 wait 300`));
    expect(node.machine.deadline).toBe(NEVER);
  });

  /** Publishes every 50 ms, and returns what the substitute 8 gets after the first announcement. */
  function steady(node: ScriptedPubSub, more = {}): string[] {
    node.publish(1, more).run(50).clear();
    for (let i = 0; i < 5; i++) node.publish(1, more).run(50);
    return node.take(/^8/);
  }

  test("a steady stream combines its announcements, and says when each was due", () => {
    expect(steady(publisher(MANY))).toEqual([
      "8: have 6 wait 300, 2 due 200 ago, 3 due 150 ago, 4 due 100 ago, 5 due 50 ago",
    ]);
  });

  test("no announcement is delayed by more than its wait", () => {
    expect(steady(publisher(MANY), { askAfterMs: 50 }).slice(0, 2)).toEqual([
      "8: have 3 wait 50, 2 due 50 ago",
      "8: have 5 wait 50, 4 due 50 ago",
    ]);
  });

  test("a substitute that runs 0.9 gets each announcement when it is due", () => {
    const node = publisher(MANY);
    node.previous.add(8);
    expect(steady(node)).toEqual([2, 3, 4, 5, 6].map((head) => `8: have ${head} wait 300`));
  });

  test("the announcements of large batches are not delayed", () => {
    const payloads = new Uint8Array(2049);
    expect(steady(publisher(MANY), { payloads })).toHaveLength(5);
  });

  test("the first announcement after a pause is not delayed", () => {
    const node = publisher(MANY).publish().run(5000).publish().clear();
    expect(node.timeline(1000, /^8/)).toEqual(["@50 8: have 2 wait 300"]);
  });

  test("a substitute that grafts gets the rest of the part, and no further announcement", () => {
    const node = publisher(MANY).publish(1, { askAfterMs: 70 }).clear();
    expect(node.graft(8, 1).take()).toEqual(["8: batch 1 reach 50 grafted"]);
    expect(node.run(50).take()).toEqual(["5: have 1 wait 70", "3: have 1 wait 70"]);
  });

  /** A publisher whose relay 7 has acknowledged nothing since `sinceMs` after the first batch. */
  function unacknowledged(sinceMs = 0): ScriptedPubSub {
    const node = publisher(MANY).publish();
    node.unacknowledged.set(7, node.now + sinceMs);
    return node.run(50).clear();
  }

  test.for([
    [0, 800],
    [450, 1200],
  ] as const)("a relay that is silent since %i ms is bypassed until it answers", ([since, at]) => {
    const node = unacknowledged(since);
    expect(node.timeline(2000, /^[78]/).slice(0, 3)).toEqual([
      `@${at} 7: flush`,
      `@${at} 8: have 1 reach 50`,
      `@${at} 7: have 1 reach 10`,
    ]);
    expect(node.session("sessionFree", 7).take(/flush/)).toEqual(["7: flush"]);
    expect(node.session("flushed", 7, { ticket: 0 }).take(/:/)).toEqual(["7: have 1 reach 60"]);
    expect(node.session("sessionFree", 7).take(/flush/)).toEqual([]);
  });

  test("further batches do not postpone the check of a relay", () => {
    const node = unacknowledged().run(400).publish();
    expect(node.timeline(2000, /flush/)).toEqual(["@400 7: flush"]);
  });

  test("a substitute is watched too, and a dead relay no longer", () => {
    const node = unacknowledged().down(7, "failed");
    node.unacknowledged.set(8, node.now);
    expect(node.timeline(2000, /flush/)).toEqual(["@800 8: flush"]);
  });

  test("after a pause of its own, the publisher waits a round trip for acknowledgements", () => {
    expect(unacknowledged().pause(1050).timeline(999, /flush/)).toEqual(["@0 7: flush"]);
    expect(unacknowledged().pause(1051).timeline(999, /flush/)).toEqual(["@250 7: flush"]);
  });

  test("a relay without a session is bypassed, and is probed only in the next session", () => {
    const node = publisher(MANY).publish().run(50).sessionDown(7, "refused");
    expect(node.timeline(1000, /flush|8: have 1 reach/)).toEqual([
      "@800 8: have 1 reach 50",
      "@1000 7: flush",
    ]);
  });

  test("a degraded relay is bypassed at once, or with the next batch of an idle stream", () => {
    const degraded = (ms: number) => publisher(MANY).publish().run(ms).clear().degrade(7);
    expect(degraded(5000).take()).toEqual(["8: have 1 reach 50", "7: have 1 reach 10"]);
    expect(degraded(5000).run(50).take(/^9/)).toEqual(["9: have 1 wait 300"]);
    expect(degraded(5001).take()).toEqual([]);
    expect(degraded(5001).publish().take(/^8/)).toEqual(["8: batch 2 reach 50"]);
  });
});

describe("a hand-over", () => {
  test("ends at once if each subscriber was sent everything directly", () => {
    expect(handOver(publisher([1]).publish()).take()).toEqual(["handed over 3"]);
  });

  test("waits for every relay, in the streams of its topic only", () => {
    const node = publisher(MANY).publish();
    expect(handOver(node, "other").take()).toEqual(["handed over 3"]);
    expect(
      handOver(node, "t")
        .echo(13, 7, 4, 2)
        .take(/handed/),
    ).toEqual([]);
    expect(node.echo(1).take()).toEqual(["handed over 3"]);
  });

  test("skips a stream that has been quiet for a minute", () => {
    const after = (ms: number) => handOver(publisher(MANY).publish().run(ms)).take(/handed/);
    // Ages are understated by a margin.
    expect([after(60_309), after(60_310)]).toEqual([[], ["handed over 3"]]);
  });

  test("passes over a subscriber that is silent, dead or without a session", () => {
    const waiting = () => handOver(publisher([]).publish().change(1, true).run(0));
    expect(waiting().timeline(2000)).toEqual(["@250 1: flush", "@750 handed over 3"]);
    expect(
      waiting()
        .down(1, "failed")
        .take(/handed/),
    ).toHaveLength(1);
    expect(
      waiting()
        .sessionDown(1, "refused")
        .take(/handed/),
    ).toHaveLength(1);
  });
});

describe("a publisher with several topics or much to send", () => {
  test("announces only the streams that have grown, and never to a successor", () => {
    const node = publisher(MANY).publish().run(999).publish(1, { epoch: 2 });
    expect(node.timeline(999, /^8/)).toEqual(["@50 8: have 1 wait 300"]);
    expect(publisher([1]).subscribe().run(0).publish().machine.deadline).toBe(NEVER);
  });

  test("holds the batches that did not fit into one input", () => {
    const node = blocked([1], { maxCount: 1 }).publish(4, logged(300_000));
    expect(
      node
        .session("sessionFree", 1)
        .session("sessionFree", 1)
        .take(/batch|gone/),
    ).toEqual(["1: batch 2", "1: batch 3"]);
  });
});
