import { setImmediate as nextIteration } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import type { Instant, SnapshotStore } from "../../../core/kernel/index.ts";
import type { Clock } from "../../../runtime/host/clock.ts";
import { ReplicaStorage } from "../../../cluster/maps/api/replica-storage.ts";
import { VoterFile, VoterFiles } from "./voter-file.ts";
import { lastingReports } from "../../../node/test/lasting-reports.ts";

test("an unreadable file is reported once, and read again every second until it works", async () => {
  let stored: Uint8Array | undefined;
  const read = vi.fn<SnapshotStore["read"]>(async () => stored);
  const write: SnapshotStore["write"] = async (_, pieces) => {
    stored = Uint8Array.from(Array.from(pieces).flatMap((piece) => Array.from(piece)));
  };
  let now = 0 as Instant;
  const wake: Clock["wake"] = (at, callback) => {
    now = at;
    queueMicrotask(callback);
    return () => {};
  };
  const troubles: string[] = [];
  const open = (): VoterFile =>
    new VoterFile(
      "jobs",
      new ReplicaStorage(
        { read, write } as unknown as SnapshotStore,
        { now: () => now, wake } as Clock,
      ),
      lastingReports(({ message }) => troubles.push(message)),
    );
  const state = Uint8Array.of(1, 2, 3);
  await new Promise<void>((saved, failed) => open().write(state, { saved, failed, found: failed }));

  read.mockRejectedValueOnce(new Error("EIO")).mockRejectedValueOnce(new Error("EIO"));
  expect([await open().readPatiently(), now]).toEqual([state, 2000]);
  expect(troubles).toEqual([expect.stringContaining("ring jobs cannot be read (EIO)")]);
});

/** Reads two vote files. `fault` is the result of the first two reads of one of them. */
async function readAllWith(fault: () => Promise<never>) {
  let faults = 2;
  const read = vi.fn<SnapshotStore["read"]>(async (name) =>
    name === "~ring~b" && faults-- > 0 ? fault() : undefined,
  );
  const timers = new Set<() => void>();
  const wake: Clock["wake"] = (_, callback) => {
    timers.add(callback);
    return () => void timers.delete(callback);
  };
  const troubles: string[] = [];
  const files = new VoterFiles(
    new ReplicaStorage(
      { read, maps: async () => ["~ring~a", "~ring~b", "map"] } as unknown as SnapshotStore,
      { now: () => 0, wake } as Clock,
    ),
    lastingReports(({ message }) => troubles.push(message)),
  );
  const onKnown = vi.fn<() => void>();
  files.readAll(() => {}, onKnown);
  await nextIteration();
  let rounds = 0;
  for (const timer of timers) {
    // Three attempts: each has ten steps of its timeout, and the delay of the retry.
    if (++rounds > 33) break;
    timers.delete(timer);
    timer();
    await nextIteration();
  }
  return { troubles, onKnown, reads: read.mock.calls.flat() };
}

test("at the start, a read that fails is reported once, and repeated", async () => {
  const { troubles, reads, onKnown } = await readAllWith(() => Promise.reject(new Error("EIO")));
  expect(onKnown).toHaveBeenCalledOnce();
  expect(reads).toEqual(["~ring~a", "~ring~b", "~ring~b", "~ring~b"]);
  expect(troubles).toEqual([expect.stringContaining("a vote file cannot be read (EIO)")]);
});

test("at the start, a read that hangs is reported once, and not repeated", async () => {
  const { troubles, reads } = await readAllWith(() => new Promise(() => {}));
  expect(reads).toEqual(["~ring~a", "~ring~b"]);
  expect(troubles).toEqual([expect.stringContaining("has not answered within")]);
});
