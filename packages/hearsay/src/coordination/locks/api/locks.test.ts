import { expect, test, vi } from "vitest";
import { agreed, MAJORITY, ScriptedRingNode, voter } from "../../test/scripted-node.ts";
import { Locks } from "./locks.ts";
import type { LockOptions } from "./locks.ts";
import type { SingleFunction } from "./single-options.ts";

const OPTIONS = { ring: "r", ...MAJORITY };
const LOST = { code: "ERR_LEASE_LOST" };

function setUp() {
  const node = new ScriptedRingNode();
  const { clock } = node;
  const locks = new Locks(node.rings);
  const fn = vi.fn<SingleFunction>(
    ({ token }) => new Promise((end) => clock.after(100, () => end(token))),
  );
  /** The time and the result of each call that has ended. */
  const results: unknown[] = [];
  const lock = (options: LockOptions = {}) => {
    void clock
      .timed(locks.run("x", fn, { ...OPTIONS, ...options }))
      .then((result) => results.push(result));
    return clock.advance();
  };
  const grant = () => clock.advance().then(() => node.emit("claimGranted", { token: 7 }));
  return { node, clock, locks, fn, results, lock, grant };
}

test("a lock is held until its function returns, whatever its timeout and signal", async () => {
  const { node, clock, locks, results, lock, grant } = setUp();
  const controller = new AbortController();
  await lock({ timeoutMs: 10, signal: controller.signal });
  expect(locks.isHeld).toBe(false);
  await grant();
  await lock();
  controller.abort();
  await clock.advance(99);
  expect([locks.isHeld, node.sent("release")]).toEqual([true, []]);
  await clock.advance(1);
  expect([results, locks.isHeld, node.sent("release").length]).toEqual([[[100, 7]], false, 1]);
});

test("a function that fails releases its lock, and each call settles after its release is sent", async () => {
  const { node, clock, fn, results, lock, grant } = setUp();
  Object.assign(clock, { soon: (callback: () => void) => clock.after(1, callback) });
  fn.mockRejectedValue("failed");
  for (let i = 0; i < 2; i++)
    await lock()
      .then(grant)
      .then(() => clock.advance(1));
  expect([results, node.sent("release").length]).toEqual([
    [
      [1, "failed"],
      [2, "failed"],
    ],
    2,
  ]);
});

test.for([
  ["b has it", true, { "lock:x": { run: 2 } }],
  ["has not answered", true, {}],
  ["no quorum", false, {}],
] as const)(
  "a timeout withdraws the claim, and names the cause: %s",
  async ([words, mayAct, grants]) => {
    const { node, clock, results, lock } = setUp();
    await lock({ timeoutMs: 500 });
    node.mayAct = mayAct;
    await node.change(agreed([voter("b")], grants));
    await clock.advance(500);
    expect([results, node.sent("release").length]).toMatchObject([
      [[500, { code: "ERR_TIMEOUT", message: expect.stringContaining(words) }]],
      1,
    ]);
  },
);

test("a try waits for the ring's answer, but not longer than an election", async () => {
  const { node, clock, results, lock } = setUp();
  for (const timeoutMs of [60_000, 0, 0]) await lock({ timeoutMs });
  await node.emit("claimEnded", { why: "held" });
  await clock.advance(node.rings.haltMs);
  expect(node.sent("claim").map(({ claim }) => claim?.["isTry"])).toEqual([undefined, true, true]);
  expect(results).toMatchObject([
    [0, { code: "ERR_TIMEOUT", received: "held" }],
    [node.rings.haltMs, { code: "ERR_TIMEOUT" }],
  ]);
});

test("an abort withdraws the claim, and an aborted signal opens no ring", async () => {
  const { node, results, lock } = setUp();
  const controller = new AbortController();
  await lock({ signal: controller.signal });
  controller.abort("enough");
  await lock({ signal: controller.signal, ring: "other" });
  expect([results, node.commands.map(({ type }) => type)]).toEqual([
    [
      [0, "enough"],
      [0, "enough"],
    ],
    ["open", "claim", "release"],
  ]);
});

test.for([
  ["node", "ERR_STATE"],
  ["ring", "ERR_NO_OWNER"],
])(
  "closing the %s rejects waiting calls with %s, and lets the holder finish",
  async ([what, code]) => {
    const { node, clock, locks, fn, results, lock, grant } = setUp();
    await lock().then(grant);
    await lock();
    if (what === "ring") node.rings.find("r")?.close();
    const ends = [...locks.endAll(), ...locks.endAll()].map(({ ended }) => clock.timed(ended));
    await clock.advance(20_000);
    expect([results, fn.mock.calls[0]?.[0].signal.aborted, node.troubles]).toMatchObject([
      [
        [0, { code }],
        [100, 7],
      ],
      true,
      [],
    ]);
    expect(await Promise.all(ends)).toEqual([
      [100, undefined],
      [100, undefined],
    ]);
  },
);

test("a node that stops abandons the holder at once", async () => {
  const { clock, locks, results, lock, grant } = setUp();
  await lock().then(grant);
  locks.close();
  await clock.advance();
  expect(results).toMatchObject([[0, { ...LOST, cause: { code: "ERR_STATE" } }]]);
});

test.for([false, true])(
  "only the first release of an acquired lock reports a loss: %s",
  async (isLost) => {
    const { node, locks, grant } = setUp();
    const { waits } = node.groups.host.calls;
    const [held] = await Promise.all([locks.acquire("x", OPTIONS), grant()]);
    if (isLost) await node.emit("claimEnded", { why: "leaseEnded" });
    waits.endPeriod();
    expect([held.token, held.signal.aborted, waits.endPeriod().hasLastingWait]).toEqual([
      7,
      isLost,
      true,
    ]);
    const outcomes = await Promise.allSettled([held[Symbol.asyncDispose](), held.release()]);
    const done = { status: "fulfilled" };
    expect(outcomes).toMatchObject([
      isLost ? { reason: { ...LOST, received: "leaseEnded" } } : done,
      done,
    ]);
    await node.clock.advance();
    expect([node.sent("release").length, waits.endPeriod().hasLastingWait]).toEqual([1, false]);
  },
);

test.for<LockOptions>([
  {},
  { policy: "all" },
  { ring: "r", policy: "oldest" },
  { ring: "r", tags: { role: "web" } },
])(
  "a lock refuses an unsafe policy, and options that differ from its ring: %j",
  async (options) => {
    const { locks, lock } = setUp();
    await lock();
    await expect(locks.acquire("x", options)).rejects.toMatchObject({ code: "ERR_OPTION" });
  },
);

test("a lock takes omitted options from the open ring, and keeps that ring open", async () => {
  const { node, locks, grant } = setUp();
  const ring = node.rings.acquire("r", { ...MAJORITY, tags: { role: "web" }, weightTag: "size" });
  const held = locks.acquire("x", { ring: "r" });
  node.rings.release(ring);
  expect(await Promise.all([held, grant()])).toMatchObject([{ token: 7 }, undefined]);
});

test.for<[LockOptions, boolean]>([
  [{}, true],
  [{ policy: "oldest" }, true],
  [{ policy: { quorum: 2 } }, false],
  [{ tags: { role: "web" } }, false],
])("a ring of locks with %j takes standby voters: %s", async ([options, takesStandbys]) => {
  const { node, lock } = setUp();
  await lock(options);
  expect(node.sent("open")).toMatchObject([{ takesStandbys }]);
});
