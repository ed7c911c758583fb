import { describe, expect, test, vi } from "vitest";
import type { RingOptions } from "../../agreement/api/ring-options.ts";
import { agreed, DRAINING, MAJORITY, ScriptedRingNode, voter } from "../../test/scripted-node.ts";
import { Halts } from "./halts.ts";
import type { RingChange } from "./ring-change.ts";

const KEYS = Array.from({ length: 20 }, (_, i) => `key ${i}`);

function setUp(options: RingOptions = {}) {
  const node = new ScriptedRingNode();
  const ring = node.rings.open("r", options);
  const changes: RingChange[] = [];
  ring.watch((change) => changes.push(change));
  const mine = () => KEYS.filter((key) => ring.isMine(key));
  return { node, clock: node.clock, rings: node.rings, ring, changes, mine };
}

describe("owners", () => {
  test("reads see new members at once, and watchers get one change for all", async () => {
    const { node, clock, rings, ring, changes } = setUp();
    expect([rings.named("r") === ring, rings.followed("other").members]).toEqual([true, ["a"]]);
    node.see("b");
    node.see("c");
    expect([ring.members.join(""), rings.followed("other").members.join("")]).toEqual([
      "abc",
      "abc",
    ]);
    await clock.advance();
    const moves = KEYS.map((key) =>
      ring.isMine(key) ? undefined : { from: "a", to: ring.owner(key) },
    );
    expect(KEYS.map((key) => changes[0]?.moveOf(key))).toEqual(moves);
    for (const [name, state, type] of [
      ["b", "suspect", "suspect"],
      ["b", "dead", "fail"],
      ["c", "left", "leave"],
    ] as const) {
      node.see(name, { state }, type);
      await clock.advance();
    }
    expect(changes).toMatchObject([
      { joined: ["b", "c"], left: [] },
      { joined: [], left: ["b"] },
      { left: ["c"] },
    ]);
  });

  test("a draining node gives up its keys, unless a live member would not know that", async () => {
    const { node, clock, changes, mine } = setUp();
    node.see("b");
    await clock.advance();
    node.see("a", DRAINING, "update");
    await clock.advance();
    expect([mine(), changes.length]).toEqual([[], 2]);
    node.see("old", { meta: undefined });
    expect(mine()).not.toEqual([]);
    node.see("old", { meta: undefined, state: "dead" }, "fail");
    node.see("serf", { meta: undefined, channels: 0 });
    expect(mine()).toEqual([]);
    node.see("a", {}, "update");
    expect(mine()).not.toEqual([]);
  });

  test.for(["all", "majority"] as const)(
    "a leaving node gives up its keys at once: %s",
    async (policy) => {
      const { node, rings, ring, mine } = setUp({ policy });
      node.see("b");
      await node.change(agreed([voter("a"), voter("b")]));
      expect(mine()).not.toEqual([]);
      rings.leave();
      expect([mine(), ring.members]).toEqual([[], ["b"]]);
    },
  );

  test("a lease ends without an event, and watchers learn of it with the next event", async () => {
    const { node, ring, changes, mine } = setUp(MAJORITY);
    await node.change(agreed([voter("a")]));
    node.mayAct = false;
    expect(mine()).toEqual([]);
    expect(() => ring.owners("k", 2)).toThrow(
      expect.objectContaining({ code: "ERR_NO_OWNER", received: "minority" }),
    );
    await node.change();
    expect(changes.map(({ hasOwners }) => hasOwners)).toEqual([true, false]);
  });

  test("watchers learn when a commit gives this node the keys that were held back", async () => {
    const { node, changes, mine } = setUp(MAJORITY);
    const next = agreed([voter("a")]);
    await node.change({ ...next, committed: [voter("a"), voter("b")] });
    expect(mine()).not.toEqual(KEYS);
    await node.change(next);
    expect([mine(), changes.length]).toEqual([KEYS, 2]);
  });

  test("a node that was paused for longer than a suspicion lasts owns nothing", async () => {
    const { clock, rings, mine } = setUp();
    Object.assign(rings.host.need().machine, { deadline: 0 });
    await clock.advance(4000);
    expect(mine()).toEqual(KEYS);
    await clock.advance(1);
    expect(mine()).toEqual([]);
  });
});

describe("opening and closing", () => {
  test.for(["joins", "stops"])("ready() settles when the node %s", async (how) => {
    const { rings, readiness, clock } = new ScriptedRingNode();
    const error = how === "stops" ? new Error("stopped") : undefined;
    Object.assign(readiness, { by: undefined });
    const early = clock.timed(rings.open("r", {}).ready());
    await clock.advance(10);
    Object.assign(readiness, { by: "joined" });
    if (error === undefined) rings.ready();
    else rings.close(error);
    const late = clock.timed(rings.open("s", {}).ready());
    await clock.advance();
    expect([await early, await late]).toEqual([
      [10, error],
      [10, error],
    ]);
  });

  test("a closed ring owns nothing, ends its iterators, and does not affect its successor", async () => {
    const { node, rings, ring, mine } = setUp();
    const watcher = vi.fn<() => void>();
    rings.watchOpen("r", watcher);
    const next = ring.changes({ maxEvents: 16, maxBytes: 65_536 }).next();
    ring.close();
    const successor = rings.acquire("r", {});
    ring.close();
    rings.release(ring);
    expect([mine(), ring.members, (await next).done, node.sent("close").length]).toEqual([
      [],
      [],
      true,
      1,
    ]);
    expect(() => ring.owner("k")).toThrow("is closed");
    expect(rings.find("r")).toBe(successor);
    rings.release(successor);
    expect(watcher).toHaveBeenCalledTimes(3);
  });

  test.for([
    ["open", "acquire"],
    ["acquire", "open"],
  ] as const)("a ring of the program outlasts its jobs: %s, then %s", (methods) => {
    const { rings } = new ScriptedRingNode();
    rings.release(methods.map((method) => rings[method]("r", {}))[0]!);
    expect(rings.size).toBe(1);
  });

  test("a ring with an arbiter other than the database claims no rows", () => {
    const arbiter = { read: async () => undefined, swap: async () => undefined };
    const { rings } = new ScriptedRingNode({ database: { arbiter } });
    expect(
      rings.open("r", { policy: { arbiter: { ...arbiter } } }).options.claimsRows,
    ).toBeUndefined();
  });
});

describe("reports", () => {
  test("a lasting halt is reported and listed, until the node stops", async () => {
    const { node, clock, rings } = setUp(MAJORITY);
    node.mayAct = false;
    await node.change(agreed([voter("a"), voter("b", { isVoter: false })]));
    await clock.advance(rings.haltMs - 1);
    expect([rings.halts(), rings.views()]).toMatchObject([
      [],
      [{ voters: ["a"], halt: { why: "minority" } }],
    ]);
    await clock.advance(1);
    expect([rings.halts(), node.hasReportedHalt]).toMatchObject([
      [{ name: "r", forMs: rings.haltMs }],
      true,
    ]);
    rings.close(new Error("stopped"));
    await node.change();
    await clock.advance(120_000);
    expect(node.troubles).toMatchObject([{ code: "ERR_HALTED", received: "minority" }]);
  });

  test("a quorum that both halves of the live members can reach is reported once", async () => {
    const { node, clock } = setUp({ policy: { quorum: 2 } });
    node.see("gone", { state: "dead" });
    const counts = [];
    for (const name of "bcde") {
      node.see(name);
      await clock.advance();
      counts.push(node.troubles.length);
    }
    expect([counts, node.troubles[0]?.expected]).toEqual([[0, 0, 1, 1], "at least 3"]);
  });

  test("members are asked for halts in rotation, and halted members every time", async () => {
    const halt = { kind: "job", name: "j", why: "", words: "", cure: "", missing: [], forMs: 1 };
    const invalid = [
      null,
      { ...halt, kind: "map" },
      { ...halt, forMs: "1" },
      { ...halt, missing: [1] },
    ];
    let asked = "";
    const survey = async (name: string) => {
      asked += name;
      return name === "b" ? [halt, ...invalid] : Promise.reject(new Error("no handler"));
    };
    const host = { need: () => ({ membership: { aliveNames: () => [..."abcd"] } }) };
    const halts = new Halts({ self: "a", host, requests: () => ({ survey }) } as never, () => [
      halt as never,
    ]);
    for (const expected of ["b", "bc", "bd", "b"]) {
      asked = "";
      expect([await halts.gather(1), asked]).toEqual([
        [
          { ...halt, member: "a" },
          { ...halt, member: "b" },
        ],
        expected,
      ]);
    }
  });
});

describe("joining", () => {
  test("for five seconds, a new node contacts each live member once", async () => {
    const { node, clock, rings } = setUp();
    node.see("b");
    node.see("gone", { state: "dead" });
    rings.ready();
    await clock.advance(5000);
    node.see("c");
    await clock.advance(1);
    node.see("d");
    await clock.advance();
    rings.ready();
    await clock.advance();
    expect(node.sent("join").map(({ addresses }) => String(addresses))).toEqual([
      "b",
      "c",
      "b,c,d",
    ]);
  });

  test.for([
    [9, 1],
    [10, 0],
  ] as const)("from ten members on, a new node relies on gossip: %d", async ([count, joins]) => {
    const { node, clock, rings } = setUp();
    for (let i = 0; i < count; i++) node.see(`member ${i}`);
    rings.ready();
    await clock.advance();
    expect(node.sent("join")).toHaveLength(joins);
  });

  test.for([
    ["dead", true, 10],
    ["suspect", true, 0],
    ["dead", false, 0],
  ] as const)(
    "only the refutation of a node's own death counts as a new join: %s, %s",
    async ([claim, isSelf, at]) => {
      const { clock, rings } = setUp();
      rings.ready();
      await clock.advance(10);
      rings.deliver({
        type: "alive",
        isSelf,
        member: {},
        reason: { type: "refuting", claim },
      } as never);
      expect(rings.joinTime.cameAt).toBe(at);
    },
  );
});
