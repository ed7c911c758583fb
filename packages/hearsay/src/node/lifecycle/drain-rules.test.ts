/** The drain of a stub node. `drain.slow.test.ts` drains whole clusters. */
import { expect, test, vi } from "vitest";
import { SteppedClock } from "../test/stepped-clock.ts";
import { Drain } from "./drain.ts";

function setUp(changes: object = {}) {
  const clock = new SteppedClock();
  const after = (ms: number) => () => new Promise<void>((end) => clock.after(ms, end));
  const draining = Object.assign(new Set<string>(), { withoutKeys: () => new Set("a") });
  const parts = {
    calls: { pending: 0 },
    singles: { stats: { running: 0 }, endAll: vi.fn<() => void>() },
    locks: { isHeld: false },
    groups: {
      isDraining: false,
      draining,
      isNeeded: () => false,
      reviewDrain: vi.fn<() => void>(),
    },
    maps: { drain: vi.fn<() => void>() },
    channels: { stats: { sent: 0 }, flushChannels: after(10) },
    readiness: { by: "join" },
    ...changes,
  };
  const withdraw = vi.fn<() => Promise<void>>(after(10));
  const membership = { livingPeers: () => [1], members: () => [{ name: "b", state: "alive" }] };
  const running = { membership, seeds: { discovery: { withdraw } } };
  const subsystems = { ...parts, need: (name: keyof typeof parts) => parts[name] };
  const drain = new Drain(
    { running, subsystems, calls: parts.calls, request: after(10) } as never,
    clock,
  );
  return { ...parts, clock, drain, running, withdraw };
}

test.for<[string | undefined, object]>([
  [undefined, {}],
  ["its pending calls", { calls: { pending: 1 } }],
  ["its jobs", { singles: { stats: { running: 1 } } }],
  ["its locks", { locks: { isHeld: true } }],
  ["its request handlers", { requests: { handlers: { running: () => [{}] } } }],
  ["saving its snapshots", { maps: { snapshots: {} } }],
  ["handing over its maps", { maps: { lacksSuccessor: true } }],
  ["handing over its votes", { groups: { isNeeded: () => true } }],
  ["sending its messages", { topics: { publications: { count: 1 } } }],
  ["handing over its keys", { requests: { handlers: { running: () => [], hasServedKeys: true } } }],
])("the unfinished work of a node can be %s", ([expected, changes]) => {
  expect(setUp(changes).drain.unfinished).toBe(expected);
});

test("jobs stop at once, but votes and discovery wait for the announcement", async () => {
  const { clock, drain, singles, groups, running, withdraw } = setUp();
  Object.assign(running, { durable: {} });
  drain.start();
  expect([singles.endAll.mock.calls, groups.isDraining, withdraw.mock.calls]).toEqual([
    [[]],
    false,
    [],
  ]);
  await clock.advance(10);
  expect([groups.isDraining, drain.unfinished]).toEqual([true, "withdrawing from discovery"]);
  await clock.advance(1000);
  expect([drain.unfinished, withdraw.mock.calls]).toEqual([undefined, [[]]]);
});

test("a node stays listed while all others drain, and reviews its work until it stops", async () => {
  const { clock, drain, groups, maps, withdraw } = setUp();
  groups.draining.add("b");
  drain.start();
  await clock.advance(1000);
  drain.stop();
  const reviews = maps.drain.mock.calls.length;
  await clock.advance(1000);
  expect(reviews).toBeGreaterThan(2);
  expect([groups.reviewDrain.mock.calls.length, withdraw.mock.calls]).toEqual([reviews, []]);
});

test("a message that is sent during a flush needs another flush", async () => {
  const { clock, drain, channels } = setUp();
  channels.stats.sent++;
  drain.review();
  channels.stats.sent++;
  await clock.advance(10);
  expect(drain.unfinished).toBe("sending its messages");
  await clock.advance(1000);
  expect(drain.unfinished).toBeUndefined();
});

test.for<[string, boolean, (scene: ReturnType<typeof setUp>) => unknown]>([
  ["another member stays", true, () => {}],
  ["the other member drains", false, ({ groups }) => groups.draining.add("b")],
  [
    "the other member is dead",
    false,
    ({ running }) => (running.membership.members = () => [{ name: "b", state: "dead" }]),
  ],
  [
    "an old member ignores drains",
    false,
    ({ groups }) => (groups.draining.withoutKeys = () => new Set()),
  ],
  ["the node is not ready", false, ({ readiness }) => Object.assign(readiness, { by: undefined })],
])("keys are handed over if %s: %s", async ([, isDone, change]) => {
  const scene = setUp({ requests: { handlers: { running: () => [], hasServedKeys: true } } });
  change(scene);
  scene.drain.start();
  await scene.clock.advance(10);
  expect(scene.drain.unfinished).toBe(isDone ? undefined : "handing over its keys");
});

test("idle handlers that have served no keys delay no exit", () => {
  const handlers = { running: () => [], hasServedKeys: false };
  expect(setUp({ requests: { handlers } }).drain.unfinished).toBeUndefined();
});

test.for([
  ["first", undefined],
  [undefined, "sending its messages"],
])(
  "a node without peers has unsent messages only while it searches for its cluster: %s",
  ([by, expected]) => {
    const { drain, channels, running } = setUp({
      readiness: { by },
      groups: { isNeeded: (isAlone: boolean) => !isAlone },
    });
    running.membership.livingPeers = () => [];
    channels.stats.sent++;
    expect(drain.unfinished).toBe(expected);
  },
);

test("a node with peers asks whether they need its votes", () => {
  const { drain } = setUp({ groups: { isNeeded: (isAlone: boolean) => !isAlone } });
  expect(drain.unfinished).toBe("handing over its votes");
});

test.for(["topics", "channels"] as const)(
  "a slow flush of %s is awaited, and not repeated",
  async (slow) => {
    const topics = { publications: { count: 1 }, flush: async () => {} };
    const { clock, drain, channels } = setUp({ topics });
    const flush = vi.fn<() => Promise<void>>(() => new Promise((end) => clock.after(1000, end)));
    Object.assign({ topics, channels }[slow], {
      [slow === "topics" ? "flush" : "flushChannels"]: flush,
    });
    drain.start();
    await clock.advance(999);
    expect(drain.unfinished).toBe("sending its messages");
    await clock.advance(1000);
    expect([drain.unfinished, flush.mock.calls.length]).toEqual([undefined, 1]);
  },
);

test("maps are flushed at once, and the withdrawal begins with the announcement", async () => {
  const { clock, drain, maps, withdraw } = setUp();
  drain.start();
  expect(maps.drain).toHaveBeenCalledOnce();
  await clock.advance(10);
  expect(withdraw).toHaveBeenCalledOnce();
});
