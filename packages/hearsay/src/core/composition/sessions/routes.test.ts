/** How a session finds a route, directly or through a relay, against scripted peers. */
import { describe, expect, test } from "vitest";
import { NEVER, NO_CHANNELS, NO_PEER, parseAddress } from "../../kernel/index.ts";
import { connected, piece, relayed } from "./test/scripted-sessions.ts";
import { ScriptedSessions, withRelays } from "./test/scripted-sessions.ts";

const dialing = (relays = 0) =>
  withRelays(new ScriptedSessions().members("b"), relays).post("x").clear();
const isRelayed = (node: ScriptedSessions) => node.machine.isRelayed(node.id("b"));
const viaRelays = (...numbers: number[]) => numbers.map((n) => `ping 0 to b via r${n}`);

describe("a direct link", () => {
  test("silence causes pings at growing intervals, but no retransmission and no end", () => {
    const node = connected().post("x").clear().run(17_000);
    expect(node.timesOf("ping 2 to b")).toEqual([1000, 2000, 3000, 5000, 8000, 12_000, 16_000]);
    expect(node.take()).toHaveLength(7);
  });

  test("progress postpones the ping, more data does not, and an idle session has no timer", () => {
    const node = connected().post("x").post("y").run(400).ack(2).run(400).post("z").run(700);
    expect(node.timesOf("ping 4 to b")).toEqual([1400]);
    expect(node.ack(4).clear().run(1000).machine.routes.deadline).toBe(NEVER);
    expect(node.take()).toEqual([]);
    expect(node.post("w").run(1000).timesOf("ping 5 to b")).toEqual([3500]);
  });

  test("a pong causes a retransmission only if pieces before its ping are missing", () => {
    const node = connected().post("x").post("y").run(1000).post("z").clear();
    expect(node.from("b", "pong", { count: 3, received: 3 }).take()).toEqual([]);
    node.run(1000).clear().from("b", "pong", { count: 4, received: 3 });
    expect(node.take()).toEqual(["data 3 [z] to b"]);
  });

  test("a new link gets the unacknowledged pieces again", () => {
    const node = connected().post("x").post("y").run(20).ack(2).clear().down("b").up("b");
    expect(node.take()).toEqual(["dial b", "ping 2 to b"]);
    const pong = { count: 2, received: 2 };
    expect(node.from("b", "pong", pong).take()).toEqual(["data 2 [y] to b"]);
  });

  test("dials of one peer are 20 ms apart, but a link that is up is used at once", () => {
    const broken = () => connected().post("x").run(5).down("b");
    expect(broken().run(100).timesOf("dial b")).toEqual([20]);
    expect(connected().down("b").up("b").post("x").take()).toEqual(["ping 1 to b"]);
  });

  test("a lost link is dialed again only while something is expected, until the peer answers", () => {
    expect(connected().down("b").run(5000).take()).toEqual([]);
    expect(connected().expect().expect("b", false).down("b").run(5000).take()).toEqual([]);
    const node = connected().expect().down("b").run(20).down("b").run(20);
    expect(node.timesOf("dial b")).toEqual([20, 40]);
    node.up("b").from("b", "pong").from("b", "rest").down("b");
    expect(node.clear().run(5000).take()).toEqual([]);
  });

  test("an announced close stops counting when the link carries data again", () => {
    const resting = () => connected().expect().run(20).from("b", "rest");
    expect(resting().ack(1).down("b").take()).toEqual(["dial b"]);
    const node = resting().post("x").down("b");
    expect(node.clear().down("b").run(20).take()).toEqual(["dial b"]);
  });

  test("a new expectation does not cancel an announced close", () => {
    expect(connected().from("b", "rest").expect().down("b").run(100).take()).toEqual([]);
  });

  test("a stalled link that ends is dialed at once, not in the next round", () => {
    expect(connected().post("x").run(1100).clear().down("b").take()).toEqual(["dial b"]);
  });

  test("an announced close does not prove a route", () => {
    expect(dialing().up("b").clear().from("b", "rest").take()).toEqual([]);
  });

  test("a search ends when its only message is recalled", () => {
    const node = new ScriptedSessions().post("x", { ticket: 1 });
    node.call((machine) => machine.recall(0, node.id("b"), 1)).run(1000);
    expect(node.machine.routes.deadline).toBe(NEVER);
  });
});

describe("a failed dial", () => {
  test.for([
    [false, [20, 20, 20]],
    [true, [100, 180, 1020]],
  ] as const)("is repeated with growing jitter (highest draws: %s)", ([drawsHigh, expected]) => {
    const node = Object.assign(dialing(), { drawsHigh });
    const pauses = Array.from({ length: 14 }, () => {
      const ms = node.down("b", "timedOut").machine.routes.deadline - node.now;
      expect(node.run(ms).take()).toEqual(["dial b"]);
      return ms;
    });
    expect([pauses[0], pauses[1], pauses[13]]).toEqual(expected);
  });

  test.for(["refused", "malformed", "undecryptable"] as const)(
    "with %s ends the session at once if there is no relay",
    (reason) => expect(dialing().down("b", reason).take()).toEqual(["sessionDown b refused"]),
  );

  test("ends the session of a non-member without asking relays", () => {
    const node = withRelays(new ScriptedSessions()).post("x").clear();
    expect(node.down("b", "refused").take()).toEqual(["sessionDown b refused"]);
  });

  test("ends the session of a member when all relays have failed", () => {
    const node = dialing(3).down("b", "refused");
    expect(node.take()).toEqual(viaRelays(1, 2, 3));
    expect(node.fromRelay("r1", "unreachable").down("r2").take()).toEqual([]);
    expect(node.fromRelay("r3", "unreachable").take()).toEqual(["sessionDown b refused"]);
  });

  test("ends the session a second after the refusal if one relay has confirmed it", () => {
    const node = dialing(3).run(300).down("b", "refused").fromRelay("r1", "unreachable");
    expect(node.down("r2").run(5000).timesOf("sessionDown b refused")).toEqual([1300]);
  });

  test("ends no session while the relays are silent, and they are asked once in a round", () => {
    const node = dialing(1).down("b", "refused").fromRelay("r1", "dropped").up("s");
    node.fromRelay("s", "unreachable").run(1500).down("b", "refused").run(500);
    expect(node.timesOf("ping 0 to b via r1")).toEqual([0, 1000, 2000]);
  });

  test("is forgotten when the link comes up, or fails in another way", () => {
    const refused = () => dialing(1).down("b", "refused");
    for (const node of [refused().up("b"), refused().run(1000).down("b", "timedOut")]) {
      expect(node.fromRelay("r1", "unreachable").run(3000).sessionId()).toBe(1);
    }
  });

  test("ends the session for the limit of links only if the node may have no link at all", () => {
    const node = new ScriptedSessions({ maxLinks: 0 }).post("x");
    expect(node.take()).toEqual(["sessionDown b overLimit"]);
    expect(dialing().down("b", "overLimit").run(20).take()).toEqual(["dial b"]);
    const full = new ScriptedSessions({ maxLinks: 1 }).post("x").up("c");
    expect(full.down("b", "overLimit").sessionId()).toBe(1);
  });
});

describe("asking relays", () => {
  test("three members are asked after a second, and the first pong chooses the route", () => {
    const node = dialing(5);
    expect([node.run(999).take(), node.run(1).take()]).toEqual([[], viaRelays(1, 2, 3)]);
    expect(isRelayed(node)).toBe(false);
    node.from("b", "pong", { via: "r2" }).from("b", "pong", { via: "r1" });
    expect([node.take(), isRelayed(node)]).toEqual([["data 0 [x] to b via r2"], true]);
  });

  test("a member without hearsay's protocols is not asked", () => {
    const node = dialing(2);
    node.peers.setChannels(node.id("r1"), NO_CHANNELS);
    expect(node.run(1000).take()).toEqual(viaRelays(2));
  });

  test("a relay without a link is dialed, and gets the ping when its link is up", () => {
    const node = dialing().members("r1").run(1000);
    expect([node.take(), node.up("s").up("r1").take()]).toEqual([["dial r1"], viaRelays(1)]);
  });

  test.for([
    [2, 1000],
    [3, 2000],
    [8, 2000],
    [9, 35_000],
  ] as const)("with %i linked members, another member is first dialed at %i ms", ([count, at]) => {
    const node = withRelays(new ScriptedSessions().members("b", "far"), count).post("x");
    expect(node.run(40_000).timesOf("dial far")).toEqual([at]);
  });

  test("an acknowledgement through a relay does not end the search", () => {
    const node = withRelays(connected()).post("x").post("y").run(1500);
    node.from("b", "data", { via: "r1", received: 2 }).run(500);
    expect(node.timesOf("ping 3 to b")).toEqual([1000, 2000]);
  });

  test.for([
    ["frame", 499, false],
    ["message", 499, false],
    ["message", 500, true],
    ["nothing", 0, true],
  ] as const)(
    "with a partial %s on a direct link that is quiet for %i ms, a relay is used: %s",
    ([partial, quietMs, isUsed]) => {
      const node = withRelays(connected()).post("x").run(1000);
      if (partial === "frame") node.link("b").frameSince = node.now;
      if (partial === "message") node.from("b", "data", { pieces: [piece("a", false)] });
      node.link("b").heardAt = node.now - quietMs;
      expect(isRelayed(node.from("b", "pong", { via: "r1" }))).toBe(isUsed);
    },
  );

  test("a node follows its peer to a relay for new data, but not for repeated data", () => {
    const node = withRelays(connected(), 2).from("b", "data", { pieces: [piece("x")] });
    expect(isRelayed(node.from("b", "data", { via: "r1", pieces: [piece("x")] }))).toBe(false);
    node.from("b", "data", { via: "r1", count: 1, pieces: [piece("y")] });
    node.from("b", "data", { via: "r2", count: 2, pieces: [piece("z")] }).clear();
    expect(node.post("w").run(100).take()).toEqual(["data 1 [w] to b via r1", "ack 3 to b via r2"]);
  });

  test("a relayed name means the member, or else a peer with a session or a link", () => {
    const node = new ScriptedSessions().expect("b").up("c");
    const { routes } = node.machine;
    node.id("d");
    const named = ["b", "c", "d"].map((name) => routes.peerNamed(name));
    expect(named).toEqual([node.id("b"), node.id("c"), NO_PEER]);
    const moved = node.peers.intern("b", parseAddress("10.0.0.2:1"));
    expect(node.signal("peerUp", "b", { peer: moved }).machine.routes.peerNamed("b")).toBe(moved);
  });
});

describe("a relayed session", () => {
  const checks = (node: ScriptedSessions, count: number) => {
    for (let i = 0; i < count; i++) node.run(1000).from("b", "pong", { via: "r1", count: 2 });
    return node;
  };

  test("tests both routes every second, and returns to the direct link when it answers", () => {
    const node = relayed().run(1000);
    expect(node.take()).toEqual(["ping 2 to b", "ping 2 to b via r1"]);
    expect(node.post("y").clear().from("b", "pong").take()).toEqual(["data 2 [y] to b"]);
  });

  test("tests a new direct link at once", () => {
    expect(relayed().down("b").up("b").take()).toEqual(["ping 2 to b"]);
  });

  test("reports the link once after three checks that only the relay has answered", () => {
    const node = checks(relayed(), 2);
    expect(node.machine.routes.brokenLinks()).toEqual([]);
    expect(checks(node, 1).machine.routes.brokenLinks()).toEqual([{ member: "b", relay: "r1" }]);
    checks(node, 1).run(3000);
    expect(node.timesOf("linkBroken b r1")).toEqual([4000]);
    expect(node.timesOf("dropIfSilent b")).toEqual([4000, 5000, 6000]);
    expect(node.from("b", "pong").machine.routes.brokenLinks()).toEqual([]);
    node.from("b", "data", { via: "r1", pieces: [piece("x")] });
    expect(node.machine.routes.brokenLinks()).toEqual([]);
  });

  test("reports nothing while the relay is silent too", () => {
    expect(relayed().run(10_000).timesOf("linkBroken b r1")).toEqual([]);
  });

  test("gives up its route after an idle minute", () => {
    const node = checks(relayed(), 59);
    expect([isRelayed(node), isRelayed(node.run(1000))]).toEqual([true, false]);
    expect(node.machine.routes.deadline).toBe(NEVER);
    expect(node.clear().post("y").take()).toEqual(["ping 2 to b"]);
  });

  test.for<[string, (node: ScriptedSessions) => ScriptedSessions]>([
    ["loses its link", (node) => node.down("r1")],
    ["drops a frame", (node) => node.fromRelay("r1", "dropped")],
    ["cannot reach the peer", (node) => node.fromRelay("r1", "unreachable")],
    ["dies", (node) => node.signal("peerDown", "r1", { reason: "failed" })],
  ])("gives up a relay that %s, and probes the peer if something is expected", ([, fail]) => {
    const idle = fail(relayed());
    expect([isRelayed(idle), idle.timesOf("ping 2 to b")]).toEqual([false, []]);
    expect(fail(relayed().expect()).timesOf("ping 2 to b")).toEqual([1000]);
  });

  test("stops probing a peer that has answered after the loss of a relay", () => {
    const node = relayed().expect().fromRelay("r1", "dropped").run(1000);
    node.from("b", "pong", { via: "r1", count: 2 }).run(60_000);
    expect(node.machine.routes.deadline).toBe(NEVER);
  });

  test("asks relays without a wait after it has lost a relay that worked", () => {
    const node = checks(relayed(), 1).post("y").clear().fromRelay("r1", "dropped");
    expect(node.take()).toEqual(["ping 2 to b", "ping 2 to b via r1"]);
  });

  test("pings behind its data when the relay stalls, and survives a refused dial", () => {
    const node = relayed().down("b").post("y").run(1000);
    expect(node.timesOf("ping 3 to b via r1")).toEqual([2000, 2000]);
    node.signal("peerDown", "r1", { reason: "left" }).signal("peerDown", "b", { reason: "left" });
    expect(isRelayed(node.down("b", "refused"))).toBe(true);
  });
});

describe("a slow line", () => {
  const PING = "ping 1 to b via r1";
  const bulk = (node: ScriptedSessions, count: number) =>
    node.from("b", "data", { count, pieces: [piece("x".repeat(2000))] });

  test("asks relays only after three of the recent pauses, while bulk data is in flight", () => {
    const node = withRelays(connected()).post(1e6, { tenant: 1 }).run(900).ack(3).run(5000);
    expect(node.timesOf("ping 3 to b via r1")[0]).toBe(900 + 3 * 900);
  });

  test("keeps the fast failover for small messages", () => {
    const node = withRelays(connected()).post("x").run(900).ack(2).post("y").run(5000);
    expect(node.timesOf("ping 2 to b via r1")[0]).toBe(900 + 1000);
  });

  test("takes bulk data from the peer for progress, but not small messages", () => {
    const node = withRelays(connected()).post("x").run(800);
    bulk(bulk(node, 0).run(800), 1).run(800);
    node.from("b", "data", { count: 2, pieces: [piece("y")] }).run(800);
    expect(node.timesOf(PING)).toEqual([1600 + 1000]);
  });

  test("reports a broken link only after 15 s of silence, if bulk data was slow", () => {
    const node = withRelays(connected()).post(1e6, { tenant: 1 }).run(900).ack(3).run(3000);
    for (let i = 0; i < 20; i++)
      node.from("b", "pong", { via: "r1", count: 3, received: 3 }).run(1000);
    expect(node.timesOf("linkBroken b r1")).toEqual([900 + 15_000 + 2000]);
  });

  test("does not follow late data back to a relay that it has just left", () => {
    const node = relayed().from("b", "pong", { received: 2 }).run(999);
    node.from("b", "data", { via: "r1", count: 0, pieces: [piece("x")] });
    expect(isRelayed(node)).toBe(false);
    node.run(1).from("b", "data", { via: "r1", count: 1, pieces: [piece("x")] });
    expect(isRelayed(node)).toBe(true);
  });
});

describe("the wait before relays are asked", () => {
  /** The peer answers directly, just after relays were asked. Returns how long the node waited. */
  function falseAlarm(node: ScriptedSessions, afterMs: number): number {
    const start = node.run(afterMs).clear().post("x").now;
    const { count } = node.frames.at(-1)!;
    while (node.timesOf(`ping ${count} to b via r1`).length === 0 && node.now < start + 9000) {
      node.run(1000);
    }
    return node.ack(count + 1).now - start;
  }

  test("doubles with repeated false alarms up to four seconds, and is reset after 20 s", () => {
    const node = withRelays(connected());
    // Relays are asked only in a round, and the rounds begin after 1, 2, 3 and 5 seconds.
    const waits = [0, 0, 0, 0, 0, 18_000, 19_000, 0].map((ms) => falseAlarm(node, ms));
    expect(waits).toEqual([1000, 1000, 2000, 5000, 5000, 2000, 1000, 1000]);
  });

  test("grows after the brief use of a relay, but only once within one wait", () => {
    const node = withRelays(connected());
    let count = 0;
    const detour = () =>
      node.from("b", "data", { via: "r1", count: count++, pieces: [piece("x")] }).from("b", "pong");
    detour().run(1000);
    detour();
    detour();
    expect(falseAlarm(node, 0)).toBe(2000);
  });

  test("does not grow when a link that was broken works again", () => {
    const node = withRelays(connected());
    falseAlarm(node, 0);
    node.from("b", "data", { via: "r1", pieces: [piece("x")] });
    for (let i = 0; i < 3; i++) node.run(1000).from("b", "pong", { via: "r1", count: 2 });
    expect(falseAlarm(node.from("b", "pong"), 0)).toBe(1000);
  });

  test("is skipped by `hurry`, which asks relays once", () => {
    expect(dialing(1).hurry().hurry().take()).toEqual(viaRelays(1));
    expect(withRelays(connected()).hurry().take()).toEqual([]);
  });

  test("is not skipped after repeated false alarms", () => {
    const node = withRelays(connected());
    falseAlarm(node, 0);
    falseAlarm(node, 0);
    expect(node.post("x").clear().hurry().take()).toEqual([]);
  });

  test("`hurry` allows two round trips on a link, and four for a dial", () => {
    const hurried = (node: ScriptedSessions) =>
      Object.assign(node, { roundTripMs: 100 }).run(50).hurry();
    expect(hurried(dialing(1)).run(900).timesOf("ping 0 to b via r1")).toEqual([400]);
    const linked = () => hurried(withRelays(connected()).post("x").post("y"));
    expect(linked().run(900).timesOf("ping 1 to b via r1")).toEqual([200]);
    expect(linked().clear().ack(2).run(900).take()).toEqual([]);
    expect(hurried(dialing(1)).up("b").from("b", "pong").clear().run(900).take()).toEqual([]);
    expect(linked().from("b", "reset").machine.routes.deadline).toBe(NEVER);
  });
});
