/** How a durable map uses its plain store and its old ring. */
import { expect, test } from "vitest";
import { KIND_NAMES } from "../../../gossip/maps/protocol/index.ts";
import { SteppedClock } from "../../../node/test/stepped-clock.ts";
import { GossipBackend } from "../../../gossip/maps/api/gossip-backend.ts";
import { MigrationBackend } from "./migration-backend.ts";
import { OldRings } from "./old-rings.ts";
import {
  holdNextCall,
  methodSpies,
  takeArguments,
} from "../../../cluster/maps/api/test/port-doubles.ts";

function setUp({ isPlainOpen = false, isLent = false } = {}) {
  const clock = new SteppedClock();
  const file = methodSpies("readPatiently", "delete", "end");
  const groups = {
    storedVotes: () => file,
    ...methodSpies("announcedRule", "hasCrashedLedger", "command"),
  };
  const updates = methodSpies("opened", "closed", "isLeader", "of", "read", "forwarding");
  updates.of.mockReturnValue(updates);
  groups.announcedRule.mockReturnValue("majority");
  const machine = methodSpies("table", "isReady", "isListed", "isSeeding");
  const ports = {
    ...methodSpies("contacted", "joined", "trouble", "opened", "closed"),
    host: {
      now: clock.now,
      snapshots: { isExclusive: true, ...methodSpies("maps") },
      ...methodSpies("command", "store"),
    },
    hosted: methodSpies("open", "close", "isReady", "markSynchronized"),
    closing: { cancel: () => isLent, isNodeEnding: false },
    commands: { machine, ...methodSpies("send", "rejectAll") },
    oldRings: new OldRings({ rings: { groups } } as never, updates as never),
    updates,
  };
  const plain = new GossipBackend("m", KIND_NAMES["last-writer-wins"], ports as never);
  const backend = new MigrationBackend(plain, isPlainOpen, ports as never);
  const listener = methodSpies("ready", "failed", "changed");
  backend.open(listener, { policy: "majority" });
  const deliver = (type: string, facts = {}) =>
    backend.deliver({ type, map: "m", ...facts } as never);
  const sent = () => clock.advance().then(() => takeArguments(ports.commands.send));
  return {
    ...ports,
    file,
    groups,
    machine,
    backend,
    listener,
    deliver,
    sent,
    types: async () => (await sent()).map(({ type }) => type).join(" "),
    vote: (mayConfirm = true) => deliver("ringSought") && deliver("votesWanted", { mayConfirm }),
    close: () => backend.close(() => new Error("closed")),
  };
}

test.for([
  [["m"], false, true],
  [["other"], false, false],
  [undefined, false, true],
  [[], true, true],
] as const)(
  "a map has earlier data unless the listing %j and its open store (%s) rule that out",
  async ([saved, isPlainOpen, hasSnapshot]) => {
    const { backend, host, sent } = setUp({ isPlainOpen });
    host.snapshots.maps.mockResolvedValue(saved);
    backend.start();
    expect((await sent())[1]).toMatchObject({ type: "stored", hasSnapshot, hasDisk: true });
  },
);

test.for([
  ["readPatiently", "open", "stored joined contacted"],
  ["joined", "open stored contacted", "joined"],
  ["contacted", "open stored joined", "contacted"],
] as const)("the steps of the start wait for %s", async ([slow, before, after]) => {
  const { backend, file, joined, contacted, types } = setUp();
  const release = holdNextCall({ ...file, joined, contacted }[slow]);
  backend.start();
  expect(await types()).toBe(before);
  release();
  expect(await types()).toBe(after);
});

test.for([false, true])(
  "a closed map keeps its unimported files, and sends nothing more: %s",
  async (isPlainOpen) => {
    const { backend, file, hosted, host, close, closed, types } = setUp({ isPlainOpen });
    const release = holdNextCall(file.readPatiently);
    backend.start();
    await close();
    release();
    expect(await types()).toBe("open close");
    expect(hosted.close.mock.calls.map(([, isKept]) => isKept)).toEqual(isPlainOpen ? [true] : []);
    expect(
      [closed, file.end, file.delete, host.command].map(({ mock }) => mock.calls.length),
    ).toEqual([1, 1, 0, 0]);
  },
);

test("a stopping node fails the map's calls, and keeps its votes", () => {
  const { backend, file, listener, commands, updates, groups, vote } = setUp();
  const error = new Error("stopped");
  backend.start();
  vote();
  backend.stop(error);
  expect(listener.failed).toHaveBeenCalledWith(error);
  expect(commands.rejectAll).toHaveBeenCalledWith("m", error);
  expect([updates.closed, file.end, groups.command].map(({ mock }) => mock.calls.length)).toEqual([
    1, 1, 0,
  ]);
});

test("the plain store searches only after it is seeded, and its failure fails the map", async () => {
  const { deliver, hosted, machine, listener, sent } = setUp();
  deliver("plainWanted", { isOpen: true });
  const [, , onOpened, maySearch] = hosted.open.mock.lastCall!;
  machine.isSeeding.mockReturnValueOnce(true);
  expect([maySearch(), maySearch()]).toEqual([false, true]);
  deliver("plainSeeded");
  expect(hosted.markSynchronized).toHaveBeenCalledWith("m");
  onOpened("full");
  expect([takeArguments(listener.failed), await sent()]).toEqual([["full"], []]);
});

test.for([false, true])(
  "a lent store is reused, and imported only when it is ready: %s",
  async (isReady) => {
    const { deliver, hosted, types } = setUp({ isLent: true });
    hosted.isReady.mockReturnValue(isReady);
    deliver("plainWanted", { isOpen: true });
    expect([await types(), hosted.open.mock.calls]).toEqual([isReady ? "plainReady" : "", []]);
  },
);

test("an imported snapshot is withdrawn and deleted, and a rollback opens the store again", () => {
  const { deliver, hosted, host } = setUp({ isPlainOpen: true });
  deliver("plainWanted", { isOpen: false });
  expect(host.command).toHaveBeenCalledWith({ type: "kept", store: "m", isKept: false });
  expect(hosted.close).toHaveBeenCalledWith("m", false, expect.anything());
  deliver("plainWanted", { isOpen: true });
  expect(hosted.open).toHaveBeenCalledOnce();
});

test.for([false, true])(
  "a partial plain copy is harmless only beside a durable replica: %s",
  (isListed) => {
    const { deliver, machine } = setUp();
    machine.isListed.mockReturnValue(isListed);
    expect(deliver("mapPartial")).toBe(isListed);
  },
);

test("a durable map needs a hand-over only while it has a plain store", () => {
  const { backend, host } = setUp();
  host.store.mockReturnValueOnce({});
  expect([backend.needsHandOver, backend.needsHandOver]).toEqual([true, false]);
});

test("a map that is opened again does not start again, and forgets forwardUpdates", () => {
  const { backend, updates, listener, opened } = setUp();
  updates.forwarding.mockReturnValue("forwarding");
  backend.configure({ policy: "majority", forwardUpdates: true });
  expect(backend.updates()).toBe("forwarding");
  backend.open(listener, { policy: "majority" });
  expect(backend.updates()).toBe(backend.database.updates());
  expect(opened).toHaveBeenCalledOnce();
});

test.for([
  [undefined, []],
  ["all", []],
  ["arbiter", []],
  ["majority", ["majority"]],
  ["2", [2]],
])("a node joins an old ring once, if it can follow the policy %s", ([rule, expected]) => {
  const { groups, updates, vote } = setUp();
  groups.announcedRule.mockReturnValue(rule);
  vote();
  vote();
  expect(updates.opened.mock.calls.map(([, options]) => options.rule)).toEqual(expected);
});

test.for(["stays leader", "loses its leadership", "leaves the ring"])(
  "votes are confirmed only by a node that still leads after its read: it %s",
  async (how) => {
    const { updates, oldRings, vote, types } = setUp();
    const release = holdNextCall(updates.read);
    updates.isLeader.mockReturnValue(true);
    vote();
    expect(await types()).toBe("ringFound");
    updates.isLeader.mockReturnValue(how !== "loses its leadership");
    if (how === "leaves the ring") oldRings.end("m", false);
    release();
    expect(await types()).toBe(how === "stays leader" ? "votesConfirmed" : "");
  },
);

test("a leader confirms votes when it is allowed to, one read at a time, and again after a failure", async () => {
  const { updates, vote, types } = setUp();
  updates.read.mockResolvedValue([]).mockRejectedValueOnce("timeout");
  vote();
  updates.isLeader.mockReturnValue(true);
  vote(false);
  expect(updates.read).not.toHaveBeenCalled();
  for (const expected of ["ringFound", "votesConfirmed"]) {
    vote();
    vote();
    expect(await types()).toBe(expected);
  }
});

test.for([false, true])("imported votes are deleted, by the ring if it runs: %s", (isRunning) => {
  const { backend, deliver, vote, groups, file, updates } = setUp();
  backend.start();
  if (isRunning) vote();
  deliver("votesImported");
  expect(takeArguments(groups.command)).toMatchObject([{ type: "discard" }]);
  expect([file.delete.mock.calls.length, updates.closed.mock.calls.length]).toEqual(
    isRunning ? [0, 1] : [1, 0],
  );
});

test.for([
  [true, undefined, true],
  [true, "majority", false],
  [false, undefined, false],
])(
  "votes are unclaimed after a crash (%s) while no ring runs (%s)",
  ([hasCrashed, rule, expected]) => {
    const { groups, oldRings } = setUp();
    groups.hasCrashedLedger.mockReturnValue(hasCrashed);
    groups.announcedRule.mockReturnValue(rule);
    expect(oldRings.hasUnclaimedVotes("m")).toBe(expected);
  },
);
