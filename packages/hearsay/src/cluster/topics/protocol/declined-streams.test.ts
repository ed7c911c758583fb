import { describe, expect, test } from "vitest";
import { packed, PUBLISHER, publisher, STREAM, subscriber } from "./test/scripted-pub-sub.ts";
import type { ScriptedPubSub } from "./test/scripted-pub-sub.ts";

const FULL = { type: "readers", topic: "t", behind: "all", isFull: true } as const;
const HAS_ROOM = { ...FULL, isFull: false } as const;
const KEEPS_UP = { ...HAS_ROOM, behind: "none" } as const;
const HELD = { isHeld: true };

describe("a subscriber with a full reader", () => {
  const declining = () => subscriber().command(FULL).batch(5, 1, HELD);

  test("declines a held batch, and tells the sender and the publisher", () => {
    expect(declining().take(/: declined|behind|received/)).toEqual([
      `${PUBLISHER}: all behind`,
      "5: declined",
      `${PUBLISHER}: declined`,
    ]);
  });

  test("accepts a batch that no publisher holds", () => {
    const full = () => subscriber().command(FULL);
    expect(
      full()
        .batch(5, 1)
        .take(/received/),
    ).toEqual(["received 101"]);
    const orphan = full().down(PUBLISHER, "left").batch(5, 1, HELD);
    expect(orphan.take(/received/)).toEqual(["received 101"]);
  });

  test("asks for nothing and confirms nothing until the reader has room", () => {
    const node = declining().batch(5, 2, HELD).have(6, 2).wave(5, 2);
    expect(node.timeline(100_000, /graft|lost|echo/)).toEqual([]);
    expect(node.command(HAS_ROOM).timeline(0, /graft/)).toEqual(["@0 6: graft 1"]);
    node.batch(6, 1, HELD).batch(6, 2, HELD);
    expect(node.take(/received|echo/)).toEqual(["received 101", "received 102", "5: echo 55"]);
  });

  test("fetches 16 streams at a time in their order, and all when the reader keeps up", () => {
    const node = subscriber().command(FULL);
    const ids = Array.from({ length: 60 }, (_, i) => 100 - i);
    for (const id of ids) node.batch(5, 1, { ...HELD, stream: { ...STREAM, id } });
    const fetched = (command: typeof HAS_ROOM | typeof KEEPS_UP) => {
      const grafts = node.step(() => node.command(command).run(0)).sent("graftStream");
      return new Set(grafts.map(({ id }) => id));
    };
    expect(fetched(HAS_ROOM)).toEqual(new Set(ids.slice(0, 16)));
    expect(fetched(HAS_ROOM)).toEqual(new Set(ids.slice(16, 32)));
    expect(fetched(KEEPS_UP)).toEqual(new Set(ids.slice(32)));
  });

  test("fetches the stream of a publisher that is gone", () => {
    const node = declining().run(0).down(PUBLISHER, "failed").command(FULL);
    expect(node.timeline(0, /graft/)).toEqual(["@0 5: graft 1"]);
  });

  test("accepts batches again after it has reopened the topic", () => {
    const node = declining().subscribe(false).subscribe().batch(5, 1, HELD);
    expect(node.take(/received/)).toEqual(["received 101"]);
  });
});

test("a relay forwards the publisher's promise to hold a batch", () => {
  const node = subscriber([1]).batch(5, 1, { ...HELD, reach: 100 });
  expect(node.sent("run")[0]).toMatchObject({ to: 1, isHeld: true });
});

describe("a publisher", () => {
  const LARGE = { payloads: packed(1, 10_000) };
  const start = () => publisher([1]).publish(1, LARGE);
  const declined = (node = start()) => node.receive(1, { type: "streamDeclined", id: node.id });
  /** Evicts the log, and requests the first batch. */
  const refetch = (node: ScriptedPubSub) =>
    node
      .publish(100, { topic: "other" })
      .clear()
      .graft(1, 1)
      .take(/batch|gone/);

  test("promises to hold only what follows the first 8 KiB of a paced stream", () => {
    const promises = ({ history }: ScriptedPubSub) =>
      history.sent("run").filter(({ isHeld }) => isHeld === true).length;
    expect(promises(publisher([1]).publish(20))).toBe(4);
    expect(promises(start())).toBe(1);
    expect(promises(publisher([1]).publish(20, { ...LARGE, pace: "fastest" }))).toBe(0);
  });

  test("holds a recent batch until it is confirmed, because a notice may be in flight", () => {
    const node = start();
    expect(refetch(node)).toEqual(["1: batch 1"]);
    expect(refetch(node.echo(1))).toEqual(["1: gone 1"]);
  });

  test("waits 5 s for the confirmation of a paused direct receiver", () => {
    const node = start().silence(1).publish(100, { topic: "other" });
    expect(refetch(node.run(4900))).toEqual(["1: batch 1"]);
    expect(refetch(node.run(200))).toEqual(["1: gone 1"]);
  });

  test("holds an old batch only if it was declined", () => {
    expect(refetch(start().run(60_000))).toEqual(["1: gone 1"]);
    const node = declined().run(60_000);
    expect(refetch(node)).toEqual(["1: batch 1"]);
    expect(refetch(node.echo(1))).toEqual(["1: gone 1"]);
  });

  test("holds a declined batch while its subscriber is paused for 3 s", () => {
    const node = declined().receive(1, {
      type: "readersBehind",
      topic: "t",
      isAny: true,
      isAll: true,
    });
    expect(refetch(node.publish(100, { topic: "other" }).run(3000))).toEqual(["1: batch 1"]);
  });

  test("waits when its unconfirmed batches would fill two more logs", () => {
    const node = start().publish(250);
    expect(node.mustWait).toBe(false);
    expect(node.publish(50).mustWait).toBe(true);
    expect(node.clear().echo(1).take(/Free/)).toEqual(["subscribersFree"]);
    expect(node.mustWait).toBe(false);
  });

  test("announces its backlog to a subscriber that has declined a batch", () => {
    const node = declined(start().session("sessionFull", 1).publish(2, LARGE));
    expect(
      node
        .clear()
        .session("sessionFree", 1)
        .take(/batch|have/),
    ).toEqual(["1: have 3"]);
  });

  test("hands over what may be declined", () => {
    const multicasts = (node: ScriptedPubSub, topic?: string) =>
      node
        .command({ type: "handOver", topic, ticket: 1 })
        .history.sent()
        .filter(({ type }) => type === "streamMulticast");
    expect(multicasts(start())).toHaveLength(1);
    expect(multicasts(start().run(5000))).toEqual([]);
    expect(multicasts(declined().run(100_000), "t")).toHaveLength(1);
  });
});
