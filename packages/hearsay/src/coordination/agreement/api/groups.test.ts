import { describe, expect, test, vi } from "vitest";
import type { Arbiter } from "../../../core/kernel/index.ts";
import { emptyReplicatedState } from "../protocol/replicated-state.ts";
import { agreed, MAJORITY, ScriptedRingNode, voter } from "../../test/scripted-node.ts";
import { votesIn, VoteStore } from "../../test/vote-store.ts";
import { lastingReports } from "../../../node/test/lasting-reports.ts";

const MINUTE = 60_000;

function withDisk() {
  const store = new VoteStore();
  const node = new ScriptedRingNode({ store });
  Object.assign(node.clock, { epochSeconds: () => node.clock.now() / 1000 });
  return { store, node, groups: node.groups, clock: node.clock };
}

describe("leaving", () => {
  test("leave closes all rings, and waits for the last ring that is not dormant", async () => {
    const node = new ScriptedRingNode();
    const { groups, rings, clock } = node;
    node.open();
    rings.open("dormant", {});
    rings.open("awake", { policy: "all" }).group.wake();
    const left = clock.timed(groups.leave());
    expect([
      node.sent("close").length,
      groups.isLeaving,
      groups.unconfirmed(),
      groups.leave(),
    ]).toEqual([3, true, ["r"], undefined]);
    await node.emit("ringLeft");
    await clock.advance(10);
    await node.emit("ringLeft", { ring: "awake" });
    expect([await left, node.open().isClosed]).toEqual([[10, undefined], true]);
  });

  test.for([true, false])(
    "leave has messages to flush if any earlier ring was awake: %s",
    async (wasAwake) => {
      const node = new ScriptedRingNode();
      for (const event of [{ wasAwake }, { wasAwake: false }]) {
        node.open().close();
        await node.emit("ringLeft", event);
      }
      expect(node.groups.leave() !== undefined).toBe(wasAwake);
    },
  );

  test("close ends a leave, and the dismissals that have no answer", async () => {
    const node = new ScriptedRingNode();
    node.open();
    const waits = [node.groups.dismiss("b"), node.groups.dismiss("c"), node.groups.leave()];
    await node.emit("memberDismissed", { id: node.sent("dismiss")[0]?.["id"], isKnown: true });
    node.groups.close();
    expect(await Promise.all(waits)).toEqual([true, false, undefined]);
  });

  test("close ends present and future groups", () => {
    const node = new ScriptedRingNode();
    const group = node.open();
    node.groups.close();
    expect([group.isClosed, node.open().isClosed]).toEqual([true, true]);
  });

  const [A, B] = [voter("a"), voter("b")];
  test.for([
    ["has left the view", false, false, agreed([B])],
    ["still leads", true, false, { ...agreed([B]), role: { type: "leader" } }],
    ["is only in the committed view", true, false, { ...agreed([B]), committed: [A, B] }],
    ["is only in the accepted view", true, false, { ...agreed([A, B]), committed: [B] }],
    ["is alone", false, true, agreed([A])],
    ["is alone with a tick", true, true, agreed([A], { "tick:x": {} })],
    ["is alone with an arbiter", true, true, { ...agreed([A]), rule: "arbiter" }],
  ] as const)("a node that %s is needed: %s", async ([, isNeeded, isAlone, state]) => {
    const node = new ScriptedRingNode();
    node.open();
    node.rings.open("unused", MAJORITY);
    await node.change(state);
    expect(node.groups.isNeeded(isAlone)).toBe(isNeeded);
  });

  test("one ring suffices for a lease, and for data in memory", async () => {
    const node = new ScriptedRingNode();
    node.rings.open("other", { policy: { arbiter: { read() {}, swap() {} } as never } });
    expect(node.groups).toMatchObject({ hasLease: false, hasDataInMemory: false });
    node.open();
    await node.change({ leaseUntil: 100 });
    expect(node.groups).toMatchObject({ hasLease: true, hasDataInMemory: true });
  });
});

describe("votes on disk", () => {
  const save = { bytes: votesIn("r", { term: 5 }), count: 3 };

  test("the machine learns of a failed write, of an earlier process's votes, and of success", async () => {
    const { store, node, clock } = withDisk();
    await store.seed("r");
    store.failure = new Error("EIO");
    node.open();
    await node.emit("ringSave", save);
    store.failure = undefined;
    await clock.advance(1000);
    await node.emit("ringSave", save);
    expect(node.commands).toMatchObject([
      { type: "open" },
      { type: "saveFailed" },
      { type: "restore", bytes: votesIn("r") },
      { type: "saved", count: 3 },
    ]);
  });

  test("a closed group saves its votes until the machine has left the ring", async () => {
    const { store, node, clock } = withDisk();
    const group = node.open();
    await clock.advance();
    group.close();
    expect(node.rings.open("other", {}).group.hasDisk).toBe(false);
    await node.emit("ringSave", save);
    store.failure = new Error("EIO");
    await node.emit("ringSave", save);
    await node.emit("ringLeft");
    store.failure = undefined;
    await clock.advance(5000);
    expect([node.sent("saved").length, node.sent("saveFailed").length]).toEqual([1, 1]);
  });

  test("after reopening, a newer write replaces the retry of an older write", async () => {
    const { store, node, clock } = withDisk();
    const group = node.open();
    await clock.advance();
    store.failure = new Error("EIO");
    await node.emit("ringSave", { bytes: votesIn("r"), count: 2 });
    group.close();
    store.failure = undefined;
    node.open();
    await node.emit("ringSave", save);
    await clock.advance(5000);
    expect(node.commands.at(-1)).toMatchObject({ type: "saved", count: 3 });
  });

  test("a stopped node writes no votes", async () => {
    const { store, node, groups } = withDisk();
    node.open();
    await Promise.all([node.emit("ringSave", save), groups.close()]);
    expect(store.files.size).toBe(0);
  });

  test("the machine gets the votes of maps at the start, and other votes on request", async () => {
    const { store, node, groups, clock } = withDisk();
    await Promise.all([store.seed("r"), store.seed("hearsay.maps/m")]);
    groups.start();
    await clock.advance();
    await node.emit("votesNeeded");
    expect(node.commands).toMatchObject([
      { isReading: true },
      { type: "stored", ring: "hearsay.maps/m" },
      { isReading: false },
      { type: "votesRead", ring: "r", bytes: votesIn("r") },
    ]);
  });

  test("the file of a ring that is not open records who continues the ring", async () => {
    const { store, node, groups } = withDisk();
    const [replicated, successors] = [emptyReplicatedState(), { term: 2, names: ["b"] }];
    await store.seed("r", votesIn("r", { replicated }));
    await node.emit("ringContinued", { successors });
    expect(await groups.storedVotes("r")?.read()).toEqual(votesIn("r", { replicated, successors }));
  });
});

describe("the vote file of a ring that has ended", () => {
  test.for(["is found at the start", "was left"])(
    "is deleted after an hour if it %s",
    async (how) => {
      const { store, node, groups, clock } = withDisk();
      await store.seed("r");
      if (how === "was left") node.open().close();
      else groups.start();
      await node.emit("ringLeft");
      await clock.advance(59 * MINUTE);
      expect(store.files.size).toBe(1);
      await clock.advance(MINUTE);
      expect(store.files.size).toBe(0);
    },
  );

  test.for<[string, (node: ScriptedRingNode) => unknown]>([
    ["the ring is open again", (node) => node.open()],
    [
      "another member has the ring",
      ({ cluster }) => Object.assign(cluster, { hintOf: () => ({ rule: "majority" }) }),
    ],
    ["the node has stopped", ({ groups }) => groups.close()],
  ])("stays if %s, even since the sweep began to read it", async ([, change]) => {
    const { store, node, groups, clock } = withDisk();
    await store.seed("r");
    groups.start();
    await clock.advance(59 * MINUTE);
    vi.spyOn(store, "read").mockImplementationOnce(
      async (name) => (change(node), store.files.get(name)),
    );
    await clock.advance(30 * MINUTE);
    expect(store.files.size).toBe(1);
  });

  test("stays if it belongs to a map, or if other members may wait for it", async () => {
    const { store, groups, clock } = withDisk();
    await Promise.all([
      store.seed("hearsay.maps/m"),
      store.seed("r", votesIn("r", { mayBeAwaited: true })),
    ]);
    groups.start();
    await clock.advance(90 * MINUTE);
    expect(store.files.size).toBe(2);
  });

  test("is deleted by the next sweep after a failure, which is reported once", async () => {
    const { store, node, groups, clock } = withDisk();
    await Promise.all([store.seed("r"), store.seed("s")]);
    groups.start();
    await clock.advance(59 * MINUTE);
    store.failure = new Error("EIO");
    await clock.advance(MINUTE);
    store.failure = undefined;
    await clock.advance(10 * MINUTE);
    expect([store.files.size, node.troubles]).toMatchObject([0, [{ code: "ERR_SNAPSHOT" }]]);
  });
});

describe("a standby", () => {
  test("votes without keys or a disk, until the last user has left", async () => {
    const { node } = withDisk();
    await node.emit("standbyWanted", { rule: "oldest" });
    await node.change(agreed([voter("b")]));
    expect(node.commands).toMatchObject([
      { rule: "oldest", weight: 0, hasDisk: false, takesStandbys: true },
    ]);
    await node.change(agreed([voter("a", { weight: 0 })]));
    expect(node.sent("close")).toHaveLength(1);
  });

  test("joins no ring with another policy, and replaces no open group", async () => {
    const node = new ScriptedRingNode();
    await node.emit("standbyWanted", { rule: "all" });
    node.open();
    await node.emit("standbyWanted", { rule: "majority" });
    expect(node.commands).toMatchObject([{ weight: 1 }]);
  });
});

test("each other policy is reported once, and each loss of memory is reported", async () => {
  const node = new ScriptedRingNode();
  node.open();
  for (const rule of ["all", "all", "oldest"])
    await node.emit("ringRuleDiffers", { member: "b", rule });
  await node.emit("ringMemoryLost", { cause: "restarted", names: ["b"] });
  expect(node.troubles.map(({ code, received }) => `${code} ${String(received)}`)).toEqual([
    "ERR_OPTION all",
    "ERR_OPTION oldest",
    "ERR_MEMORY_LOST restarted",
  ]);
});

test("requests for a ring or for the list of instances need no open ring", async () => {
  const node = new ScriptedRingNode();
  const received = vi.fn<() => void>();
  node.groups.watchAsked(received);
  Object.assign(node.groups.host.need().seeds, { listWanted: received });
  await node.emit("ringAsked", { rule: "oldest" });
  await node.emit("listWanted");
  expect(received.mock.calls).toEqual([["r", "oldest"], []]);
});

describe("an arbiter", () => {
  const record = { version: "1", value: "leader" };

  function setUp() {
    const node = new ScriptedRingNode();
    const [read, swap] = [vi.fn<Arbiter["read"]>(async () => record), vi.fn<Arbiter["swap"]>()];
    const group = node.open({ policy: { arbiter: { read, swap } } });
    const takes = (ms: number) =>
      read.mockImplementation(() => new Promise((end) => node.clock.after(ms, () => end(record))));
    return { node, group, read, swap, takes };
  }

  test("swaps against the given version, and a conflict is no failure", async () => {
    const { node, swap } = setUp();
    swap.mockResolvedValueOnce("2");
    for (const id of [1, 2]) await node.emit("arbiterCall", { id, ...record });
    expect(swap).toHaveBeenCalledWith("r", "1", "leader", expect.anything());
    expect([node.sent("arbitrated"), node.troubles]).toMatchObject([
      [
        { id: 1, record: { version: "2", value: "leader" }, hasFailed: false },
        { id: 2, record: undefined, hasFailed: false },
      ],
      [],
    ]);
  });

  test.for([
    [1000, false, 0],
    [1001, false, 1],
    [2499, false, 1],
    [2501, true, 1],
  ] as const)(
    "is slow after a fifth of a lease, and has failed after half: %d ms",
    async ([ms, hasFailed, reports]) => {
      const { node, read, takes } = setUp();
      takes(ms);
      await node.emit("arbiterCall");
      await node.clock.advance(5000);
      expect([
        node.sent("arbitrated"),
        read.mock.calls[0]?.[1]?.signal?.aborted,
        node.troubles.length,
      ]).toMatchObject([[{ hasFailed }], hasFailed, reports]);
    },
  );

  test.for([null, { version: 1, value: "" }, { version: "1" }])(
    "that returns %j has failed, and is reported once a minute",
    async (answer) => {
      const { node, read } = setUp();
      await node.emit("arbiterCall");
      read.mockResolvedValue(answer as never);
      const { host, clock } = node.groups;
      Object.assign(host, { trouble: lastingReports((error) => node.troubles.push(error), clock) });
      for (const ms of [0, MINUTE, 1000])
        await node.clock.advance(ms).then(() => node.emit("arbiterCall"));
      expect(node.commands.at(-1)).toMatchObject({ record: undefined, hasFailed: true });
      expect(node.troubles.map(({ code }) => code)).toEqual(["ERR_ARBITER", "ERR_ARBITER"]);
    },
  );

  test("that loses a record is reported once", async () => {
    const { node, read } = setUp();
    for (const answer of [undefined, record, undefined, undefined]) {
      read.mockResolvedValue(answer);
      await node.emit("arbiterCall");
    }
    expect(node.troubles).toMatchObject([{ message: expect.stringContaining("vanished") }]);
  });

  test.for(["stops", "has left"])("is cancelled silently when the node %s", async (how) => {
    const { node, group, read, takes } = setUp();
    takes(100);
    await node.emit("arbiterCall");
    group.close();
    await (how === "stops" ? node.groups.close() : node.emit("ringLeft"));
    await node.clock.advance(100);
    expect([
      read.mock.calls[0]?.[1]?.signal?.aborted,
      node.sent("arbitrated"),
      node.troubles,
    ]).toEqual([true, [], []]);
  });

  test("of a reopened ring gets the next call, and a call in flight is still answered", async () => {
    const { node, group, takes } = setUp();
    takes(100);
    await node.emit("arbiterCall", { id: 1 });
    group.close();
    node.open({ policy: { arbiter: { read: async () => undefined, swap: async () => "1" } } });
    await node.clock.advance(100);
    await node.emit("arbiterCall", { id: 2 });
    expect([node.sent("arbitrated"), node.troubles]).toMatchObject([
      [
        { id: 1, record },
        { id: 2, record: undefined, hasFailed: false },
      ],
      [],
    ]);
  });

  test("answers only the latest call", async () => {
    const { node, takes } = setUp();
    takes(100);
    for (const id of [1, 2]) await node.emit("arbiterCall", { id });
    await node.clock.advance(100);
    expect(node.sent("arbitrated")).toMatchObject([{ id: 2 }]);
  });
});

test.for([
  ["a new term", { term: 2 }, true],
  ["an accepted change", { replicated: { members: [], position: { id: 2 } } }, true],
  ["a commit", { isCommitted: true }, true],
  ["a failed election", { failures: 1 }, false],
] as const)("only steps of a quorum are progress of a leave: %s", async ([, changes, counts]) => {
  const node = new ScriptedRingNode();
  node.open();
  await node.change({ isCommitted: false, replicated: { members: [], position: { id: 1 } } });
  const hasProgressed = node.groups.markProgress();
  await node.change(changes);
  expect(hasProgressed()).toBe(counts);
});
