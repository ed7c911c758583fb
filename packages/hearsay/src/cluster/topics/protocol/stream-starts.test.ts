import { describe, expect, test } from "vitest";
import { packed, publisher, PUBLISHER, ScriptedPubSub, STREAM } from "./test/scripted-pub-sub.ts";

const LINES = /older|old up|received|lost/;
const ASKED = "1: older than 250";

function subscribe(node = new ScriptedPubSub([])): ScriptedPubSub {
  return node.command({ type: "subscribe", topic: "t", isSubscribed: true, since: node.now });
}

const query = (olderThanMs: number, path: string[] = [], id = STREAM.id) =>
  ({ type: "startQuery", id, olderThanMs, path }) as const;
const answer = (olderThanMs: number, position: number, ageMs: number, path: string[] = []) =>
  ({ ...query(olderThanMs, path), type: "startAnswer", position, ageMs }) as const;

describe("a subscriber without history", () => {
  test("asks once, and then skips the positions that are older than its subscription", () => {
    const node = subscribe().batch(1, 1).batch(1, 2);
    expect(node.take(LINES)).toEqual([ASKED]);
    node
      .receive(1, answer(250, 3, 9000))
      .batch(1, 3)
      .batch(1, 4);
    expect(node.take(LINES)).toEqual(["received 104"]);
  });

  test("delivers the held batches that are new, however late the answer is", () => {
    const node = subscribe().batch(1, 1).batch(1, 2).run(3000).clear();
    expect(node.receive(1, answer(250, 0, 0)).take(LINES)).toEqual([
      "received 101",
      "received 102",
    ]);
  });

  test("asks again if a slow answer names a position that may be new", () => {
    const node = subscribe().batch(1, 1).batch(1, 2).run(400).clear();
    expect(node.receive(1, answer(250, 2, 300)).take(LINES)).toEqual(["1: older than 900"]);
    expect(node.receive(1, answer(250, 0, 0)).take(LINES)).toEqual([]);
    expect(node.receive(1, answer(900, 1, 950)).take(LINES)).toEqual(["received 102"]);
  });

  test("does not ask for a publisher's live batch, unless it has subscribed before", () => {
    const node = subscribe().batch(PUBLISHER, 1, { hops: 1 });
    expect(node.take(LINES)).toEqual(["received 101"]);
    subscribe(node.subscribe(false)).batch(PUBLISHER, 2, { hops: 1 });
    expect(node.take(LINES)).toEqual(["20: older than 250"]);
  });

  test("asks neither about evident history, nor a node of 0.9", () => {
    const node = subscribe().batch(1, 1, { ageMs: 5000 });
    node.previous.add(1);
    expect(node.batch(1, 2).take(LINES)).toEqual(["received 102"]);
  });

  test("delivers without an answer after 5 s, when its source is gone, or at 16 MiB", () => {
    const node = () => subscribe().batch(1, 1).clear();
    expect(node().timeline(6000, LINES)).toEqual(["@5000 received 101"]);
    expect(node().sessionDown(1, "refused").take(LINES)).toEqual(["received 101"]);
    expect(node().down(1, "left").take(LINES)).toEqual(["received 101"]);
    const flooded = node();
    for (let i = 2; i <= 18; i++) flooded.batch(1, i, { payloads: packed(1, 1_000_000) });
    expect(flooded.take(LINES)).toHaveLength(18);
  });

  test("repeats a query that was lost with its session", () => {
    const node = subscribe().batch(1, 1).clear();
    expect(node.sessionDown(1, "replaced").take(LINES)).toEqual([ASKED]);
  });

  test("delivers nothing after it has unsubscribed", () => {
    const node = subscribe().batch(1, 1).subscribe(false).clear();
    expect(node.timeline(6000, LINES)).toEqual([]);
  });
});

describe("a further subscription after a pause", () => {
  const resume = (node: ScriptedPubSub): ScriptedPubSub =>
    node.command({ type: "resumed", topic: "t", at: node.now });

  test("asks once, and the earlier subscription gets the old batches", () => {
    const node = subscribe().batch(PUBLISHER, 1, { hops: 1 }).run(9000).clear();
    expect(resume(node).batch(PUBLISHER, 2, { hops: 1 }).take(LINES)).toEqual([
      "20: older than 250",
    ]);
    node.receive(PUBLISHER, answer(250, 2, 8000)).batch(PUBLISHER, 3);
    expect(node.take(LINES)).toEqual(["received 102", "received 103"]);
  });

  test("asks again if the answer for the earlier subscription has waited too", () => {
    const node = resume(subscribe().batch(1, 1).run(3000).clear()).batch(1, 2);
    expect(node.receive(1, answer(250, 0, 0)).take(LINES)).toEqual(["received 101", ASKED]);
    expect(node.receive(1, answer(250, 2, 2000)).take(LINES)).toEqual(["received 102"]);
  });
});

test("a publisher names its last position that is older than the query's age", () => {
  const node = publisher([1]).publish(2).run(9000).publish();
  node.receive(1, query(250, [], node.id)).receive(1, query(9000, ["n2"], node.id));
  expect(node.take(LINES)).toEqual(["1: old up to 2", "1: old up to 0 n2"]);
});

test("a relay passes a query to its source and the answer back, unless that would loop", () => {
  const node = new ScriptedPubSub([]).subscribe().batch(1, 1, { ageMs: 9000 }).clear();
  node.receive(2, query(250)).receive(1, answer(250, 1, 9000, ["n2"]));
  expect(node.take(LINES)).toEqual(["1: older than 250 n2", "2: old up to 1"]);
  expect(node.receive(2, query(250, ["n1"])).take(LINES)).toEqual(["2: old up to 1 n1"]);
});

test("a relay answers a query itself if its source exits", () => {
  const node = new ScriptedPubSub([]).subscribe().batch(1, 1, { ageMs: 9000 });
  node.receive(2, query(250)).clear();
  expect(node.sessionDown(1, "refused").take(LINES)).toEqual(["2: old up to 1"]);
});
