/** How a map joins its group, finds its leader and serves updates. */
import { expect, test } from "vitest";
import { GROUP_PREFIX } from "../protocol/index.ts";
import { resolveRingOptions } from "../../agreement/api/ring-options.ts";
import { SteppedClock } from "../../../node/test/stepped-clock.ts";
import { MapGroup } from "./map-group.ts";
import { MapUpdates } from "./map-updates.ts";
import { methodSpies, takeArguments } from "../../../cluster/maps/api/test/port-doubles.ts";

const MAJORITY = resolveRingOptions({ policy: "majority" });
const RING = `${GROUP_PREFIX}m`;

function groupDouble() {
  const watchers = new Set<() => void>();
  const group = {
    ...methodSpies("wake", "beforeRetiring"),
    hasDisk: true,
    isClosed: false,
    isEligible: true,
    halt: { why: "minority", words: "no quorum", cure: "Wait", missing: ["b"] },
    watch: (watcher: () => void) => (watchers.add(watcher), () => watchers.delete(watcher)),
    change(facts: object): void {
      Object.assign(group, facts);
      for (const watcher of watchers) watcher();
    },
    close: (): void => group.change({ isClosed: true }),
  };
  return group;
}

function setUp() {
  const clock = new SteppedClock();
  const spies = methodSpies("command", "trouble", "handle", "current", "close");
  const opened: ReturnType<typeof groupDouble>[] = [];
  const groups = methodSpies("open", "watchAsked", "announcedRule", "command");
  groups.open.mockImplementation(() => (opened.push(groupDouble()), opened.at(-1)));
  const driver = { command: (_: string, command: object) => spies.command(command) };
  const followed = { members: ["b", "c"], refusal: undefined as object | undefined };
  const rings = {
    ...methodSpies("watchOpen", "find"),
    clock,
    groups,
    self: "a",
    haltMs: 1000,
    others: new Set(),
    followed: () => followed,
    joinTime: { isAway: false, cameAt: 5 },
    host: { calls: methodSpies("refused"), trouble: spies.trouble, running: { driver } },
  };
  const hosted = methodSpies("changed", "savedChanges");
  const host = { after: clock.after, nextTurn: clock.afterIo, wallMs: clock.now };
  const updates = new MapUpdates(
    { rings, requests: spies, stranded: spies } as never,
    host as never,
    hosted as never,
  );
  return {
    ...spies,
    clock,
    rings,
    groups,
    followed,
    hosted,
    updates,
    opened,
    group: () => opened.at(-1)!,
    deliver: (type: string, facts = {}) =>
      expect(updates.deliver({ type, store: "m", ...facts } as never)).toBe(true),
    serve: (request = {}, key: unknown = "k") =>
      spies.handle.mock.lastCall![1]({ store: "m", key }, request),
    openRing: (policy: unknown) => {
      rings.find.mockReturnValue({ options: { tags: [], policy } });
      rings.watchOpen.mock.lastCall![1]();
    },
    mapGroup: (followsRing = false) => new MapGroup("m", MAJORITY, followsRing, rings as never),
  };
}

function withOpenMap() {
  const scene = setUp();
  scene.updates.opened("m", MAJORITY);
  return scene;
}

test("a map without a policy joins its group only when replicas with the same policy use it", () => {
  const { updates, groups, opened } = setUp();
  const [asked] = takeArguments(groups.watchAsked);
  updates.opened("m", undefined);
  asked(RING, "majority");
  expect(opened).toEqual([]);
  asked(RING, "all");
  asked(RING, "all");
  groups.announcedRule.mockReturnValue("all");
  updates.opened("n", undefined);
  expect(takeArguments(groups.open)).toEqual([RING, `${GROUP_PREFIX}n`]);
});

test("the policy of all maps replaces only the groups of maps without their own policy", () => {
  const { updates, opened, openRing } = withOpenMap();
  updates.opened("n", undefined);
  for (const policy of ["majority", "majority", { quorum: 2 }]) openRing(policy);
  updates.setPolicy("m", MAJORITY);
  expect(opened.map(({ isClosed }) => isClosed)).toEqual([false, true, false]);
});

test("a map with a vote file is ready when a quorum has confirmed it", async () => {
  const { clock, updates, group, current, command, deliver, trouble } = withOpenMap();
  updates.whenCurrent("m", current);
  group().change({});
  expect(takeArguments(command)).toMatchObject([{ type: "ready" }, { type: "ready" }]);
  expect(current).not.toHaveBeenCalled();
  deliver("updatesCurrent");
  deliver("updatesCurrent");
  group().change({});
  await clock.advance(5000);
  expect([current.mock.calls, command.mock.calls, trouble.mock.calls]).toEqual([[[]], [], []]);
});

test.for([{ hasDisk: false }, { isClosed: true }])(
  "a map needs no confirmation if its group has %j",
  (facts) => {
    const { updates, group, current, command } = withOpenMap();
    group().change(facts);
    updates.whenCurrent("m", current);
    expect([current.mock.calls, takeArguments(command)]).toEqual([
      [[]],
      [{ type: "ready", store: "m" }],
    ]);
  },
);

test("without a quorum, a map becomes ready with a report", async () => {
  const { clock, updates, current, trouble } = withOpenMap();
  updates.whenCurrent("m", current);
  await clock.advance(1000);
  expect([current.mock.calls, takeArguments(trouble)]).toMatchObject([
    [[]],
    [{ code: "ERR_HALTED" }],
  ]);
});

test.for(["node leaves", "map closes"])("the wait for a quorum ends when the %s", async (how) => {
  const { clock, updates, rings, group, current, trouble } = withOpenMap();
  updates.whenCurrent("m", current);
  expect(rings.others.size).toBe(1);
  if (how === "node leaves") group().close();
  else updates.closed("m");
  await clock.advance(5000);
  expect(takeArguments(current)).toMatchObject(
    how === "node leaves" ? [{ code: "ERR_STATE" }] : [],
  );
  expect([trouble.mock.calls, rings.others.size]).toEqual([[], 0]);
});

test("the wait for a quorum survives a change of policy", () => {
  const { updates, openRing, current, deliver } = setUp();
  openRing({ quorum: 2 });
  updates.opened("m", undefined);
  updates.whenCurrent("m", current);
  updates.setPolicy("m", MAJORITY);
  expect(current).not.toHaveBeenCalled();
  deliver("updatesCurrent");
  expect(current.mock.calls).toEqual([[]]);
});

test.for([
  ["a", true, true],
  ["a", false, false],
  ["b", true, false],
])(
  "a node is the leader only if it is elected (%s) and may act (%s)",
  ([leader, mayAct, expected]) => {
    const { updates, group } = withOpenMap();
    group().change({ leader, mayAct });
    expect(updates.isLeader("m")).toBe(expected);
  },
);

test("each request gets its own answer, refusal or error", async () => {
  const { serve, deliver } = withOpenMap();
  const outcomes = Promise.allSettled([serve(), serve(), serve()]);
  deliver("updateSettled", { id: 3, error: { code: "ERR_QUEUE_FULL", message: "full" } });
  deliver("updateSettled", {
    id: 2,
    refusal: { code: "ERR_NO_OWNER", message: "lost", hasRun: true },
  });
  deliver("updateSettled", { id: 1, answer: 7 });
  expect(await outcomes).toMatchObject([
    { value: 7 },
    { reason: { code: "ERR_NO_OWNER", hasRun: true } },
    { reason: { code: "ERR_QUEUE_FULL" } },
  ]);
});

test.for([false, true])(
  "a cancelled request is withdrawn unless it has settled: %s",
  (isSettled) => {
    const { serve, deliver, command } = withOpenMap();
    const request = { from: "b", onCancel() {} };
    serve(request);
    expect(takeArguments(command)).toMatchObject([{ type: "call", calls: [{ id: 1, from: "b" }] }]);
    if (isSettled) deliver("updateSettled", { id: 1 });
    request.onCancel();
    expect(takeArguments(command)).toEqual(
      isSettled ? [] : [{ type: "cancel", store: "m", key: "k", id: 1 }],
    );
  },
);

test("a request is refused if it is malformed or the map is closed", () => {
  const { updates, serve } = withOpenMap();
  expect(() => serve({}, 1)).toThrow("malformed");
  updates.closed("m");
  expect(serve).toThrow("does not hold the map");
  expect(serve).toThrow(expect.objectContaining({ code: "ERR_NO_OWNER", hasRun: false }));
});

test.for([
  [false, 5],
  [true, undefined],
] as const)(
  "updates resume later, with the join time unless the node is away: %s",
  async ([isAway, cameAt]) => {
    const { clock, rings, deliver, command } = setUp();
    rings.joinTime.isAway = isAway;
    deliver("updatesDue");
    expect(command).not.toHaveBeenCalled();
    await clock.advance();
    expect(takeArguments(command)).toEqual([
      { type: "resume", store: "m", time: { wallMs: 0, cameAt } },
    ]);
  },
);

test.for(["updatesMissing", "takeRefused"])("%s is reported as a possible loss", (type) => {
  const { deliver, trouble } = setUp();
  deliver(type, { names: ["b"] });
  expect(takeArguments(trouble)).toMatchObject([{ code: "ERR_MEMORY_LOST" }]);
});

test.for([false, true])(
  "a wanted snapshot is scheduled, and only saved changes count as stored: %s",
  (isUrgent) => {
    const { hosted, deliver, command } = setUp();
    hosted.savedChanges.mockReturnValue(3);
    deliver("snapshotWanted", { isUrgent });
    expect(hosted.changed).toHaveBeenCalledWith("m", isUrgent);
    expect(command).toHaveBeenCalledWith({ type: "stored", store: "m", changes: 3 });
  },
);

test("a leader flushes its updates before it retires, and a stopped node ends its checks", () => {
  const { updates, group, command, close } = withOpenMap();
  takeArguments(group().beforeRetiring)[0]();
  expect(command).toHaveBeenCalledWith({ type: "flush", store: "m" });
  updates.stop();
  expect(close).toHaveBeenCalledOnce();
});

test("a node that has left sends updates to another leader, but never to itself", () => {
  const { mapGroup, group, followed } = setUp();
  const map = mapGroup(true);
  followed.refusal = { words: "left" };
  group().change({ isClosed: true, leader: "b" });
  expect(map.ownerOf(1)).toBe("b");
  group().change({ leader: "a" });
  expect(() => map.ownerOf(1)).toThrow("no leader");
});

test("a node that may not bootstrap the group asks the members in turn, until a replicated state exists", () => {
  const { mapGroup, group } = setUp();
  const map = mapGroup();
  group().change({ isEligible: false });
  expect([map.ownerOf(1), map.ownerOf(1)]).toEqual(["b", "c"]);
  for (const state of [{ replicated: {} }, { awaited: {} }]) {
    group().change({ state });
    expect(() => map.ownerOf(1)).toThrow("no quorum");
  }
});

test("the ring of all maps blocks only the groups that follow it", () => {
  const { mapGroup, opened, followed } = setUp();
  followed.refusal = { words: "partitioned" };
  expect(() => mapGroup(true).ownerOf(1)).toThrow("partitioned");
  expect(mapGroup(false).wake()).toBeUndefined();
  expect(opened.map(({ wake }) => wake.mock.calls.length)).toEqual([0, 1]);
});

test.for([
  [false, 501, ["b"], "notAgreed"],
  [false, 500, ["b"], "minority"],
  [true, 501, ["b"], "minority"],
  [true, 1, [], "notAgreed"],
] as const)(
  "a call waits only while a lost quorum may be an election: %s, %i ms, %j",
  async ([followsRing, waitMs, missing, received]) => {
    const { clock, mapGroup, group } = setUp();
    const map = mapGroup(followsRing);
    group().change({
      isHalted: true,
      state: { replicated: {} },
      halt: { ...group().halt, missing },
    });
    await clock.advance(500);
    expect(() => map.ownerOf(waitMs)).toThrow(expect.objectContaining({ received }));
  },
);

test.for([
  [false, true, 1],
  [true, false, 1],
  [true, true, 0],
] as const)(
  "a lost quorum is reported unless the followed ring reports it: %s, %s",
  async ([followsRing, isHalted, count]) => {
    const { clock, rings, mapGroup, group, trouble } = setUp();
    rings.find.mockReturnValue({ group: { isHalted } });
    mapGroup(followsRing);
    group().change({ isHalted: true });
    await clock.advance(1000);
    expect(trouble).toHaveBeenCalledTimes(count);
  },
);
