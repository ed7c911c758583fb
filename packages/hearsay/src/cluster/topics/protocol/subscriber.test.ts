/** The rules of `PubSub` at a subscriber. The test plays the publisher and the other subscribers. */
import { describe, expect, test } from "vitest";
import { NEVER } from "../../../core/kernel/index.ts";
import { MANY, packed, publisher, PUBLISHER, STREAM, subscriber } from "./test/scripted-pub-sub.ts";
import type { ScriptedPubSub } from "./test/scripted-pub-sub.ts";

const GRAFTED = { isTree: false };
/** A subscriber that has asked peer 5 for the messages 1 to 3. */
const asking = (others: number[] = []) => subscriber(others).have(5, 3).run(0).clear();
/** A subscriber that has the first message from the grafted peer 5. */
const grafted = () => subscriber().have(5, 1).run(0).batch(5, 1, GRAFTED).clear();

describe("a subscription", () => {
  test("declares each change once", () => {
    const node = publisher([]).command({ type: "wake" }).subscribe(false).subscribe().subscribe();
    expect(node.subscribe(false).settle().take()).toEqual([
      "wake",
      "declare topic t true",
      "declare topic t false",
      "subscriptionsSettled",
    ]);
  });

  test.for([
    [{}, ["lost 2 of 1-102"]],
    [{ hasOthers: false }, []],
    [{ isSettled: () => false }, []],
  ] as const)("reports losses only once it has settled with others: %j", ([directory, lost]) => {
    const node = publisher([]).subscribe();
    Object.assign(node.directory, directory);
    node.settle().run(10).settle().members.delete(PUBLISHER);
    expect(node.gone(5, 2, 10).take(/lost/)).toEqual(lost);
  });

  test("that ends prunes its graft, forgets its gap, and delivers nothing twice later", () => {
    const node = asking().batch(5, 1, GRAFTED).clear().subscribe(false);
    expect([node.take(/:/), node.machine.deadline]).toEqual([["5: prune"], NEVER]);
    expect(node.batch(1, 2).take()).toEqual(["drop notSubscribed"]);
    node.subscribe().clear();
    expect(node.batch(1, 1).batch(1, 2).take()).toEqual(["drop repeated", "received 102"]);
    expect(node.gone(PUBLISHER, 4).take()).toEqual([]);
  });

  test("that ends tells the peers that still wait, and relays no more", () => {
    const node = subscriber([1]).batch(9, 1, { reach: 15 }).graft(5, 1).graft(6, 1);
    node.session("sessionFull", 5).session("sessionFull", 1).batch(9, 2, { reach: 15 }).clear();
    expect(node.subscribe(false).take(/:/)).toEqual(["1: gone 0", "5: gone 0"]);
    expect(
      node
        .session("sessionFree", 1)
        .change(1, true)
        .run(999)
        .take(/batch|reach/),
    ).toEqual([]);
  });
});

describe("a batch", () => {
  test("is delivered once and in order, with its origin", () => {
    const node = subscriber().batch(1, 1, { count: 2, ageMs: 4, trace: "x" });
    expect(node.history.events.at(-1)).toMatchObject({
      topic: "t",
      origin: "n20",
      epoch: 1,
      hops: 2,
    });
    expect(node.history.events.at(-1)).toMatchObject({ ageMs: 4, trace: "x", payloads: packed(2) });
    node.batch(1, 2).batch(1, 3);
    expect(node.take()).toEqual(["received 101-102", "drop repeated", "received 103"]);
    expect(node.machine.deadline).toBe(NEVER);
  });

  test("is dropped if it is malformed or came outside a session", () => {
    const node = subscriber()
      .batch(1, 1, { count: 0 })
      .batch(1, 1, { payloads: packed(2) });
    node.receive(1, { type: "pruneStream", id: 7 }, "link");
    expect(node.take()).toEqual(["drop malformed", "drop malformed", "drop notLinked"]);
  });

  test("after a gap is dropped, and its sender is asked at once", () => {
    const node = subscriber().batch(PUBLISHER, 2, { count: 2 });
    expect(node.run(0).take()).toEqual(["drop afterGap", "20: graft 1"]);
    node.down(PUBLISHER, "left");
    expect(node.run(7000).take(/lost/)).toEqual(["lost 3 of 1-103"]);
  });

  test("is relayed within its reach, with its age and one more hop", () => {
    const node = subscriber(MANY).batch(15, 1, { reach: 25, ageMs: 100, askAfterMs: 70 });
    expect(node.take(/batch/)).toEqual(["2: batch 1 reach 5", "1: batch 1 reach 10"]);
    expect(node.history.sent()[0]).toMatchObject({
      hops: 3,
      ageMs: 100,
      askAfterMs: 70,
      number: 101,
    });
    node.batch(15, 2, { reach: 15, hops: 0xffff });
    expect(node.take(/:/)).toEqual(["1: batch 2 reach 5"]);
    expect(node.history.sent().at(-1)).toMatchObject({ hops: 0xffff });
  });

  test("avoids a relay that was degraded while the stream was idle", () => {
    const node = subscriber(MANY).batch(15, 1, { reach: 70 }).run(6000).degrade(4).clear();
    expect(node.batch(15, 2, { reach: 70 }).take(/^5/)).toEqual(["5: batch 2 reach 20"]);
  });

  test("is never held for a slow receiver of a relay", () => {
    const node = subscriber([1], { maxCount: 1 }).batch(9, 1, { reach: 15 });
    node.session("sessionFull", 1).batch(9, 2, { reach: 15 }).batch(9, 3, { reach: 15 }).clear();
    expect(node.session("sessionFree", 1).take()[0]).toBe("1: gone 2");
  });

  test.for([
    [16_384, 300, 65_536, "1: have 1 reach 5"],
    [16_383, 300, 65_536, "1: batch 1 reach 5"],
    [16_384, 299, 65_536, "1: batch 1 reach 5"],
    [16_384, 300, 65_535, "1: batch 1 reach 5"],
  ] as const)("of %i bytes that took %i ms, with a log of %i, goes on as %s", (row) => {
    const [bytes, transferMs, maxBytes, sent] = row;
    const node = Object.assign(subscriber([1], { maxBytes }), { transferMs });
    node.batch(9, 1, { reach: 15, payloads: packed(1, bytes - 3) });
    expect(node.take(/:/)).toEqual([sent]);
  });

  test("that is large and was requested is only announced, except to a busy receiver", () => {
    const node = asking([1, 2]);
    node.unacknowledged.set(2, node.now);
    node.batch(5, 1, { isTree: false, reach: 25, payloads: packed(1, 20_000) });
    expect(node.take(/:/)).toEqual(["1: have 1 reach 10", "2: batch 1 reach 5"]);
  });

  test("that is large and late is only announced, although announcements are in flight", () => {
    const node = subscriber([1]).batch(5, 1).have(5, 1, { isTree: true, reach: 15 });
    node.silence(1).clear().transferMs = 1000;
    node.batch(5, 2, { reach: 15, payloads: packed(1, 20_000) });
    expect(node.take(/:/)).toEqual(["1: have 2 reach 5"]);
  });
});

describe("edges", () => {
  test("an announcement changes the reach, unless its sender is behind", () => {
    const node = subscriber([1]).batch(9, 1).batch(9, 2).clear();
    expect(node.have(9, 1, { isTree: true, reach: 15 }).take()).toEqual([]);
    expect(node.have(8, 2, { reach: 15 }).take()).toEqual([]);
    expect(node.have(9, 2, { isTree: true, reach: 15 }).take()).toEqual(["1: have 2 reach 5"]);
  });

  test("a graft is pruned when the tree delivers first, and its reach ends", () => {
    const node = asking([1]).batch(5, 1, { isTree: false, reach: 15 }).clear();
    expect(node.batch(9, 2).take()).toEqual(["5: prune", "received 102"]);
  });

  test("an empty stream is not announced to new receivers", () => {
    expect(subscriber([1]).have(9, 1, { isTree: true, reach: 15 }).take()).toEqual([]);
  });

  test("a relay sends no history unasked, even during its first survey", () => {
    const node = subscriber().batch(9, 1, { reach: 15 }).clear();
    expect(node.change(1, true).settle(true).take(/:/)).toEqual(["1: have 1 reach 5"]);
  });

  test("a large batch is sent if the graft was complete, or if its receiver is behind", () => {
    const large = { isTree: false, reach: 15, payloads: packed(1, 20_000) };
    const node = asking([1]).batch(5, 1, { count: 3, isTree: false, reach: 15 }).clear();
    expect(node.batch(5, 4, large).take(/:/)).toEqual(["1: batch 4 reach 5"]);
    node.session("sessionFull", 1).batch(5, 5, large).transferMs = 999;
    node.batch(5, 6, large).session("sessionFree", 1);
    expect(node.take(/batch/)).toEqual(["1: batch 5 reach 5", "1: batch 6 reach 5"]);
  });

  test("a grafted peer that becomes the parent is not pruned", () => {
    expect(grafted().batch(5, 2).batch(9, 3).take(/prune/)).toEqual([]);
  });

  test("a graft stays if the copy from the tree lags by the whole wait", () => {
    const after = (ms: number) => grafted().run(ms).batch(9, 1).take(/prune/);
    expect([after(299), after(300)]).toEqual([["5: prune"], []]);
  });

  test("a duplicate prunes a stale graft, but not the current one", () => {
    expect(grafted().batch(5, 1, GRAFTED).batch(6, 1, GRAFTED).take(/:/)).toEqual(["6: prune"]);
  });

  test("a duplicate of an evicted batch is only dropped", () => {
    const node = subscriber().gone(5, 2, 1).clear();
    expect(node.batch(9, 2).take()).toEqual(["drop repeated"]);
  });
});

describe("a gap", () => {
  test("is requested after the announced wait, unless the tree fills it", () => {
    const announced = () => subscriber().have(5, 2, { waitMs: 300 }).run(100);
    expect(announced().have(6, 2, { waitMs: 300 }).timeline(999)).toEqual(["@200 5: graft 1"]);
    expect(announced().batch(9, 1).timeline(999)).toEqual(["@300 5: graft 2"]);
    expect(announced().batch(9, 1, { count: 2 }).machine.deadline).toBe(NEVER);
    expect(announced().have(6, 2).timeline(999)).toEqual(["@0 6: graft 1"]);
  });

  test("asks each silent source for a second, and the publisher last", () => {
    expect(asking().have(6, 3).timeline(8999)).toEqual([
      "@1000 5: prune",
      "@1000 6: graft 1",
      "@2000 6: prune",
      "@2000 20: graft 1",
    ]);
  });

  test("repeats an unanswered request at doubling intervals, which progress resets", () => {
    const node = subscriber().have(PUBLISHER, 3).run(0);
    expect(node.timeline(40_000)).toEqual([7, 15, 31].map((s) => `@${s}000 20: graft 1`));
    expect(node.batch(PUBLISHER, 1).timeline(9000)).toEqual(["@7000 20: graft 2"]);
  });

  test("repeats no request that a stalled session may still deliver", () => {
    const node = subscriber().have(PUBLISHER, 3).run(0).silence(PUBLISHER);
    expect(node.timeline(60_000)).toEqual([]);
    node.unacknowledged.clear();
    expect(node.timeline(9000)).toEqual(["@7000 20: graft 1"]);
  });

  test("stays with a source that makes progress", () => {
    const node = asking().run(900).batch(5, 1, GRAFTED);
    expect(node.timeline(5000, /graft/)).toEqual(["@1000 20: graft 2"]);
  });

  test("keeps four sources, without the one that is furthest behind", () => {
    const node = subscriber();
    for (const [i, head] of [5, 3, 6, 7, 2].entries()) node.have(i + 1, head, { waitMs: 10 });
    const asked = node.run(9000).take(/graft/);
    expect(asked).toEqual([1, 3, 4, 5, 20].map((peer) => `${peer}: graft 1`));
  });

  test("never drops the asked source, or one that lacks the start, for a fifth source", () => {
    const node = subscriber().have(1, 2).run(0).gone(2, 1);
    for (const peer of [3, 4, 5]) node.have(peer, 2 + peer, { waitMs: 10 });
    expect(node.timeline(2500, /graft/)).toEqual(["@1000 4: graft 1", "@2000 5: graft 1"]);
  });

  test("keeps waiting for the asked source when another source is lost", () => {
    const node = asking().have(6, 3).have(7, 3).gone(6, 0);
    expect(node.timeline(1500, /graft/)).toEqual(["@1000 7: graft 1"]);
  });

  test("waits anew for a source after progress", () => {
    const node = subscriber().have(PUBLISHER, 3).run(0).down(PUBLISHER, "left").run(4000);
    expect(node.batch(9, 1).timeline(9000, /lost/)).toEqual(["@5000 lost 2 of 102-103"]);
  });

  test("waits a round trip for the answer to a pruned request", () => {
    const node = asking().have(9, 0, { isTree: true }).have(6, 3);
    expect(node.timeline(999)).toEqual(["@250 6: graft 1"]);
  });

  test.for<[string, (node: ScriptedPubSub) => ScriptedPubSub]>([
    ["lacks the stream", (node) => node.gone(5, 0)],
    ["loses its session", (node) => node.sessionDown(5, "replaced")],
    ["fails", (node) => node.down(5, "failed")],
  ])("asks the next source at once if the first %s", ([, lose]) => {
    const node = lose(asking().have(6, 3, { waitMs: 10 }));
    expect(node.timeline(999, /graft/)).toEqual(["@0 6: graft 1"]);
  });

  test("asks a restarted source again", () => {
    const node = subscriber().have(PUBLISHER, 3).run(5000);
    node.fromDirectory({ type: "restarted", peer: node.peer(PUBLISHER) });
    expect(node.timeline(1500)).toEqual(["@1000 20: graft 1"]);
  });

  test("neither prunes nor asks a forgotten peer", () => {
    const node = asking().have(6, 3);
    node.forgotten.add(5).add(6);
    expect(node.timeline(5000)).toEqual(["@1000 20: graft 1"]);
  });

  test("loses only what the best source lacks", () => {
    const node = asking().gone(5, 1).gone(PUBLISHER, 2);
    expect(node.take(/graft|lost/)).toEqual(["20: graft 1", "5: graft 1"]);
    node.gone(5, 2).batch(5, 3, GRAFTED).gone(5, 3);
    expect(node.take()).toEqual(["lost 2 of 1-102", "received 103"]);
    expect(node.machine.deadline).toBe(NEVER);
  });

  test("is not given up on the word of a source that was not asked", () => {
    expect(asking().gone(PUBLISHER, 2).take()).toEqual([]);
  });

  test("does not count messages from before the subscription as lost", () => {
    expect(subscriber().gone(5, 2, 1).batch(5, 3).take()).toEqual(["received 103"]);
    const node = subscriber().have(PUBLISHER, 2, { ageMs: 1 }).gone(PUBLISHER, 5);
    expect(node.take()).toEqual(["lost 3 of 1-105"]);
  });

  test("that is skipped frees the log, and is passed on to receivers", () => {
    const node = subscriber([1], { maxCount: 2, maxBytes: 600 });
    node.batch(9, 1, { count: 2, reach: 15 }).clear();
    expect(node.gone(PUBLISHER, 4).take()).toEqual(["lost 2 of 103-104", "1: gone 4"]);
    node.batch(9, 5).batch(9, 6).clear().graft(5, 1);
    expect(node.take()).toEqual(["5: gone 4", "5: batch 5 grafted", "5: batch 6 grafted"]);
  });

  test.for<[string, number, (node: ScriptedPubSub) => ScriptedPubSub]>([
    ["has left", 7000, (node) => node.down(PUBLISHER, "left")],
    ["refuses connections", 6000, (node) => node.sessionDown(PUBLISHER, "refused")],
    ["is unreachable", 61_000, (node) => node.down(PUBLISHER, "failed")],
  ])("whose publisher %s is given up after %i ms", ([, ms, end]) => {
    const node = end(subscriber().have(PUBLISHER, 3).run(0));
    expect(node.timeline(99_000, /lost/)).toEqual([`@${ms} lost 3 of 1-103`]);
    expect(node.machine.deadline).toBe(NEVER);
  });

  test("waits anew after another source has appeared", () => {
    const node = subscriber().have(PUBLISHER, 3).run(0).down(PUBLISHER, "left").run(4000);
    node.have(5, 2).run(0).gone(5, 0);
    expect(node.timeline(9000, /lost/)).toEqual(["@6000 lost 3 of 1-103"]);
  });

  test("asks the other subscribers again after progress", () => {
    const node = subscriber([1]).have(PUBLISHER, 3).run(0).down(PUBLISHER, "left").run(2000);
    expect(node.batch(1, 1, GRAFTED).timeline(999, /graft/)).toEqual(["@0 1: graft 2"]);
  });

  test("of history without a source is forgotten, so a later source can still fill it", () => {
    const node = subscriber().have(PUBLISHER, 3, { ageMs: 1 }).run(0).down(PUBLISHER, "left");
    expect(
      node
        .run(9000)
        .batch(5, 1)
        .take(/lost|received/),
    ).toEqual(["received 101"]);
    expect(node.machine.deadline).toBe(NEVER);
  });
});

describe("the successor on the ring", () => {
  test("is told the head when the stream pauses", () => {
    const node = subscriber([3, 2]).batch(9, 1);
    expect(node.timeline(5000)).toEqual(["@200 2: have 1 wait 200"]);
    expect(node.machine.deadline).toBe(NEVER);
    expect(node.batch(9, 2, { askAfterMs: 50 }).timeline(999)).toEqual(["@200 2: have 2 wait 1"]);
  });

  test("is told once a second while the stream grows", () => {
    const node = subscriber(MANY);
    for (let position = 1; position <= 20; position++) node.batch(15, position).run(100);
    expect(node.take(/have/)).toEqual(["1: have 10 wait 300", "1: have 20 wait 300"]);
  });

  test("costs no timeout until a growing stream is due to be announced", () => {
    const node = subscriber(MANY);
    for (let position = 1; position <= 18; position++) {
      expect(node.batch(15, position).machine.deadline - node.now).toBeGreaterThan(50);
      node.run(50);
    }
  });

  test("is not told later because another stream grows", () => {
    const node = subscriber([2]).batch(9, 1).run(50);
    node.batch(9, 1, { stream: { ...STREAM, id: 8 } });
    expect(node.timeline(999)[0]).toBe("@150 2: have 1 wait 200");
  });

  test("is told by a relay of the publisher, and by no node that has closed the topic", () => {
    const relay = subscriber([2]).batch(PUBLISHER, 1, { hops: 1, reach: 5 });
    expect(relay.timeline(999)).toEqual(["@200 2: have 1 wait 200"]);
    expect(subscriber([2]).batch(9, 1).subscribe(false).timeline(999)).toEqual([]);
  });

  test("is told nothing if it gets the batches themselves", () => {
    expect(subscriber([1]).batch(9, 1, { reach: 15 }).timeline(999)).toEqual([]);
  });

  test("is told at once about an old batch that no tree has brought", () => {
    const reported = (ageMs: number) => asking([1]).batch(5, 1, { isTree: false, ageMs }).take(/:/);
    expect([reported(0), reported(1)]).toEqual([[], ["1: have 1 wait 0"]]);
  });

  /** A subscriber of a small topic, which has a batch directly from the publisher. */
  const direct = (others = [2]) => subscriber(others).batch(PUBLISHER, 1, { hops: 1 });

  test("is told nothing while the publisher sends to each subscriber", () => {
    expect(direct().run(999).take(/:/)).toEqual(["20: expect true", "20: expect false"]);
    expect(direct(MANY.slice(0, 11)).run(999).take(/have/)).toEqual([]);
    expect(direct(MANY.slice(0, 12)).run(999).take(/:/)).toEqual(["1: have 1 wait 200"]);
  });

  test.for<[string, (node: ScriptedPubSub) => ScriptedPubSub]>([
    ["fails", (node) => node.down(PUBLISHER, "failed")],
    ["loses its session", (node) => node.sessionDown(PUBLISHER, "refused")],
    ["restarts", (node) => node.fromDirectory({ type: "restarted", peer: node.peer(PUBLISHER) })],
  ])("is told when such a publisher %s", ([, end]) => {
    const node = direct().run(999).down(9, "failed");
    expect(end(node).take(/have/)).toEqual(["2: have 1 wait 1"]);
  });

  test("is told when it is new or restarted, or when the topic gets relays", () => {
    const node = direct().run(999).clear();
    expect(node.change(3, true).run(0).take()).toEqual([]);
    expect(node.change(2, true).run(0).take()).toEqual(["2: have 1 wait 300"]);
    expect(node.change(2, false).run(0).take()).toEqual(["3: have 1 wait 300"]);
    node.zones.set(4, "far");
    expect(node.change(4, true).run(0).take()).toEqual(["3: have 1 wait 300"]);
    node.sessionDown(3, "replaced");
    expect(node.run(0).take(/:/)).toEqual(["3: have 1 wait 300"]);
  });
});

describe("the multicast of a hand-over", () => {
  test("is acknowledged when the stream is complete, which the publisher is asked for", () => {
    const node = subscriber().wave(9, 2).have(5, 3, { waitMs: 999 });
    expect(node.timeline(999)).toEqual(["@300 20: graft 1"]);
    expect(node.batch(PUBLISHER, 1, GRAFTED).take(/echo/)).toEqual([]);
    expect(node.batch(PUBLISHER, 2, GRAFTED).take(/echo/)).toEqual(["9: echo 55"]);
    expect(node.batch(PUBLISHER, 3, GRAFTED).take(/echo/)).toEqual([]);
  });

  test("is acknowledged when the topic closes, or the gap is given up", () => {
    const waiting = () => subscriber().wave(9, 2).wave(8, 2);
    expect(waiting().subscribe(false).take(/echo/)).toEqual(["9: echo 55", "8: echo 55"]);
    const node = waiting().down(PUBLISHER, "left").gone(9, 0).gone(8, 0);
    expect(node.run(9000).take(/echo/)).toHaveLength(2);
  });

  test("is passed on by a node without the topic", () => {
    const node = publisher([1]).wave(9, 2, 15);
    expect(node.take(/:/)).toEqual(["1: wave 2 reach 5"]);
    expect(node.echo(1).take()).toEqual(["9: echo 55"]);
  });
});

describe("a message that travels by flood, rumor or mail", () => {
  const named = (node: ScriptedPubSub, count: number, ageMs = 0) =>
    node.batch(9, 1, { count, payloads: undefined, ageMs });
  const arrive = (node: ScriptedPubSub, number: number, more = {}) =>
    node.command({ ...STREAM, type: "arrived", number, ...more });

  test("is lost if it has not arrived five seconds after it was named", () => {
    const node = arrive(named(arrive(subscriber(), 101), 5), 103);
    for (const other of [{ topic: "u" }, { origin: "n1" }, { epoch: 2 }]) arrive(node, 102, other);
    expect(node.timeline(9000)).toEqual(["@5000 lost 3 of 102-105"]);
  });

  test("is not lost if it arrives, or is older than the subscription", () => {
    expect(arrive(named(subscriber(), 1), 101).timeline(9000)).toEqual([]);
    expect(named(arrive(subscriber(), 101), 1).machine.deadline).toBe(NEVER);
    expect(named(subscriber(), 1, 1).machine.deadline).toBe(NEVER);
  });

  test.for([
    [32_768, []],
    [32_769, ["@5000 lost 1 of 16384-16384"]],
  ] as const)("is remembered unnamed, among %i, unless the older half must go", ([count, lost]) => {
    const node = subscriber();
    for (let number = 1; number <= count; number++) arrive(node, number);
    node.batch(9, 1, { number: 16_384, count: 2, payloads: undefined });
    expect(node.timeline(9000)).toEqual(lost);
  });
});

describe("a subscriber that is a whole log behind its parent", () => {
  const behind = (more = {}) =>
    subscriber().batch(5, 1, more).have(6, 9, { waitMs: 300 }).clear().gone(5, 4);

  test("asks the publisher first, unless the pace is fastest", () => {
    expect(behind().take(/graft/)).toEqual([`${PUBLISHER}: graft 2`]);
    expect(behind({ isUnpaced: true }).take(/graft/)).toEqual(["6: graft 2"]);
  });

  test("stops the parent's batches, and keeps the graft", () => {
    const node = behind().clear().batch(5, 5).have(5, 9, { isTree: true });
    expect(node.take(/prune|graft/)).toEqual(["5: prune"]);
  });

  test("repeats the request to a publisher that sends only other data", () => {
    const node = Object.assign(behind(), { isBusy: true });
    expect(node.timeline(9000, /graft/)).toEqual([`@7000 ${PUBLISHER}: graft 2`]);
  });

  test("asks another source when the publisher has been silent for 5 s", () => {
    expect(behind().timeline(5500, /graft/)).toEqual(["@5000 6: graft 2"]);
  });
});

describe("a combined announcement", () => {
  const delayed = [
    { head: 2, delayMs: 200 },
    { head: 3, delayMs: 150 },
  ];

  test.for([
    ["the first missing message was due", 1, 250, 100],
    ["a later message was due", 2, 250, 150],
    ["the latest batch", 1, 20, 280],
    ["its arrival, if only the newest message is missing", 3, 250, 300],
  ] as const)("counts the wait from the time of: %s", ([, count, quietMs, graftAt]) => {
    const node = subscriber().batch(1, 1, { count }).run(quietMs).clear();
    node.have(2, 4, { waitMs: 300, delayed });
    expect(node.timeline(400, /graft/)[0]).toBe(`@${graftAt} 2: graft ${count + 1}`);
  });
});
