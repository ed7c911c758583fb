/** Which links the sessions dial and close, within the limits on links, against scripted peers. */
import { describe, expect, test } from "vitest";
import { NEVER } from "../../kernel/index.ts";
import { connected, relayed, ScriptedSessions, withRelays } from "./test/scripted-sessions.ts";

const two = () => connected({ maxDialed: 2 }).run(10).connect("c").run(10);
const toD = (node: ScriptedSessions) => node.clear().post("x", { to: "d" });

describe("at the limit of dialed links", () => {
  test("the default limit is 512", () => {
    const node = new ScriptedSessions();
    for (let i = 0; i < 513; i++) node.post("x", { to: `p${i}` });
    expect(node.take()).toHaveLength(512);
  });

  test("the least recently used idle link is closed at once, with an announcement", () => {
    expect(toD(two()).take()).toEqual(["rest to b", "close b", "dial d"]);
    expect(toD(two().ack(1)).take()).toEqual(["rest to c", "close c", "dial d"]);
  });

  test("an idle link is closed before an expecting link, and that before a busy link", () => {
    expect(toD(two().expect()).take()).toContain("close c");
    const node = two().run(2000).post("x").run(10).ack(1, "c").expect("c");
    expect(toD(node).run(100).take()).toEqual(["rest to c", "close c", "dial d"]);
  });

  test("a busy link stays for 1.5 s after it came up, and peers take turns", () => {
    const node = new ScriptedSessions({ maxDialed: 1 }).post("x").run(100).up("b");
    toD(node).run(3100);
    expect([node.timesOf("dial d"), node.timesOf("dial b")]).toEqual([[1600], [3100]]);
    expect(node.timesOf("rest to b")).toEqual([]);
  });

  test("the earliest end of a time slice counts, and no timer remains afterwards", () => {
    const node = toD(two().post("x").post("x", { to: "c" }));
    expect(node.machine.pool.deadline).toBe(1500);
    expect(node.ack(2, "c").timesOf("dial d")).toEqual([20]);
    expect(node.machine.pool.deadline).toBe(NEVER);
  });

  test("a peer that waits for its turn causes no questions to relays", () => {
    const node = withRelays(connected({ maxDialed: 1 })).members("d");
    expect(toD(node.post("x")).run(1499).timesOf("ping 0 to d via r1")).toEqual([]);
  });

  test("a link that has ended, or that the peer has dialed, does not count", () => {
    expect(toD(connected({ maxDialed: 1 }).down("b")).take()).toEqual(["dial d"]);
    const crossed = new ScriptedSessions({ maxDialed: 1 }).post("x").up("b", true);
    expect(toD(crossed).take()).toEqual(["dial d"]);
    const node = new ScriptedSessions({ maxDialed: 1 }).up("c").from("c", "ping").run(10);
    expect(toD(node.connect("b")).take()).toEqual(["rest to b", "close b", "dial d"]);
  });

  test("a link that another tenant holds is only released", () => {
    const node = connected({ maxDialed: 1 });
    node.link("b").isShared = true;
    expect(toD(node).take()).toEqual(["release b", "dial d"]);
  });

  test.for(["idle", "dead"])(
    "a shared link whose peer is %s frees its slot and its reference",
    (state) => {
      const node = new ScriptedSessions({ maxDialed: 1 }).connect("b");
      node.link("b").isShared = true;
      if (state === "idle") node.run(60_000);
      else node.signal("processExited", "b");
      expect([node.timesOf("release b").length, node.machine.pool.isEmpty]).toEqual([1, true]);
      expect(toD(node).take()).toEqual(["dial d"]);
    },
  );

  test("a waiting peer is not dialed after it has died or has dialed this node", () => {
    const waiting = () => toD(new ScriptedSessions({ maxDialed: 1 }).post("x")).run(1000);
    expect(waiting().up("d").run(5000).timesOf("dial d")).toEqual([]);
    const node = waiting().signal("processExited", "d").signal("processExited", "b");
    expect([node.run(5000).timesOf("dial d"), node.peers.references]).toEqual([[], 0]);
  });

  test("the dial of a relay has a time slice too", () => {
    const node = new ScriptedSessions({ maxDialed: 1 }).members("b", "r1").post("x");
    expect(toD(node.down("b", "refused")).run(1499).timesOf("close r1")).toEqual([]);
  });
});

describe("at the node's limit of links", () => {
  const accepted = () => new ScriptedSessions({ maxLinks: 1 }).up("b").from("b", "ping").clear();

  test("a link that the peer has dialed is closed for a dial, or when the node asks", () => {
    expect(toD(accepted()).take()).toEqual(["rest to b", "close b", "dial d"]);
    const node = accepted().call((machine) => machine.pool.freeCapacity());
    expect(node.take()).toEqual(["rest to b", "close b"]);
  });

  test("a link that another tenant holds stays, and the dial waits", () => {
    const node = accepted();
    node.link("b").isShared = true;
    expect([toD(node).take(), node.down("b").take()]).toEqual([[], ["dial d"]]);
  });

  test("a link that carries relayed frames counts as busy", () => {
    const node = relayed().call((machine) => machine.pool.freeCapacity());
    expect(node.take()).toEqual(["rest to b", "close b"]);
    expect(node.call((machine) => machine.pool.freeCapacity()).take()).toEqual([]);
    const relay = withRelays(new ScriptedSessions()).fromRelay("r1", "forward").clear();
    const makeRoom = () => relay.call((machine) => machine.pool.freeCapacity());
    relay.run(1499);
    makeRoom().run(1);
    expect(makeRoom().timesOf("close r1")).toEqual([1500]);
  });
});

describe("an idle link", () => {
  test("is closed a minute after its last frame, and its session continues on a new link", () => {
    expect(connected().run(100_000).timesOf("close b")).toEqual([60_000]);
    const node = connected().run(1).ack(1).run(100_000);
    expect(node.timesOf("close b")).toEqual([90_000]);
    expect(node.clear().post("x").up("b").take()).toEqual(["dial b", "ping 1 to b"]);
  });

  test("stays if something is expected, or if the peer has dialed it", () => {
    expect(connected().expect().run(200_000).take()).toEqual([]);
    const node = new ScriptedSessions().up("b").from("b", "ping").clear();
    expect([node.run(200_000).take(), node.machine.pool.isEmpty]).toEqual([[], false]);
  });

  test("of a non-member leaves no reference and no timer", () => {
    const node = new ScriptedSessions().connect("b").run(200_000);
    expect([node.peers.references, node.machine.deadline]).toEqual([0, NEVER]);
  });
});
