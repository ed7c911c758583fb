/**
 * The rules of `Channels`, against scripted members. A `channelDown` line has the channel, the
 * member, the reason, whether the conversation was up, and the number of lost values.
 */
import { describe, expect, test } from "vitest";
import { NEVER, parseChannels } from "../../../core/kernel/index.ts";
import { ScriptedChannels, valueOf } from "./test/scripted-channels.ts";

const MIB = 1 << 20;
const offered = () => new ScriptedChannels().up("b").open().clear();
const opens = (node: ScriptedChannels, number = 7, label = "b", name = "c") =>
  node.receive(label, { type: "open", number, name });
/** The channel `c` is up with `b`. This node's direction has the number 1, and that of `b` has 7. */
const up = () => opens(offered()).clear();
const receive = (node: ScriptedChannels, bytes: number, number = 7) =>
  node.receive("b", { type: "value", number, ...valueOf(bytes) });
const handle = (node: ScriptedChannels, count: number, bytes: number, direction = 7) =>
  node.command({ type: "take", conversation: 1, direction, count, bytes });
const taken = (node: ScriptedChannels, count: number, bytes: number) =>
  node.receive("b", { type: "taken", number: 1, count, bytes });
const ask = (node: ScriptedChannels, count: number) =>
  node.receive("b", { type: "ask", number: 7, count });
const ends = (node: ScriptedChannels, reason: string, label = "b") =>
  node.session("sessionDown", label, { reason });
const refusal = (node: ScriptedChannels, member = "b") => node.machine.refusalOf("c", member)?.[0];

describe("opening", () => {
  test("a channel is offered once to each capable member, also to a later member", () => {
    const node = new ScriptedChannels().up("b", "old").open().open().up("b");
    expect([node.take(), node.machine.capableMembers]).toEqual([["b: open 1 c"], 1]);
    expect(node.up("d").signal("peerSuspected", "e").take()).toEqual(["d: open 2 c"]);
    node.peers.setChannels(node.peer("old"), parseChannels("m"));
    expect(node.signal("channelsLearnt", "old").take()).toEqual(["old: open 3 c"]);
    const numbers = (member?: string) =>
      node.machine.conversationsOf("c", member).map(({ number }) => number);
    expect([numbers(), numbers("d"), numbers("e")]).toEqual([[1, 2, 3], [2], []]);
  });

  test("a peer's offer brings the channel up, and is answered unless the offers crossed", () => {
    expect(opens(offered()).take()).toEqual(["expect b true", "channelUp c b"]);
    expect(opens(up(), 7, "d").take()).toEqual(["d: open 2 c", "expect d true", "channelUp c d"]);
  });

  test("an offer of a channel that is not open is declined", () => {
    expect(opens(up(), 8, "b", "other").take()).toEqual(["b: decline 8"]);
  });

  test("an offer with the number 0, with a used number, or outside a session is dropped", () => {
    const node = opens(opens(up(), 0), 7).receive("b", { type: "end", number: 7 }, "link");
    expect(node.take()).toEqual(["drop malformed", "drop malformed", "drop notLinked"]);
  });

  test("a member at a new address replaces the conversation", () => {
    const replaced = ["expect b false", "channelDown c b replaced true 0", "b': open 2 c"];
    expect(up().up("b'").take()).toEqual(replaced);
    expect(opens(up(), 7, "b'").take()).toEqual([...replaced, "expect b' true", "channelUp c b"]);
  });

  test("a second offer restarts only the incoming direction", () => {
    const node = ask(handle(receive(up().send(200), 200), 1, 200), 2).clear();
    const restarted = ["channelDown c b closed true 0", "expect b true", "channelUp c b"];
    expect(opens(node, 8).run(100).take()).toEqual(restarted);
    expect(handle(receive(node, 200), 1, 200).run(100).take()).toEqual([]);
    expect(handle(node, 2, 300, 8).take()).toEqual([]);
    expect(node.run(20).take()).toEqual(["b: taken 8 2 300"]);
    expect(ends(node, "dead").take().at(-1)).toBe("channelDown c b dead true 1");
  });
});

describe("sending", () => {
  test("each conversation has its own flow, and a value goes to one member or to all", () => {
    const node = up().up("d").clear();
    expect(node.send(200, "d").take()).toEqual(["d: value 2 in flow 3"]);
    expect(node.send(200).take()).toEqual(["b: value 1 in flow 2", "d: value 2 in flow 3"]);
  });

  test("a value for a member that has declined offers the channel again", () => {
    const node = offered().receive("b", { type: "decline", number: 1 }).clear().run(5000);
    expect(node.send(200).take()).toEqual([]);
    expect(node.send(200, "b").take()).toEqual(["b: open 2 c", "b: value 2 in flow 3"]);
  });

  test("a value for an unknown or incapable member, or on a closed channel, is refused", () => {
    const node = opens(up().up("old"), 7, "d").clear();
    const codes = ["x", "old", "b", "d"].map((member) => refusal(node, member));
    expect(codes).toEqual(["ERR_UNKNOWN_MEMBER", "ERR_PEER_INCAPABLE", undefined, undefined]);
    expect(node.send(200, "x").take()).toEqual(["drop channelRefused"]);
    node.command({ type: "close", name: "c" }).clear();
    expect(node.send(200, "b").send(200).take()).toEqual(["drop channelRefused"]);
  });

  test("a sender waits from 1 MiB of unhandled bytes, and reports count cumulatively", () => {
    const node = up();
    const hasRoom = () => node.machine.hasCapacity(node.machine.conversationsOf("c")[0]!);
    node.send(MIB - 129).command({ type: "send", name: "c", payload: undefined, isJson: false });
    expect(hasRoom()).toBe(true);
    expect(taken(node.clear(), 1, 200).take()).toEqual(["channelProgress c"]);
    taken(node.send(301), 1, 300);
    expect(hasRoom()).toBe(false);
    taken(node, 1, 301);
    expect(hasRoom()).toBe(true);
  });

  test("a member cannot report more than was sent", () => {
    const [one] = taken(up().send(200), 5, 900).machine.conversationsOf("c");
    expect(one).toMatchObject({ handled: 1, handledBytes: 200 });
  });

  test("a value is refused from 64 MiB of unhandled bytes, until some are handled", () => {
    const node = up().send(64 * MIB);
    expect(refusal(node)).toBe("ERR_QUEUE_FULL");
    expect(node.clear().send(200, "b").take()).toEqual(["drop channelRefused"]);
    expect(refusal(taken(node, 0, 1))).toBeUndefined();
  });

  test("a full session refuses values until it is free or has ended", () => {
    const full = () => up().up("d").session("sessionFull", "b");
    expect([refusal(full()), refusal(full(), "d")]).toEqual(["ERR_QUEUE_FULL", undefined]);
    expect(refusal(full().session("sessionFree", "b"))).toBeUndefined();
    expect(refusal(ends(full(), "dead"))).toBeUndefined();
    expect(full().machine.wire.sessions?.fullBytes).toBe(256 * MIB);
  });

  test("publishing drops only the member that is too far behind, for a second", () => {
    const node = up().up("d");
    expect(
      node
        .send(64 * MIB, "b")
        .clear()
        .send(200)
        .take(),
    ).toEqual([
      "b: end 1 true",
      "expect b false",
      "channelDown c b overLimit true 1",
      "d: value 2 in flow 3",
    ]);
    expect([node.run(999).take(), node.run(1).take()]).toEqual([[], ["b: open 3 c"]]);
  });

  test("a member that was dropped for a full session is offered the channel when it is free", () => {
    const node = up().session("sessionFull", "b").send(200);
    expect([node.take()[0], node.run(2500).take()]).toEqual(["b: end 1 true", []]);
    node.session("sessionFree", "b");
    expect([node.run(499).take(), node.run(1).take()]).toEqual([[], ["b: open 2 c"]]);
  });

  test("a dropped non-member is not offered the channel again", () => {
    const node = up().down("b").session("sessionFull", "b").send(200);
    expect(node.machine.deadline).toBe(NEVER);
  });

  test("a request for a report names the number of sent values", () => {
    const node = taken(up().send(200).send(200), 1, 200).clear();
    expect(node.command({ type: "ask", conversations: [9, 1] }).take()).toEqual(["b: ask 1 2"]);
  });
});

describe("receiving", () => {
  test("a value is delivered with its content, its size and both numbers", () => {
    const content = { payload: Uint8Array.of(49), isJson: true };
    const [effect] = up().receive("b", { type: "value", number: 7, ...content }).log.effects;
    const origin = { name: "c", member: "b", conversation: 1, direction: 7 };
    const event = { type: "channelValue", ...origin, ...content, bytes: 129 };
    expect(effect).toEqual({ type: "notify", event });
  });

  test("messages for another peer's conversation, or for an unknown one, are ignored", () => {
    const node = up().receive("d", { type: "decline", number: 1 });
    expect(receive(node.receive("d", { type: "end", number: 7 }), 200, 1).take()).toEqual([]);
  });

  test("handled values share one report, 20 ms after the first", () => {
    const node = handle(handle(up(), 1, 200).run(10), 2, 300);
    expect([node.run(9).take(), node.run(1).take()]).toEqual([[], ["b: taken 7 3 500"]]);
    expect(node.machine.deadline).toBe(NEVER);
  });

  test("another timer does not bring a report forward", () => {
    const node = ends(up().up("d"), "dead", "d").run(990).clear();
    expect(handle(node, 1, 200).run(10).take()).toEqual(["d: open 3 c"]);
  });

  test("each quarter of the window is reported at once, and only once", () => {
    const node = up();
    for (const n of [1, 2]) {
      expect(handle(node, 1, MIB / 4 - 1).take()).toEqual([]);
      expect(handle(node, 1, 1).take()).toEqual([`b: taken 7 ${2 * n} ${(n * MIB) / 4}`]);
    }
    expect(node.run(100).take()).toEqual([]);
  });

  test("a request is answered as soon as its values are handled, and then forgotten", () => {
    expect(ask(handle(up(), 1, 200), 1).take()).toEqual(["b: taken 7 1 200"]);
    const node = handle(ask(up(), 2), 1, 200);
    expect([node.take(), node.run(20).take()]).toEqual([[], ["b: taken 7 1 200"]]);
    expect(handle(node, 1, 200).take()).toEqual(["b: taken 7 2 400"]);
    expect(handle(node, 1, 200).take()).toEqual([]);
  });

  test("a sender is dropped beyond its backlog and one largest value", () => {
    const node = handle(receive(up(), 500), 1, 500);
    receive(receive(receive(node, 64 * MIB), 64 * MIB), 128);
    expect(node.take().at(-1)).toBe("channelValue c b 1 7 128");
    expect(receive(handle(node, 1, 128), 129).take()).toEqual([
      "b: taken 7 2 628",
      "b: end 1 true",
      "expect b false",
      "channelDown c b overLimit true 0",
    ]);
    expect(node.run(1000).take()).toEqual(["b: open 2 c"]);
  });
});

describe("ending", () => {
  test("closing reports the handled values first, counts the lost ones, and leaves nothing", () => {
    const node = handle(taken(up().send(200).send(200).send(200), 1, 200), 1, 300).clear();
    expect(node.command({ type: "close", name: "c" }).take()).toEqual([
      "b: taken 7 1 300",
      "b: end 1",
      "expect b false",
      "channelDown c b closed true 2",
    ]);
    taken(handle(receive(node, 200), 1, 200), 2, 400).up("d");
    expect(opens(node.run(5000)).take()).toEqual(["b: decline 7"]);
  });

  test.for([
    [undefined, "closed"],
    [false, "closed"],
    [true, "dropped"],
  ] as const)(
    "an end with isDropped %s is reported as %s, and not answered",
    ([isDropped, why]) => {
      const node = handle(up(), 1, 200).receive("b", { type: "end", number: 7, isDropped });
      expect(node.run(5000).take()).toEqual(["expect b false", `channelDown c b ${why} true 0`]);
    },
  );

  test.for([
    [undefined, 0],
    ["b", 1],
  ] as const)("a decline after a value to %s reports %i lost values", ([to, lost]) => {
    const node = offered().send(200, to).clear().receive("b", { type: "decline", number: 1 });
    expect(node.take()).toEqual([`channelDown c b notOpen false ${lost}`]);
  });

  test("a peer is expected until its last conversation has ended", () => {
    const node = opens(up().open("e"), 8, "b", "e").clear();
    expect(node.receive("b", { type: "end", number: 7 }).take()).not.toContain("expect b false");
    expect(node.receive("b", { type: "end", number: 8 }).take()).toContain("expect b false");
  });

  test("a replaced session ends only that peer's conversations, and reopens them at once", () => {
    const node = offered().open("e").up("d").clear();
    expect(ends(node, "replaced").take()).toEqual([
      "channelDown c b replaced false 0",
      "channelDown e b replaced false 0",
      "b: open 5 c",
      "b: open 6 e",
    ]);
    expect(node.machine.deadline).toBe(NEVER);
  });

  test("after any other end, the channel is offered a second later, and only to a member", () => {
    const node = ends(up(), "refused").clear();
    expect([node.run(999).take(), node.run(1).take()]).toEqual([[], ["b: open 2 c"]]);
    expect(ends(up(), "refused").down("b").machine.deadline).toBe(NEVER);
    expect(ends(up().down("b"), "dead").machine.deadline).toBe(NEVER);
    expect(ends(up().up("b'").clear(), "replaced").take()).toEqual([]);
  });
});

describe("a flush", () => {
  const flush = (node: ScriptedChannels, id: number, member: string) =>
    node.command({ type: "flush", id, member });

  test("of an unknown or incapable member completes at once", () => {
    const node = flush(flush(new ScriptedChannels().up("old"), 1, "x"), 2, "old");
    expect(node.take()).toEqual(["memberFlushed 1", "memberFlushed 2"]);
  });

  test("completes once, when it is acknowledged or its own session ends", () => {
    const node = flush(flush(flush(new ScriptedChannels().up("b", "d"), 1, "b"), 2, "b"), 3, "d");
    expect(node.take()).toEqual(["flush b 1", "flush b 2", "flush d 3"]);
    expect(node.session("flushed", "b", { ticket: 1 }).take()).toEqual(["memberFlushed 1"]);
    expect(ends(node, "dead").take()).toEqual(["memberFlushed 2"]);
  });
});
