/** The outcomes of `ring.once`, through the ring and through rows of a database. */
import { describe, expect, test, vi } from "vitest";
import type { DatabaseServices } from "../../../core/kernel/index.ts";
import { agreed, ScriptedRingNode, voter } from "../../test/scripted-node.ts";

const TTL = 10_000;
const NOT_RUN = Object.assign(new Error("refused"), { mayHaveRun: false });
const skipped = (words: string) => [
  { code: "ERR_TICK_SKIPPED", message: expect.stringContaining(words) },
];
const taken = (grant = {}) =>
  agreed([voter("b")], { "tick:x": { isTaken: true, run: 2, ...grant } });

function setUp(route: "ring" | "row", isReady = true) {
  const record = {
    term: 1,
    round: 1,
    coordinator: "b",
    run: 2,
    seats: [2],
    ceiling: 1,
    sharedAt: 0,
  };
  const arbiter = {
    read: async () => ({ version: "1", value: JSON.stringify(record) }),
    swap() {},
  };
  const claimTick = vi.fn<DatabaseServices["claimTick"]>(async () => true);
  const node = new ScriptedRingNode(route === "row" ? { database: { arbiter, claimTick } } : {});
  const { clock } = node;
  if (!isReady) Object.assign(node.readiness, { by: undefined });
  node.tags.set("role", "web");
  const ring = node.rings.open("r", {
    tags: { role: "web" },
    ...(route === "ring" && { policy: "majority" }),
  });
  /** The time and the result of each call that has ended. */
  const results: unknown[] = [];
  const once = (ms = 0, key = "x") => {
    void clock.timed(ring.once(key, { ttlMs: TTL })).then((result) => results.push(result));
    return clock.advance(ms);
  };
  const takes = (ms: number) =>
    claimTick.mockImplementation(() => new Promise((end) => clock.after(ms, () => end(true))));
  return { node, clock, ring, record, claimTick, results, once, takes };
}

describe.each(["ring", "row"] as const)("the head start of a tick by %s", (route) => {
  test.for<[string, (scene: ReturnType<typeof setUp>) => unknown]>([
    ["another member takes the tick", ({ node }) => node.change(taken())],
    ["the ring closes", ({ ring }) => ring.close()],
  ])("ends without a claim when %s", async ([, change]) => {
    const scene = setUp(route);
    const { node, once, results, claimTick } = scene;
    await node.change(agreed([voter("b")]));
    await once(100);
    await change(scene);
    await node.clock.advance(TTL);
    expect([results, node.sent("claim"), claimTick.mock.calls]).toEqual([[[100, false]], [], []]);
  });

  test.for([
    ["is not committed", { ...taken(), isCommitted: false }],
    ["is not taken yet", taken({ isTaken: false })],
    ["is this node's", taken({ run: 1 })],
  ] as const)("continues if the grant %s", async ([, state]) => {
    const { node, once, results } = setUp(route);
    await node.change(agreed([voter("b")]));
    await once();
    await node.change(state);
    expect(results).toEqual([]);
  });
});

describe("a tick in a ring", () => {
  test.for<[string, unknown, object[]]>([
    ["ineligible", false, []],
    ["late", false, skipped("did not answer")],
    ["uncovered", false, skipped("has lost")],
    ["full", { code: "ERR_QUEUE_FULL" }, []],
  ])("that ends as %s has the outcome %j", async ([why, result, troubles]) => {
    const { node, once, results } = setUp("ring");
    await once();
    await node.emit("claimEnded", { why });
    expect([results, node.troubles]).toMatchObject([[[0, result]], troubles]);
  });

  test.for<[string, boolean, (node: ScriptedRingNode) => unknown]>([
    ["the leave is confirmed", false, (node) => node.emit("ringLeft")],
    ["the leave is not confirmed", true, () => {}],
    ["another member takes the tick", false, (node) => node.change(taken())],
    [
      "the ring counts the tick as run by this node",
      true,
      (node) => node.change(taken({ run: 1 })).then(() => node.emit("ringLeft")),
    ],
  ])("that waits at a close, after which %s, is reported: %s", async ([, isReported, next]) => {
    const { node, ring, once, clock } = setUp("ring");
    Object.assign(node.cluster, {
      hintOf: () => ({ rule: "majority" }),
      live: new Set("b"),
      is: () => false,
    });
    await node.change({ ...agreed([voter("a"), voter("b")]), unanswered: new Set() });
    await once(500);
    ring.close();
    await clock.advance();
    expect(node.troubles).toEqual([]);
    await next(node);
    node.groups.close();
    await clock.advance();
    expect(node.troubles).toMatchObject(isReported ? skipped("it was closed") : []);
  });

  test.for([
    ["late", false],
    ["unreachable", false],
    ["uncovered", true],
    ["inDoubt", true],
  ] as const)(
    "that is skipped as %s is reported again within a minute: %s",
    async ([why, isRepeated]) => {
      const { node, ring, clock } = setUp("ring");
      for (const keys of ["ab", "c", "d"]) {
        for (const key of keys) ring.group.skipped.add(key, why);
        await clock.advance(30_000);
      }
      const reported = () => node.troubles.map(({ received }) => String(received));
      expect(reported()).toEqual(isRepeated ? ["a,b", "c", "d"] : ["a,b", "c"]);
      ring.group.close();
      expect(reported()).toEqual(["a,b", "c", "d"]);
    },
  );
});

describe("a tick that is a row", () => {
  test.for([true, false])(
    "follows the database, and only the winner tells the ring: %s",
    async (isMine) => {
      const { node, claimTick, once, results } = setUp("row");
      claimTick.mockResolvedValue(isMine);
      await once();
      expect([results, node.troubles, node.sent("claim").length]).toEqual([
        [[0, isMine]],
        [],
        isMine ? 1 : 0,
      ]);
      expect(claimTick.mock.calls[0]?.[0]).toMatchObject({ ring: "r", key: "x", keepMs: 3 * TTL });
      expect(node.sent("open")).toMatchObject([{ claimsRows: true }]);
    },
  );

  test("has one claimant for all attempts of a call, and another for the next call", async () => {
    const { claimTick, once } = setUp("row");
    claimTick.mockRejectedValueOnce(new Error("reset"));
    await once(250);
    await once();
    const names = claimTick.mock.calls.map(([{ claimant }]) => claimant);
    expect(names.map((name) => names.indexOf(name))).toEqual([0, 0, 2]);
  });

  test("aborts a slow attempt, and gives the next attempt twice the time", async () => {
    const { claimTick, once, takes, results } = setUp("row");
    takes(3000);
    await once(TTL);
    expect([results, claimTick.mock.calls[0]?.[1]?.signal?.aborted]).toEqual([
      [[2000 + 250 + 3000, true]],
      true,
    ]);
  });

  test.for([
    ["the database did not answer within ttlMs (refused)", NOT_RUN],
    ["before the database confirmed", new Error("reset")],
  ] as const)("is retried with backoff until its time is over: %s", async ([words, first]) => {
    const { node, claimTick, once, results } = setUp("row");
    claimTick.mockRejectedValueOnce(first).mockRejectedValue(NOT_RUN);
    await once(2 * TTL);
    expect([results, node.troubles]).toMatchObject([[[TTL, false]], skipped(words)]);
    // The pauses are 250, 500 and 1000 ms, and then four times 2000 ms.
    expect(claimTick).toHaveBeenCalledTimes(8);
  });

  test("stays in doubt if an attempt that has timed out is refused during the next attempt", async () => {
    const { node, clock, once, takes } = setUp("row");
    takes(Infinity).mockImplementationOnce(
      () => new Promise((_, fail) => clock.after(3000, () => fail(NOT_RUN))),
    );
    await once(3000);
    expect(node.rings.rowTicks?.endAll()).toHaveLength(1);
  });

  test("outlasts the close of its ring once it is in flight, and the shutdown waits for it", async () => {
    const { node, clock, ring, once, takes, results } = setUp("row");
    takes(100);
    await once();
    ring.close();
    const ended = clock.timed(node.rings.rowTicks?.endAll()[0]?.ended);
    await clock.advance(100);
    expect([results, await ended, node.troubles]).toEqual([[[100, true]], [100, undefined], []]);
  });

  test("is reported if the node stops while it is in flight", async () => {
    const { node, clock, once, takes, results } = setUp("row");
    takes(100);
    await once();
    node.rings.close(new Error("stopped"));
    await clock.advance();
    expect([results, node.troubles, node.rings.rowTicks?.endAll()]).toMatchObject([
      [[0, false]],
      skipped("before the database confirmed"),
      [],
    ]);
  });

  test("is false at once on a closing node, unless a claim may have run", async () => {
    const { node, claimTick, once, results } = setUp("row");
    claimTick.mockRejectedValueOnce(NOT_RUN);
    await once();
    expect(node.rings.rowTicks?.endAll()).toEqual([]);
    await once();
    expect([results, node.troubles]).toEqual([
      [
        [0, false],
        [0, false],
      ],
      [],
    ]);
  });

  test("is not retried by a node that has lost the ring's tags", async () => {
    const { node, clock, claimTick, once, results } = setUp("row");
    claimTick.mockRejectedValueOnce(NOT_RUN);
    await once();
    node.tags.clear();
    await clock.advance(TTL);
    expect([results, claimTick.mock.calls.length]).toEqual([[[250, false]], 1]);
  });

  test.for([
    ["claimGranted", true],
    ["claimEnded", false],
  ] as const)(
    "first needs the ring's grant while a member has no database: %s",
    async ([type, isMine]) => {
      const { node, clock, claimTick, once, results } = setUp("row");
      Object.assign(node.cluster, { hasMemberWithoutDatabase: true });
      await clock.advance(10);
      await once();
      expect(claimTick).not.toHaveBeenCalled();
      const answered = node.emit(type, { token: 1, why: "ineligible" });
      // Other members count on the holder of the grant, even if it closes now.
      if (isMine) node.rings.rowTicks?.endAll();
      await answered;
      expect([results, node.sent("claim")]).toMatchObject([
        [[10, isMine]],
        [{ lookbackMs: TTL, claim: { ttlMs: TTL } }],
      ]);
    },
  );

  test("waits for the first contact with the cluster, and then for an election", async () => {
    const { node, clock, record, once, results } = setUp("row");
    Object.assign(node.readiness, {
      contacted: () => new Promise<void>((end) => clock.after(50, end)),
    });
    await once(10);
    record.seats = [];
    await clock.advance(90);
    record.seats = [2];
    await node.change();
    expect(results).toEqual([[100, true]]);
  });

  test.for([
    [3 * TTL, "web", true],
    [3 * TTL - 1, "web", false],
    [3 * TTL, "batch", false],
  ] as const)(
    "needs no open ring if the ring was last shared %d ms before the call, on a %s node: %s",
    async ([ms, role, isMine]) => {
      const { node, clock, once, results } = setUp("row", false);
      Object.assign(clock, { wallMs: () => ms + clock.now() });
      node.tags.set("role", role);
      await once(TTL);
      expect(results).toEqual([isMine ? [0, true] : [TTL, false]]);
    },
  );
});
