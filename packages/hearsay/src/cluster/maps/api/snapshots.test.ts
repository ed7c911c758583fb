import { expect, test } from "vitest";
import type { SnapshotStore, Instant } from "../../../core/kernel/index.ts";
import { ReplicaStorage } from "./replica-storage.ts";
import { Snapshots } from "./snapshots.ts";
import { lastingReports } from "../../../node/test/lasting-reports.ts";

function snapshotsOf(maps: SnapshotStore["maps"]) {
  const troubles: string[] = [];
  const timers = new Set<() => void>();
  const snapshots = new Snapshots({
    storage: new ReplicaStorage({ maps } as SnapshotStore, {
      now: () => 0 as Instant,
      wake: (_, callback) => {
        timers.add(callback);
        return () => void timers.delete(callback);
      },
    }),
    trouble: lastingReports(({ message }) => troubles.push(message)),
    wallMs: () => 0,
    crc32: undefined,
    nextTurn: queueMicrotask,
  });
  return { snapshots, troubles, timers };
}

test("a listing that keeps failing is reported once, even if its errors differ", async () => {
  let count = 0;
  const { snapshots, troubles } = snapshotsOf(() =>
    Promise.reject(new Error(`request ${++count}`)),
  );
  for (let i = 0; i < 3; i++) expect(await snapshots.maps()).toBeUndefined();
  expect(troubles).toEqual([expect.stringContaining("request 1")]);
});

test("a listing that outlives the node leaves no timer and no report", async () => {
  const { snapshots, troubles, timers } = snapshotsOf(() => new Promise(() => {}));
  const listing = snapshots.maps();
  expect(timers.size).toBe(1);
  await snapshots.close();
  expect([await listing, timers.size, troubles]).toEqual([undefined, 0, []]);
});
