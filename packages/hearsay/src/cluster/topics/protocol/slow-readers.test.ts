import { describe, expect, test } from "vitest";
import { publisher, subscriber } from "./test/scripted-pub-sub.ts";
import type { ScriptedPubSub } from "./test/scripted-pub-sub.ts";

const own = (behind: "none" | "some" | "all") => ({ type: "readers", topic: "t", behind }) as const;
const told = (isAny: boolean, isAll = false) =>
  ({ type: "readersBehind", topic: "t", isAny, isAll }) as const;
const waits = ({ machine }: ScriptedPubSub) =>
  (["slowest", "fastest"] as const).filter((pace) => machine.mustWaitForReaders("t", pace));

describe("a subscriber whose readers are behind", () => {
  test("tells the publisher of a relayed batch once, and then with each command", () => {
    const node = subscriber().command(own("some"));
    expect(node.take(/behind/)).toEqual([]);
    expect(
      node
        .batch(1, 1)
        .batch(1, 2)
        .take(/behind/),
    ).toEqual(["20: some behind"]);
    expect(node.command(own("all")).take(/behind/)).toEqual(["20: all behind"]);
    expect(
      node
        .command(own("none"))
        .batch(1, 3)
        .take(/behind/),
    ).toEqual(["20: none behind"]);
  });

  test("ends its request when it closes the topic", () => {
    const node = subscriber().command(own("all")).batch(1, 1).clear();
    expect(node.subscribe(false).take(/behind/)).toEqual(["20: none behind"]);
  });
});

describe("a publisher", () => {
  test("waits for any reader, or with the pace fastest only for all readers", () => {
    const node = publisher([1, 2]).publish();
    expect(waits(node.receive(1, told(true, true)))).toEqual(["slowest"]);
    expect(waits(node.receive(2, told(true)))).toEqual(["slowest"]);
    expect(waits(node.receive(2, told(true, true)))).toEqual(["slowest", "fastest"]);
    expect(waits(node.subscribe())).toEqual(["slowest"]);
    expect(waits(node.command(own("all")))).toEqual(["slowest", "fastest"]);
    expect(waits(node.receive(1, told(false)).receive(2, told(false)))).toEqual(["slowest"]);
    expect(waits(node.command(own("none")))).toEqual([]);
  });

  test("continues 5 s after the latest request, or when the subscriber is gone", () => {
    const node = () => publisher([1]).publish().receive(1, told(true));
    const renewed = node().run(1000).receive(1, told(true));
    expect([renewed.timeline(9000), waits(renewed)]).toEqual([["@5000 subscribersFree"], []]);
    expect(waits(node().down(1, "failed"))).toEqual([]);
    expect(waits(node().sessionDown(1, "refused"))).toEqual([]);
  });

  test("keeps no request for a topic on which it does not publish", () => {
    expect(waits(publisher([1]).receive(1, told(true)))).toEqual([]);
  });
});
