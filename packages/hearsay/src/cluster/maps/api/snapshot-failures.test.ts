/** Snapshots on a disk that is slow, fails or has the wrong contents. */
import { expect, test } from "vitest";
import { writeMapSnapshot } from "../../../gossip/maps/protocol/index.ts";
import { Scene } from "../../../gossip/maps/protocol/test/scene.ts";
import { ReplicaStorage } from "./replica-storage.ts";
import { SteppedClock } from "../../../node/test/stepped-clock.ts";
import { NoCapacityError, SnapshotDecoder } from "./snapshot-decoder.ts";
import { Snapshots } from "./snapshots.ts";
import { holdNextCall, methodSpies, outcomeReader, takeArguments } from "./test/port-doubles.ts";
import { lastingReports } from "../../../node/test/lasting-reports.ts";

const EIO = new Error("EIO");
const SHORTAGE = { option: "maps.maxBytes", limit: 1, used: 0 };
const emptyStore = () => new Scene().node("a").store;

function fileOf(keys: string, name = "map"): Uint8Array {
  const scene = new Scene();
  const node = scene.node("a");
  for (const key of keys) scene.write(node, key);
  const pieces = writeMapSnapshot(Object.assign(node.store, { name }), 0);
  return Uint8Array.from(Array.from(pieces, (piece) => [...piece]).flat());
}

function setUp(isTimed = false) {
  const clock = new SteppedClock();
  const disk = methodSpies("maps", "read", "readPrevious", "write", "delete", "setAside", "close");
  const { trouble, ...voteFiles } = methodSpies("trouble", "isKept", "discard");
  const storage = new ReplicaStorage(disk, clock);
  const snapshots = new Snapshots({
    storage,
    trouble: lastingReports(trouble, isTimed ? clock : undefined),
    voteFiles,
    wallMs: clock.now,
    crc32: undefined,
    nextTurn: queueMicrotask,
  });
  const store = emptyStore();
  return {
    clock,
    disk,
    snapshots,
    store,
    voteFiles,
    reports: () => takeArguments(trouble).map(String),
    read: () => new Promise((done) => snapshots.read(store, done)),
    write: () => new Promise((done) => snapshots.write(store, done)),
    remove: () => new Promise<void>((done) => snapshots.delete(store, done)),
  };
}

test.for([
  ["write", false, true],
  ["read", "unreadable", "none"],
] as const)("a failing %s is reported once for each outage", async ([act, failure, success]) => {
  const { clock, disk, snapshots, reports, [act]: call } = setUp(true);
  for (const failures of [2, 4]) {
    disk[act].mockRejectedValueOnce(EIO).mockRejectedValueOnce(EIO);
    expect([await call(), await call()]).toEqual([failure, failure]);
    expect(snapshots.troubles).toEqual([{ map: "map", act, reason: "EIO" }]);
    await clock.advance(1000);
    expect(await call()).toEqual(success);
    await clock.advance(60_000);
    expect(reports()).toHaveLength(1);
    expect(snapshots.stats).toMatchObject({ failures, failing: 0 });
  }
});

test("a write that fails for a new reason is reported again", async () => {
  const { disk, snapshots, write, reports } = setUp();
  disk.write.mockRejectedValueOnce(EIO).mockRejectedValueOnce(new Error("ENOSPC"));
  await Promise.all([write(), write(), write()]);
  expect([reports().length, snapshots.stats.written]).toEqual([2, 1]);
});

test.for(["maps", "scan"])("a listing recovers with the disk: %s", async (how) => {
  const { clock, disk, snapshots } = setUp();
  const { listed, failed } = methodSpies("listed", "failed");
  disk.maps.mockResolvedValue(["m"]).mockRejectedValueOnce(EIO);
  snapshots.scan(listed, failed);
  await clock.advance();
  expect([snapshots.stats.failing, failed.mock.calls.length]).toEqual([1, 1]);
  await (how === "maps" ? snapshots.maps().then(listed) : clock.advance(1000));
  expect([snapshots.stats.failing, takeArguments(listed)]).toEqual([0, [["m"]]]);
});

test("a deletion waits for an earlier write, and a later write for the deletion", async () => {
  const { clock, disk, write, remove } = setUp();
  const releases = [holdNextCall(disk.write), holdNextCall(disk.delete)];
  void Promise.all([write(), remove(), write()]);
  for (const counts of [
    [1, 0],
    [1, 1],
    [2, 1],
  ]) {
    await clock.advance(60_000);
    expect([disk.write.mock.calls.length, disk.delete.mock.calls.length]).toEqual(counts);
    releases.shift()?.();
  }
});

test("failures to delete and to close are reported, and a closed map is no longer failing", async () => {
  const { disk, snapshots, write, remove, reports } = setUp();
  for (const call of [disk.write, disk.delete, disk.close]) call.mockRejectedValue(EIO);
  await write().then(remove);
  await snapshots.close();
  expect(reports().join()).toMatch(/be written.*be deleted: EIO.*be closed: EIO/u);
  expect(snapshots.stats).toMatchObject({ failures: 2, failing: 0 });
});

test.for([
  ["map", { encoded: { rowCount: 1 } }],
  ["other", "none"],
] as const)(
  "the snapshot of another map is never loaded; the previous file is of %s",
  async ([name, expected]) => {
    const { disk, snapshots, read, reports } = setUp();
    disk.read.mockResolvedValue(fileOf("xyz", "other"));
    disk.readPrevious.mockResolvedValue(fileOf("x", name));
    disk.setAside.mockResolvedValue("map.bad");
    expect([await read(), snapshots.stats.damaged]).toMatchObject([expected, 1]);
    expect(reports().join()).toContain("belongs to map other; it is kept at map.bad");
  },
);

test("a truncated snapshot adds its intact rows to the previous snapshot, whose context counts", async () => {
  const { disk, read } = setUp();
  disk.readPrevious.mockResolvedValue(fileOf("x"));
  const { context } = (await read()) as { context: unknown };
  disk.read.mockResolvedValue(fileOf("xyz").slice(0, -1));
  expect(await read()).toMatchObject({ context, encoded: { rowCount: 4 } });
  expect(takeArguments(disk.setAside)).toEqual(["map"]);
});

test.for(["readPrevious", "setAside"] as const)("a map opens even if %s hangs", async (call) => {
  const { clock, disk, read, reports } = setUp();
  disk.read.mockResolvedValue(fileOf("x", "other"));
  holdNextCall(disk[call]);
  const outcome = outcomeReader(read());
  await clock.advance(10_000);
  expect([outcome(), reports().length]).toEqual(["none", 1]);
});

test.for(["read", "readPrevious"] as const)(
  "a snapshot without room is left alone until it fits: %s",
  async (call) => {
    const { disk, store, read, reports } = setUp();
    const { shortageFor } = Object.assign(store.budget, methodSpies("shortageFor"));
    disk[call].mockResolvedValue(fileOf("x"));
    shortageFor.mockReturnValueOnce(SHORTAGE);
    expect([await read(), disk.setAside.mock.calls]).toEqual(["unreadable", []]);
    expect(reports().join()).toContain("maps.maxBytes");
    for (let i = 0; i < 2; i++) expect(await read()).toMatchObject({ encoded: { rowCount: 1 } });
    expect(new Set(takeArguments(shortageFor)).size, "earlier reads reserve no room").toBe(1);
  },
);

test("decoded snapshots reserve their room until they are released", async () => {
  const decoder = new SnapshotDecoder(undefined, queueMicrotask);
  const [first, second, file] = [emptyStore(), emptyStore(), fileOf("x")];
  const { weight } = await decoder.decode(first, file);
  await decoder.decode(first, file);
  second.budget.shortageFor = (bytes, elsewhere = 0) =>
    bytes + elsewhere > 2 * weight ? (SHORTAGE as never) : undefined;
  await expect(decoder.decode(second, file)).rejects.toThrow(NoCapacityError);
  decoder.release(first);
  await decoder.decode(second, file);
  await decoder.decode(second, file);
  await expect(decoder.decode(second, file)).rejects.toThrow(NoCapacityError);
});

test("a read that the shutdown interrupts is unreadable, but not reported", async () => {
  const { disk, snapshots, read, reports } = setUp();
  holdNextCall(disk.read);
  const outcome = read();
  await snapshots.close();
  expect([await outcome, reports()]).toEqual(["unreadable", []]);
});

test("a snapshot is needed until its vote file is discarded", () => {
  const { snapshots, voteFiles } = setUp();
  const kept = new Set(["m"]);
  voteFiles.isKept.mockImplementation((map) => kept.has(map));
  voteFiles.discard.mockImplementation((map) => kept.delete(map));
  expect(snapshots.isNeeded("m")).toBe(true);
  snapshots.discardVotes("m");
  expect(snapshots.isNeeded("m")).toBe(false);
});
