import { describe, expect, test } from "vitest";
import { MAX_CLAIMS } from "../protocol/index.ts";
import type { RingOptions } from "./ring-options.ts";
import { agreed, DRAINING, MAJORITY, ScriptedRingNode, voter } from "../../test/scripted-node.ts";
import { votesIn, VoteStore } from "../../test/vote-store.ts";
import type { ClaimOptions } from "./group.ts";

function setUp(options: RingOptions = MAJORITY, node = new ScriptedRingNode()) {
  const group = node.open(options);
  const heard: unknown[] = [];
  const note = (outcome: unknown) => heard.push(outcome);
  const ask = (more: Partial<ClaimOptions> = {}) =>
    group.claim({ key: "lock:x", granted: note, ended: note, ...more });
  const claim = async (more?: Partial<ClaimOptions>) => {
    const handle = ask(more);
    await node.clock.advance();
    return handle;
  };
  return { node, group, heard, ask, claim };
}

function readyBy(by: string | undefined): ScriptedRingNode {
  const node = new ScriptedRingNode();
  Object.assign(node.readiness, { by });
  return node;
}

describe("opening", () => {
  test("claims wait until the node is ready, and then say how long they have waited", async () => {
    const { node, group, claim } = setUp(MAJORITY, readyBy(undefined));
    await node.clock.advance(100);
    await claim({ askedAt: node.clock.now(), ttlMs: 9, lookbackMs: 7 });
    await node.clock.advance(300);
    expect([node.commands, group.mayAct, group.halt.why]).toEqual([[], false, "notReady"]);
    const seen: boolean[] = [];
    group.watch(() => seen.push(group.mayAct));
    Object.assign(node.readiness, { by: "joined" });
    node.groups.start();
    expect(node.commands).toMatchObject([
      {
        type: "open",
        rule: "majority",
        hasDisk: false,
        dropsUnlisted: false,
        takesStandbys: false,
        isDormant: false,
      },
      { type: "claim", claim: { ttlMs: 9, rebalances: false }, waitedMs: 300, lookbackMs: 7 },
    ]);
    expect(seen).toEqual([true]);
  });

  test.for<[unknown, boolean, number]>([
    ["majority", false, 0],
    ["oldest", false, 0],
    ["majority", true, 1],
    ["all", false, 1],
    [{ arbiter: { read() {}, swap() {} } }, false, 1],
  ])(
    "a node that has reached no seed risks no split brain: %j, with a list: %s",
    ([policy, isExpected, opens]) => {
      const node = readyBy("alone");
      Object.assign(node.cluster, { instances: { isExpected } });
      node.open({ policy } as never);
      expect(node.sent("open")).toHaveLength(opens);
    },
  );

  test("stored votes without other voters are used only once the node has joined", async () => {
    const store = new VoteStore();
    await store.seed("r");
    const node = new ScriptedRingNode({ store });
    Object.assign(node.readiness, { by: "alone" });
    const group = node.open({ policy: "majority" });
    expect(group.halt.words).toContain("has not read its votes");
    await node.clock.advance();
    expect(node.commands).toEqual([]);
    Object.assign(node.readiness, { by: "joined" });
    Object.assign(node.clock, { epochSeconds: () => 3 });
    group.refresh();
    group.refresh();
    await node.clock.advance();
    expect(node.commands).toMatchObject([
      { saved: votesIn("r"), hasDisk: true, dropsUnlisted: false, wallMs: 3000 },
    ]);
  });

  test("a group that closes while it reads its votes never opens", async () => {
    const node = new ScriptedRingNode({ store: new VoteStore() });
    node.open().close();
    await node.clock.advance();
    expect(node.commands).toEqual([]);
  });

  test('under "all", the first claim starts agreement, which then needs a leader', async () => {
    const { node, group, claim } = setUp({ policy: "all" });
    expect(group.isHalted).toBe(false);
    await Promise.all([claim(), claim()]);
    expect([node.sent("open"), group.isHalted]).toMatchObject([
      [{ isDormant: true }, { isDormant: false }],
      true,
    ]);
    await node.change({ role: { leader: "b" } });
    expect(group.isHalted).toBe(false);
  });
});

describe("claims", () => {
  test("a claim that is released at once is never sent", async () => {
    const { node, ask } = setUp();
    ask().release();
    await node.clock.advance();
    expect(node.sent("claim")).toEqual([]);
  });

  test("a claim is released once, and ignores later events", async () => {
    const { node, claim, heard } = setUp();
    const { id, release } = await claim();
    release();
    release();
    expect(node.sent("release")).toEqual([{ type: "release", ring: "r", id }]);
    await node.emit("claimGranted", { token: 7 });
    await node.emit("claimEnded", { why: "moved" });
    expect(heard).toEqual([]);
  });

  test("a grant that has ended is kept until its holder releases it", async () => {
    const { node, claim, heard } = setUp();
    const handle = await claim();
    await node.emit("claimGranted", { token: 7 });
    await node.emit("claimEnded", { why: "moved" });
    expect([heard, node.sent("release")]).toEqual([[7, "moved"], []]);
    handle.release();
    expect(node.sent("release")).toHaveLength(1);
  });

  test.for(["claimGranted", "claimEnded"])("a tick is not released after %s", async (type) => {
    const { node, claim } = setUp();
    const handle = await claim({ ttlMs: 1000 });
    await node.emit(type, { token: 7, why: "late" });
    handle.release();
    expect(node.sent("release")).toEqual([]);
  });

  test.for([true, false])(
    "a replaced claim needs its own release unless the replacement was sent: %s",
    async (isSent) => {
      const { node, claim, ask } = setUp();
      const replaces = await claim();
      const next = isSent ? await claim({ replaces }) : ask({ replaces });
      next.release();
      expect(node.sent("release").map(({ id }) => id)).toEqual(
        isSent ? [next.id] : [next.id, replaces.id],
      );
    },
  );

  test("the number of claims is limited", () => {
    const { ask } = setUp(MAJORITY, readyBy(undefined));
    for (let i = 0; i < MAX_CLAIMS; i++) ask();
    expect(ask).toThrow(expect.objectContaining({ code: "ERR_QUEUE_FULL" }));
  });

  test("close lets the last records through, ends all claims and notifies watchers once", async () => {
    const { node, group, claim, heard } = setUp();
    await claim();
    group.beforeRetiring(() => heard.push(`may act: ${group.mayAct}`));
    group.watch(() => heard.push("changed"));
    group.watch(() => heard.push("removed"))();
    group.close();
    group.close();
    await claim();
    expect(heard).toEqual(["may act: true", "ineligible", "changed", "ineligible"]);
    expect(node.commands.map(({ type }) => type)).toEqual(["open", "claim", "close"]);
    expect(group).toMatchObject({
      state: undefined,
      mayAct: false,
      isEligible: false,
      isHalted: false,
    });
  });

  test("a grant that is delivered after close is released", async () => {
    const { node, group, claim, heard } = setUp();
    const { id } = await claim();
    group.close();
    await node.emit("claimGranted", { id, token: 7 });
    expect([heard, node.sent("release")]).toMatchObject([["ineligible"], [{ id }]]);
  });
});

describe("status", () => {
  test("holders and the remaining lease are known only while the node may act", async () => {
    const { node, group } = setUp();
    await node.change({ ...agreed([voter("a"), voter("b")], { x: { run: 2 } }), leaseUntil: 500 });
    await node.clock.advance(100);
    expect([group.holderOf("x"), group.leaseMs, group.isHalted]).toEqual(["b", 400, false]);
    node.mayAct = false;
    expect([group.holderOf("x"), group.leaseMs, group.isHalted]).toEqual([undefined, 0, true]);
  });

  test.for(["retires", "leaves"])("a node that %s takes no keys", async (how) => {
    const { node, group } = setUp();
    expect(group.isMember).toBe(true);
    await (how === "leaves" ? node.rings.leave() : node.change({ isRetired: true }));
    expect(group.isMember).toBe(false);
  });

  test("a node that loses the ring's tags sends its last records, and then retires", async () => {
    const { node, group, heard } = setUp({ ...MAJORITY, tags: { role: "web" } });
    group.beforeRetiring(() => heard.push(group.isMember));
    for (const role of ["web", "batch"]) {
      node.tags.set("role", role);
      await node.emit("update", { isSelf: true });
    }
    expect([heard, group.isMember]).toEqual([[true], false]);
  });

  test.for(["closes", "has a failing disk"])(
    "a node that %s names the announced leader",
    async (how) => {
      const { node, group } = setUp();
      Object.assign(node.cluster, { hintOf: () => ({ leaderName: "c" }) });
      await node.change({ role: { leader: "b" } });
      expect(group.leader).toBe("b");
      await (how === "closes" ? group.close() : node.change({ disk: { isFailing: true } }));
      expect(group.leader).toBe("c");
    },
  );

  test.for([
    ["another voter", 200, voter("b")],
    ["this node", 0, voter("a")],
    ["a member without a vote", 0, voter("b", { isVoter: false })],
    ["a placeholder", 0, voter("b", { voterId: 2 })],
  ] as const)("%s gets a head start of %d ms", async ([, ms, member]) => {
    const { node, group } = setUp();
    await node.change(agreed([member]));
    expect(group.headStartMs("x")).toBe(ms);
  });
});

describe("a draining node", () => {
  async function draining({ seat = {}, member = {}, options = MAJORITY as RingOptions } = {}) {
    const scene = setUp(options);
    const { node, group, heard } = scene;
    node.see("a", DRAINING);
    node.see("b", member);
    await node.change(agreed([voter("a"), voter("b", seat)]));
    group.beforeRetiring(() => heard.push("retiring"));
    node.groups.reviewDrain();
    expect(node.sent("wish")).toEqual([]);
    node.groups.isDraining = true;
    node.groups.reviewDrain();
    return scene;
  }

  test("steps down once if another voter stays, and returns if that voter drains", async () => {
    const { node, group, heard } = await draining();
    node.groups.reviewDrain();
    expect([group.isMember, heard]).toEqual([false, ["retiring"]]);
    node.see("b", DRAINING);
    node.groups.reviewDrain();
    expect(group.isMember).toBe(true);
  });

  test.for<[string, object]>([
    ["has no vote", { seat: { isVoter: false } }],
    ["is a standby", { seat: { weight: 0 } }],
    ["is suspected", { member: { state: "suspect" } }],
    ["is no quorum", { options: { policy: { quorum: 2 } } }],
  ])("only lowers its weight if the other member %s", async ([, changes]) => {
    const { group } = await draining(changes);
    expect(group.isMember).toBe(true);
    expect(group.state?.wanted.weight).toBeLessThan(1);
  });

  test.for([
    [999, true, true],
    [1000, true, false],
    [5000, false, true],
  ] as const)(
    "is a member while it has a claim, and for a second after making one: %d ms",
    async ([ms, isReleased, isMember]) => {
      const { node, group, claim } = await draining();
      const handle = await claim();
      expect(group.isMember).toBe(true);
      if (isReleased) handle.release();
      await node.clock.advance(ms);
      node.groups.reviewDrain();
      expect(group.isMember).toBe(isMember);
    },
  );
});
