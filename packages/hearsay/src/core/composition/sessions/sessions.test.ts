/** Delivery, acknowledgements, back-pressure and the end of a session, against a scripted peer. */
import { describe, expect, test } from "vitest";
import { NEVER, NO_PEER } from "../../kernel/index.ts";
import { connected, FULL_BYTES, PEER_ID, piece, relayed } from "./test/scripted-sessions.ts";
import { ScriptedSessions, withRelays } from "./test/scripted-sessions.ts";
import { DATA, frameSize, SESSION_FRAME, SESSION_PING, writeFrame } from "./wire.ts";

const KIB = 1 << 10;
const MIB = 1 << 20;
const data = (node: ScriptedSessions, count: number, ...texts: string[]) =>
  node.from("b", "data", { count, pieces: texts.map((text) => piece(text)) });
const part = (node: ScriptedSessions, count: number, text: string, flow = 1) =>
  node.from("b", "data", { count, pieces: [piece(text, false, flow)] });
const recall = (node: ScriptedSessions, ticket: number) =>
  node.call((machine) => machine.recall(0, node.id("b"), ticket));
const dialing = () => new ScriptedSessions().members("b").post("x", { ticket: 1 }).clear();

describe("opening a session", () => {
  test("data waits for the link, and then for the peer's pong", () => {
    const node = new ScriptedSessions().post("x").post("y", { tenant: 1 });
    expect([node.take(), node.posters]).toEqual([["dial b"], [0, 1]]);
    expect(node.up("b").take()).toEqual(["ping 0 to b"]);
    expect(node.from("b", "pong").take()).toEqual(["data 0 [x, y] to b"]);
    expect(node.frames).toMatchObject([
      { from: 1, to: 0, isPaced: false, isAnswer: false },
      { from: 1, to: PEER_ID, isPaced: true, isAnswer: false },
    ]);
  });

  test("an opening ping gets a pong with its mark, but does not prove the route", () => {
    const node = dialing().up("b").clear();
    expect(node.from("b", "ping", { to: 0, count: 5 }).take()).toEqual(["pong 5 to b"]);
    expect(node.frames.at(-1)).toMatchObject({ to: PEER_ID, isPaced: false, isAnswer: true });
    expect(data(node, 0, "y").take()).toEqual(["received y from b", "data 0 [x] to b"]);
  });

  test("only a ping opens a session", () => {
    const node = new ScriptedSessions().up("b");
    for (const type of ["pong", "data", "rest", "reset"] as const) {
      expect([node.from("b", type).take(), node.sessionId()]).toEqual([[], 0]);
    }
    expect([node.from("b", "ping", { to: 9 }).take(), node.sessionId()]).toEqual([
      ["reset to b"],
      0,
    ]);
  });

  test("a frame for an unknown session gets a reset, unless it is a reset", () => {
    const node = connected().from("b", "data", { to: 9, pieces: [piece("x")] });
    expect(node.take()).toEqual(["reset to b"]);
    expect(node.frames.at(-1)).toMatchObject({ from: 9, to: PEER_ID });
    expect(node.from("b", "reset", { to: 9 }).from("b", "reset", { from: 9 }).take()).toEqual([]);
    const foreign = { from: 9, pieces: [piece("x")] };
    expect(node.from("b", "data", foreign).take()).toEqual(["reset to b"]);
  });

  test("a node that resets the peer's old session offers its new session at once", () => {
    const node = dialing().up("b").clear();
    expect(node.from("b", "data", { to: 9 }).take()).toEqual(["reset to b", "ping 0 to b"]);
  });

  test("a reset does not end a session whose other end is still unknown", () => {
    expect(dialing().up("b").clear().from("b", "reset").take()).toEqual([]);
  });

  test("an opening ping with a new id is checked with a ping, and only a reset ends the session", () => {
    const node = connected().from("b", "ping", { from: 9, to: 0 });
    expect(node.take()).toEqual(["ping 1 to b"]);
    expect(node.from("b", "reset").take()).toEqual(["sessionDown b replaced"]);
  });

  test("an opening ping acknowledges nothing", () => {
    const node = connected().post("x").from("b", "ping", { to: 0, received: 2 });
    expect(node.machine.unflushed()).toEqual(["b"]);
  });

  test("a node accepts 1024 sessions beyond the number of members, and any member's session", () => {
    const node = new ScriptedSessions().members("b");
    for (let i = 0; i < 1025; i++) node.up(`s${i}`).from(`s${i}`, "ping");
    expect(node.take().at(-1)).toBe("pong 0 to s1024");
    expect(node.up("c").from("c", "ping").take()).toEqual(["drop tooManySessions"]);
    expect(node.up("b").from("b", "ping").take()).toEqual(["pong 0 to b"]);
  });

  test("frames without a link, and relayed frames of unknown peers, are dropped", () => {
    const node = withRelays(new ScriptedSessions());
    node.from("b", "ping").from("b", "ping", { via: "r1" }).from("r1", "ping", { via: "r1" });
    expect(node.take()).toEqual(["drop noLink", "drop stranger", "drop stranger"]);
  });

  test("a node whose tenants use no sessions stores no members and sets no timer", () => {
    const { machine } = new ScriptedSessions({ usesSessions: false }).members("b").up("b");
    expect([machine.routes.members.size, machine.deadline]).toEqual([0, NEVER]);
  });
});

describe("receiving", () => {
  test("a repeated piece is delivered once, and a piece after a gap is dropped", () => {
    const node = data(data(data(connected(), 0, "x"), 0, "x", "y"), 3, "z");
    expect(node.take()).toEqual(["received x from b", "received y from b", "drop pieceAfterGap"]);
    expect(node.run(100).take()).toEqual(["ack 2 to b"]);
  });

  test.for([
    [["x"], 100],
    [["late"], 250],
    [["x", "late"], 100],
  ] as const)("the messages %j are acknowledged once, after %i ms", ([texts, ms]) => {
    const node = data(connected(), 0, ...texts).run(5000);
    expect(node.timesOf(`ack ${texts.length} to b`)).toEqual([ms]);
  });

  test("more data does not postpone an acknowledgement, and a repeat gets another", () => {
    const node = data(data(connected(), 0, "x").run(60), 1, "y").run(940);
    expect(data(node, 1, "late").run(1000).timesOf("ack 2 to b")).toEqual([100, 1100]);
  });

  test("an acknowledgement is not acknowledged, and data makes one unnecessary", () => {
    expect(connected().ack(1).run(500).take()).toEqual([]);
    const node = data(connected(), 0, "x").clear().post("y").run(500);
    expect([node.take(), node.frames.at(-1)?.received]).toEqual([["data 1 [y] to b"], 1]);
  });

  test("a frame on another route does not replace the acknowledgement", () => {
    const node = data(withRelays(connected()), 0, "x").from("b", "ping", { via: "r1" });
    expect(node.clear().run(100).take()).toEqual(["ack 1 to b"]);
  });

  test.for([
    [0, 0],
    [1, 100],
  ] as const)("128 KiB less %i bytes are acknowledged after %i ms", ([less, ms]) => {
    const text = "x".repeat(64 * KIB - 128 - frameSize([piece("")]));
    const node = data(data(connected(), 0, text), 1, text.slice(less)).run(500);
    expect(node.timesOf("ack 2 to b")).toEqual([ms]);
  });

  test("the end of a flush is acknowledged at once, and is not delivered", () => {
    expect(data(connected(), 0, "").take()).toEqual(["ack 1 to b"]);
  });

  test("pieces are joined by flow, and the transfer is timed from its first byte", () => {
    const node = connected().run(30);
    const b = node.id("b");
    node.link("b").frameSince = 10 as never;
    part(node, 0, "ab").link("b").frameSince = NEVER;
    part(node.run(20), 1, "cd", 2);
    const since = (text: string) => node.machine.arrivingSince([...piece(text).bytes]);
    expect(["a", "abc", "c", "ax"].map(since)).toEqual([10, 10, 50, NEVER]);
    expect(node.machine.transferMs(b)).toBe(0);
    expect(data(node, 2, "e").take()).toEqual(["received abe from b"]);
    expect([node.machine.transferMs(b), since("a"), since("c")]).toEqual([40, NEVER, 50]);
    node.link("b").isHeard = false;
    expect(since("c")).toBe(NEVER);
  });

  test("an incomplete frame counts as arriving on the route of the latest data", () => {
    const node = relayed();
    node.link("b").frameSince = 5 as never;
    node.link("r1").frameSince = 7 as never;
    expect(node.machine.arrivingSince([1])).toBe(5);
    node.from("b", "data", { via: "r1", pieces: [piece("x")] });
    expect(node.machine.arrivingSince([1])).toBe(7);
  });

  test("a new session does not continue a message of the old session", () => {
    const node = part(connected(), 0, "old").from("b", "reset").from("b", "ping").clear();
    expect(data(node, 0, "new").take()).toEqual(["received new from b"]);
  });

  test("more than 1 GiB of incomplete messages end the session, which frees them", () => {
    const node = connected();
    // The `slice` of a Buffer copies nothing, so the test needs little memory.
    const pieces = [{ flow: 1, bytes: new Uint8Array(MIB - 128), isLast: false }];
    const frame = Buffer.alloc(frameSize(pieces));
    const header = { kind: DATA, from: PEER_ID, to: node.sessionId(), received: 0 };
    data(part(node, 0, "a"), 1, "b");
    for (let i = 0; i < 1024; i++) {
      writeFrame({ ...header, count: 2 + i }, i === 0 ? pieces : [], frame, 0);
      node.call((machine) => machine.receive(node.id("b"), frame));
    }
    expect(node.take().at(-1)).toBe("ack 1026 to b");
    const ended = ["drop tooManyParts", "reset to b", "sessionDown b overLimit"];
    expect(part(node, 1026, "a").take()).toEqual(ended);
    expect(part(node.from("b", "ping").clear(), 0, "a").take()).toEqual([]);
  });
});

describe("sending", () => {
  test("a delayed message waits for its time, or for a message without a delay", () => {
    const node = connected().post("x", { delayMs: 30 }).run(10).post("y", { delayMs: 30 });
    expect(node.run(90).timesOf("data 1 [x, y] to b")).toEqual([30]);
    node.clear().post("z", { delayMs: 30 }).post("w");
    expect([node.take(), node.run(100).take()]).toEqual([["data 3 [z, w] to b"], []]);
  });

  test("the messages of consecutive inputs share a frame", () => {
    const node = connected();
    node.machine.post(0, node.id("b"), piece("x").bytes, 1, 0, 0);
    node.machine.settle(true);
    expect(node.post("y").take()).toEqual(["data 1 [x, y] to b"]);
  });

  test.for([
    [1000, 1000],
    [MIB, 64 * KIB],
  ] as const)("with maxFrameBytes %i, a relayed frame fits in %i bytes", ([maxFrameBytes, max]) => {
    const maximum = max - 18 - 258 - 8;
    const node = connected({ maxFrameBytes }).post(4 * KIB, { tenant: 1 });
    // A quick acknowledgement opens the window completely.
    const next = node.frames.at(-1)!.count + 1;
    node.ack(next).clear();
    expect(node.post(maximum + 30, { tenant: 1 }).take()).toEqual([
      `data ${next} [${maximum} bytes] to b`,
      `data ${next + 1} [30 bytes] to b`,
    ]);
  });

  test("a link with 128 KiB of unsent bytes gets no more data until it has drained", () => {
    const node = Object.assign(connected(), { hasSlowLinks: true });
    node.link("b").backlogBytes = 128 * KIB - 1 - frameSize([piece("x")]);
    expect(node.post("x").post("y").take()).toHaveLength(2);
    node.link("b").backlogBytes = 128 * KIB;
    expect(node.post("z").take()).toEqual([]);
    expect(node.drain("b").take()).toEqual(["data 3 [z] to b"]);
  });

  test("an acknowledgement opens a full window", () => {
    const node = connected().post(2 * MIB, { tenant: 1 });
    // The quick acknowledgement of the first flush has already opened the window a little.
    expect(node.take()).toEqual([1, 3, 5, 7].map((n) => `data ${n} [9600 bytes, ] to b`));
    expect(node.ack(3).take()).toHaveLength(16);
  });

  test("a flush is reported when the peer has acknowledged its end", () => {
    const node = connected().post("x").clear();
    node.call((machine) => machine.flush(1, node.id("b"), 7));
    expect([node.ack(2).take(), node.machine.unflushed()]).toEqual([["data 2 [] to b"], ["b"]]);
    expect([node.ack(3).take(), node.machine.unflushed()]).toEqual([["flushed b 7 for 1"], []]);
  });

  test("only an unsent message can be recalled", () => {
    const node = recall(dialing().post("y", { ticket: 2 }), 1);
    expect(node.take()).toEqual(["recalled b 1 false"]);
    expect(node.up("b").clear().from("b", "pong").take()).toEqual(["data 0 [y] to b"]);
    expect(recall(node, 2).take()).toEqual(["recalled b 2 true"]);
  });

  test("a recall or the end of an expectation opens no session", () => {
    const node = recall(new ScriptedSessions(), 1).expect("b", false).hurry();
    expect([node.take(), node.sessionId()]).toEqual([[], 0]);
  });

  test("a peer is silent since the dial, the first unacknowledged piece, or the latest progress", () => {
    const node = new ScriptedSessions().run(10).post("x").run(10);
    const since = () => node.machine.silentSince(node.id("b"));
    expect(since()).toBe(10);
    node.up("b").from("b", "pong").run(10).post("y").run(10).ack(0);
    expect(since()).toBe(20);
    node.ack(1).run(10).ack(1);
    expect(since()).toBe(40);
    node.ack(2);
    expect(since()).toBe(NEVER);
    node.run(10).post("z");
    expect(since()).toBe(60);
    node.run(10).down("b").run(10);
    expect(since()).toBe(70);
    node.up("b").from("b", "pong");
    expect(since()).toBe(80);
  });

  test.for([
    [8 * KIB - 1, 0],
    [8 * KIB, 1040],
  ] as const)("with %i bytes in flight, a peer is silent since %i", ([bytes, since]) => {
    const node = connected().post(100);
    node.post(bytes - 100 - 2 * 128, { tenant: 1 }).run(50);
    node.link("b").heardAt = 40;
    expect(node.machine.silentSince(node.id("b"))).toBe(since);
  });
});

describe("back-pressure", () => {
  const signals = (node: ScriptedSessions) =>
    node.take().filter((line) => line.startsWith("session"));

  test("a tenant is full once at its limit, and free once at half of it, in every cycle", () => {
    const node = connected();
    for (const first of [1, 4, 7]) {
      expect(signals(node.post(FULL_BYTES / 2 - 129).post(FULL_BYTES / 2 - 128))).toEqual([]);
      expect(signals(node.ack(first + 1).post(FULL_BYTES / 2 - 128))).toEqual(["sessionFull b"]);
      expect(signals(node.ack(first + 2))).toEqual(["sessionFree b"]);
      expect(signals(node.ack(first + 3))).toEqual([]);
    }
  });

  test("a tenant stays full above half of its limit, and does not affect another tenant", () => {
    const node = connected().post(5000, { tenant: 1 }).post(400);
    expect(signals(node)).toEqual([]);
    expect(signals(node.post(400).post(FULL_BYTES / 2 - 127))).toEqual(["sessionFull b"]);
    expect(signals(node.ack(4))).toEqual([]);
  });

  test("a message in several pieces is refunded exactly", () => {
    const node = connected({ maxFrameBytes: 500 }).post(800).ack(5);
    expect(signals(node.post(FULL_BYTES - 129).ack(10))).toEqual([]);
    expect(signals(node.post(FULL_BYTES - 128))).toEqual(["sessionFull b"]);
  });

  test("a recalled message is refunded", () => {
    const node = new ScriptedSessions().post(FULL_BYTES / 2 - 128).post(900, { ticket: 1 });
    expect(signals(recall(node, 1))).toEqual(["sessionFull b", "sessionFree b"]);
  });

  test.for([0, 1])("twice the limit and 128 MiB may wait, but no further byte: %i", (more) => {
    const node = new ScriptedSessions().post(2 * FULL_BYTES + 128 * MIB - 128 + more);
    expect(signals(node).slice(1)).toEqual(more === 0 ? [] : ["sessionDown b overLimit"]);
  });

  test("a session that exceeds its limit twice in one input ends once", () => {
    const node = new ScriptedSessions();
    node.machine.post(0, node.id("b"), new Uint8Array(129 * MIB), 1, 0, 0);
    expect(node.post("x").take()).toEqual(["sessionFull b", "sessionDown b overLimit"]);
    expect(node.peers.references).toBe(0);
  });
});

describe("the end of a session", () => {
  test.for([
    ["peerDown", "failed"],
    ["peerDown", "moved"],
    ["peerDown", "forgotten"],
    ["processExited", undefined],
  ] as const)("%s (%s) resets the session and closes its link", ([type, reason]) => {
    const node = connected().post("x", { ticket: 1 }).clear().signal(type, "b", { reason });
    expect(node.take()).toEqual(["reset to b", "sessionDown b dead", "close b"]);
  });

  test("other signals end no session", () => {
    const node = connected().signal("peerSuspected", "b");
    node
      .signal("processExited", "b", { peer: NO_PEER })
      .signal("peerDown", "b", { reason: "left" });
    expect([node.post("x").take(), node.machine.routes.members.size]).toEqual([
      ["data 1 [x] to b"],
      0,
    ]);
  });

  test("each tenant learns its own unsent tickets, and nothing of the session remains", () => {
    const node = dialing().post("y", { delayMs: 5 }).post("z", { ticket: 3 });
    node.post("w", { tenant: 1, ticket: 4 }).signal("peerDown", "b", { reason: "failed" });
    expect(node.take()).toEqual([
      "sessionDown b dead 1 3",
      "sessionDown b dead 4 for 1",
      "close b",
    ]);
    expect([node.peers.references, node.machine.routes.deadline]).toEqual([0, NEVER]);
    expect([node.run(30_000).take(), node.machine.deadline]).toEqual([[], NEVER]);
  });

  test("a tenant that has only flushed or expected learns of the end too", () => {
    const node = new ScriptedSessions().expect();
    node.call((machine) => machine.flush(1, node.id("b"), 1)).signal("processExited", "b");
    expect(node.take().slice(1, 3)).toEqual(["sessionDown b dead", "sessionDown b dead for 1"]);
  });

  test("the reset takes the session's route, or the direct link if there is no route", () => {
    expect(relayed().signal("processExited", "b").take()[0]).toBe("reset to b via r1");
    expect(dialing().up("b").clear().signal("processExited", "b").take()[0]).toBe("reset to b");
  });

  test("a tenant that posts while it learns of the end begins a new session on the same link", () => {
    const node = connected();
    node.onSessionDown = () => node.machine.post(0, node.id("b"), piece("x").bytes, 1, 0, 0);
    expect(node.signal("processExited", "b").take().slice(2)).toEqual(["ping 0 to b"]);
    expect(node.sessionId()).toBe(2);
  });

  test("a session that has ended does not finish the work of the same input", () => {
    const node = connected().post("x").down("b").run(20).clear();
    node.call((machine) => {
      machine.flush(0, node.id("b"), 1);
      machine.handleSignal({ type: "peerDown", peer: node.id("b"), reason: "failed" });
      machine.hurry(node.id("b"));
    });
    expect(node.run(5000).take()).toEqual(["sessionDown b dead", "close b"]);
  });

  test("the session of a non-member ends even if it has never had a link", () => {
    const node = new ScriptedSessions().expect().run(100_000);
    expect(node.timesOf("sessionDown b dead")).toEqual([60_000]);
  });

  test("a death takes effect before the next frame of the same input", () => {
    const node = connected();
    node.machine.handleSignal({ type: "peerDown", peer: node.id("b"), reason: "failed" });
    expect(data(node, 0, "x").take().at(-1)).toBe("drop noLink");
  });

  test("the session of a non-member ends after a minute without a link and without data", () => {
    const node = new ScriptedSessions().connect("b").connect("c").connect("d").members("d");
    node.up("e").from("e", "ping").expect("e").run(30_000);
    data(node, 0, "x").post("y", { to: "c" }).ack(2, "c").down("b").down("c").down("d");
    node.run(200_000);
    const times = ["b", "c", "d", "e"].map((name) => node.timesOf(`sessionDown ${name} dead`));
    expect(times).toEqual([[90_000], [90_000], [], []]);
  });
});

describe("a node without sessions that acts as a relay", () => {
  const ping = Uint8Array.of(SESSION_FRAME, SESSION_PING, ...new Uint8Array(16));
  const asked = () =>
    withRelays(new ScriptedSessions().members("b")).fromRelay("r1", "forward", "b", ping);

  test("dials the receiver, and reports a failed dial", () => {
    expect(asked().down("b").take()).toEqual(["dial b", "unreachable b to r1"]);
  });

  test("forwards the ping on the new link, and reports the end of that link", () => {
    expect(asked().up("b").down("b").take()).toEqual([
      "dial b",
      "forwarded r1 to b",
      "dropped b to r1",
    ]);
  });

  test("forgets the ping for a dead receiver", () => {
    expect(asked().signal("processExited", "b").take()).toEqual(["dial b", "close b"]);
  });
});
