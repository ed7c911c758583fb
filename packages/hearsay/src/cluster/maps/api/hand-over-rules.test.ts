/** When replicas are handed over, lent and released. */
import { expect, test } from "vitest";
import { SteppedClock } from "../../../node/test/stepped-clock.ts";
import { ClosingMaps } from "./closing-maps.ts";
import { methodSpies, takeArguments } from "./test/port-doubles.ts";

const CLOSED = new Error("closed");
const TIMEOUT = { code: "ERR_TIMEOUT" };
const OPEN = new Map([["m", {}]]);

function setUp() {
  const clock = new SteppedClock();
  const unreplicated = { successors: [] as readonly string[], hasRecentWrite: () => true };
  const store = {
    hasContents: true,
    index: { tree: { size: 1 } },
    hasReplicas: false,
    copies: { isEnding: false, unreplicated },
  };
  const snapshots = { isExclusive: true, ...methodSpies("discardVotes", "isNeeded", "scan") };
  const host = {
    ...methodSpies("command", "wallMs", "isImporting"),
    now: () => clock.now(),
    after: clock.after,
    nextTurn: clock.afterIo,
    store: () => store,
    snapshots,
    isAlone: true,
    others: false,
    isJoining: false,
    otherReplicas: () => "used",
  };
  const all: { store: string }[] = [];
  const hosted = {
    all,
    get: (name: string) => all.find((map) => map.store === name),
    ...methodSpies("open", "close", "release"),
  };
  const writes = methodSpies("spread", "abandon");
  const ports = {
    host,
    readiness: {} as { successorSearch?: Promise<void> },
    ...methodSpies("trouble", "isAnyAbsent"),
  };
  const spares = methodSpies("has", "keep", "forget", "hasRoomFor");
  const closing = new ClosingMaps(
    ports as never,
    hosted as never,
    writes as never,
    spares as never,
  );
  const replica = (name: string, state = {}) => {
    const map = {
      store: name,
      state: { use: "referenced", reference: "program", ...state },
      ...methodSpies("acquire", "hurry"),
    };
    all.push(map);
    return map;
  };
  const sent = (type: string) =>
    host.command.mock.calls.map(([one]) => one).filter((one) => one.type === type);
  /** Ends the pending hand-overs. */
  const answer = (error?: object) => {
    for (const [, done] of host.command.mock.calls) done?.(error);
    host.command.mockClear();
    return clock.advance();
  };
  const close = (options = {}) => {
    void closing.close("m", () => CLOSED, options);
    const [, isKept, drain] = hosted.release.mock.lastCall!;
    return { isKept, drain };
  };
  const request = methodSpies("onLoaded", "mustStay", "settle");
  const lend = () => {
    closing.acquireForPeer("m", request);
    return { map: replica("m", { reference: "peer" }), loaded: hosted.open.mock.lastCall![2] };
  };
  return {
    ...ports,
    clock,
    store,
    hosted,
    writes,
    closing,
    replica,
    sent,
    answer,
    close,
    request,
    lend,
  };
}

test("a shutdown hands over open, draining and lent replicas, and accounts for each", async () => {
  const { closing, replica, sent, answer } = setUp();
  replica("m");
  replica("draining", { use: "draining" });
  replica("lent", { reference: "peer" });
  replica("gone", { use: "closing" });
  const failed = closing.all(OPEN, 70);
  expect(sent("handOver")).toMatchObject(
    ["m", "draining", "lent"].map((store) => ({ store, silentMs: 70, copyingMs: 70 })),
  );
  await answer(TIMEOUT);
  expect(await failed).toEqual(["m", "draining", "lent"]);
  expect(closing.unconfirmed(OPEN, false).map(({ cause }) => cause)).toEqual(
    Array(3).fill("members"),
  );
});

test("before a hand-over, gathered writes are sent and the replica stops confirming", () => {
  const { closing, host, writes } = setUp();
  writes.spread.mockImplementation(() => host.command("spread"));
  closing.beginAll(OPEN);
  expect(takeArguments(host.command)).toMatchObject([
    "spread",
    { mutation: { type: "ending", isEnding: true } },
    { type: "handOver" },
  ]);
});

test("a map that is opened during the shutdown confirms no writes", () => {
  const { closing, sent } = setUp();
  closing.opened("m");
  closing.beginAll(new Map());
  expect(sent("mutate")).toEqual([]);
  closing.opened("m");
  expect(sent("mutate")).toMatchObject([{ mutation: { isEnding: true } }]);
});

test("the failure of an early hand-over is reported once", async () => {
  const { closing, answer } = setUp();
  closing.beginAll(OPEN);
  await answer(TIMEOUT);
  expect(await closing.all(new Map(), 1)).toEqual(["m"]);
  expect(await closing.all(new Map(), 1)).toEqual([]);
});

test("a late confirmation takes a map off the account", async () => {
  const { closing, store, answer } = setUp();
  closing.beginAll(OPEN);
  await answer(TIMEOUT);
  store.copies.unreplicated.successors = ["b"];
  expect(closing.unconfirmed(OPEN, true)).toEqual([]);
});

test("a drain is repeated only after it has ended, and while a map lacks a successor", async () => {
  const { closing, store, sent, answer } = setUp();
  for (const [successors, count] of [
    [["b"], 1],
    [["b"], 0],
    [[], 1],
  ] as const) {
    store.copies.unreplicated.successors = successors;
    closing.drain(OPEN);
    closing.drain(OPEN);
    expect(sent("handOver")).toHaveLength(count);
    await answer();
  }
  closing.finish();
  closing.drain(OPEN);
  expect(sent("handOver")).toEqual([]);
});

test("a draining replica needs a successor unless it is empty", () => {
  const { closing, store, replica } = setUp();
  replica("m", { use: "draining" });
  expect(closing.lacksSuccessor(new Map())).toBe(true);
  store.hasContents = false;
  expect(closing.lacksSuccessor(new Map())).toBe(false);
});

test.for([
  [undefined, false, undefined],
  [undefined, true, true],
  [true, false, true],
  [false, true, false],
])(
  "keepSnapshot: %s decides before the need for the snapshot (%s)",
  ([keepSnapshot, isNeeded, isKept]) => {
    const { host, close } = setUp();
    host.snapshots.isNeeded.mockReturnValue(isNeeded);
    expect(close({ keepSnapshot }).isKept).toBe(isKept);
    expect(takeArguments(host.snapshots.discardVotes)).toEqual(keepSnapshot === false ? ["m"] : []);
  },
);

test.for([
  [{}, false, "none"],
  [{ isAlone: false }, false, "possible"],
  [{ others: true }, false, "possible"],
  [{}, true, "possible"],
] as const)(
  "a discarded map skips its hand-over only without any sign of peers: %j, %s",
  ([signs, hasReplicas, peers]) => {
    const { host, store, close } = setUp();
    Object.assign(host, signs);
    store.hasReplicas = hasReplicas;
    expect(close({ keepSnapshot: false }).drain.peers()).toBe(peers);
  },
);

test("a closing map waits for discovery, and then continues", async () => {
  const { clock, readiness, replica, close } = setUp();
  readiness.successorSearch = Promise.resolve();
  const { hurry } = replica("m");
  const { drain } = close();
  expect(drain.peers()).toBe("unknown");
  await clock.advance();
  expect([drain.peers(), hurry.mock.calls.length]).toEqual(["possible", 1]);
});

test.for([
  [false, 1000],
  [true, 3000],
] as const)(
  "a closing map stops confirming, and waits longer on a joining node: %s",
  async ([isJoining, silentMs]) => {
    const { host, replica, close, answer, trouble, sent } = setUp();
    const { done } = methodSpies("done");
    host.isJoining = isJoining;
    replica("m", { use: "draining" });
    close().drain.handOver(done);
    expect(sent("mutate")).toMatchObject([{ mutation: { isEnding: true } }]);
    expect(sent("handOver")).toMatchObject([{ silentMs, copyingMs: 60_000 }]);
    await answer(TIMEOUT);
    expect(done).toHaveBeenCalledOnce();
    expect(takeArguments(trouble).join()).toContain('the latest writes to "m"');
  },
);

test.for(["close", "drop"])(
  "%s sends gathered writes, and fails only the writes of its map",
  (how) => {
    const { closing, close, writes } = setUp();
    if (how === "close") close().drain.closing();
    else void closing.drop("m", CLOSED, true);
    expect([writes.spread.mock.calls, writes.abandon.mock.calls]).toEqual([[[]], [["m", CLOSED]]]);
  },
);

test("only an exclusive store offers its snapshots, and peers do not wait for a failed scan", () => {
  const { closing, host, sent } = setUp();
  closing.start();
  const [listed, failed] = host.snapshots.scan.mock.lastCall!;
  failed();
  listed(["m"]);
  host.snapshots.isExclusive = false;
  closing.start();
  expect(sent("saved").map(({ stores }) => stores)).toEqual([undefined, [], ["m"]]);
});

test("a lent replica stays while it is needed, and then keeps its snapshot", async () => {
  const { clock, hosted, request, lend } = setUp();
  request.mustStay.mockReturnValueOnce(true);
  lend().loaded();
  expect(request.onLoaded).toHaveBeenCalledOnce();
  await clock.advance(3999);
  expect(hosted.release).not.toHaveBeenCalled();
  await clock.advance(1);
  expect(hosted.release.mock.lastCall?.slice(0, 2)).toEqual(["m", true]);
});

test.for([false, true])(
  "a shutdown releases a lent replica, and reports unclaimed votes once: %s",
  async (hasVotes) => {
    const { clock, closing, hosted, request, lend, trouble } = setUp();
    request.mustStay.mockReturnValue(hasVotes);
    lend().loaded();
    closing.beginAll(new Map());
    closing.beginAll(new Map());
    await clock.advance(2000);
    expect(takeArguments(trouble)).toMatchObject(hasVotes ? [{ code: "ERR_MEMORY_LOST" }] : []);
    expect(hosted.release).toHaveBeenCalledOnce();
  },
);

test("a snapshot that cannot be lent is withdrawn, but stays on disk", () => {
  const { hosted, lend, sent } = setUp();
  lend().loaded(new Error("full"));
  expect(hosted.close).toHaveBeenCalledWith("m", true, expect.anything());
  expect(sent("kept")).toMatchObject([{ store: "m", isKept: false }]);
});

test("nothing is lent if it is open already, has an unknown kind, or the node shuts down", () => {
  const { closing, hosted, request, replica, sent } = setUp();
  replica("open");
  closing.acquireForPeer("open", request);
  closing.acquireForPeer("~new~m", request);
  closing.beginAll(new Map());
  closing.acquireForPeer("m", request);
  expect(hosted.open).not.toHaveBeenCalled();
  expect(sent("kept")).toMatchObject([{ store: "~new~m" }, { store: "m" }]);
});

test.for([undefined, CLOSED])(
  "a program that opens a loading lent replica gets the outcome: %s",
  (error) => {
    const { request, lend } = setUp();
    const { map, loaded } = lend();
    map.state.reference = "program";
    loaded(error);
    expect([request.settle.mock.calls, request.onLoaded.mock.calls]).toEqual([[[error]], []]);
  },
);

test.for([
  [{ use: "draining" }, true],
  [{ reference: "peer" }, true],
  [{}, false],
  [{ use: "closing" }, false],
  [{ use: "draining", phase: "failed" }, false],
] as const)("only a working replica without an owner is reused: %j", ([state, isReused]) => {
  const { closing, replica } = setUp();
  const { acquire } = replica("m", state);
  expect(closing.cancel("m", "migration")).toBe(isReused);
  expect(takeArguments(acquire)).toEqual(isReused ? ["migration"] : []);
});

test("a stopping node ends the hand-over and the timer of a lent replica", async () => {
  const { clock, closing, hosted, lend, sent } = setUp();
  lend().loaded();
  closing.finish();
  await clock.advance(5000);
  expect(sent("handOver")).toMatchObject([{ store: "m", silentMs: 0, copyingMs: 0 }]);
  expect(hosted.release).not.toHaveBeenCalled();
});
