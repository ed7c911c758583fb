import { setImmediate as nextIteration } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import type { Instant, SnapshotStore } from "../../../core/kernel/index.ts";
import { ReplicaStorage } from "./replica-storage.ts";

function storageOf(store: Partial<SnapshotStore>) {
  const timers = new Map<() => void, number>();
  const storage = new ReplicaStorage(store as SnapshotStore, {
    now: () => 0 as Instant,
    wake: (at, callback) => {
      timers.set(callback, at);
      return () => void timers.delete(callback);
    },
  });
  /** Fires the pending timers, and returns their delays. */
  const fire = async (): Promise<number[]> => {
    await nextIteration();
    const due = [...timers];
    timers.clear();
    for (const [callback] of due) callback();
    await nextIteration();
    return due.map(([, ms]) => ms);
  };
  /** Fires timers until none is left, and returns the sum of their delays. */
  const fireAll = async (): Promise<number> => {
    const [ms] = await fire();
    return ms === undefined ? 0 : ms + (await fireAll());
  };
  return { storage, fire, fireAll };
}

test("all users share one scan, which is repeated a second after a failure", async () => {
  const maps = vi.fn<SnapshotStore["maps"]>(async () => ["m"]).mockRejectedValueOnce("EIO");
  const { storage, fire } = storageOf({ maps });
  const log: unknown[] = [];
  const note = (outcome: unknown): void => void log.push(outcome);
  storage.scan(note, note);
  storage.scan(note, note);
  expect([await fire(), await fire()]).toEqual([[1000], []]);
  expect([log, maps.mock.calls.length]).toEqual([["EIO", "EIO", ["m"], ["m"]], 2]);
});

test("a read that has timed out is not repeated, and its result is used once", async () => {
  const answers: ((bytes: Uint8Array) => void)[] = [];
  const { storage, fireAll } = storageOf({ read: () => new Promise((end) => answers.push(end)) });
  const first = storage.read("m").catch(String);
  expect([await fireAll(), await first]).toEqual([10_000, expect.stringContaining("not answered")]);
  answers[0]?.(Uint8Array.of(1));
  expect([await storage.read("m"), answers.length]).toEqual([Uint8Array.of(1), 1]);
  void storage.read("m");
  expect(answers).toHaveLength(2);
});

test("the accesses to a file run in order and before its reads, and delay no other file", async () => {
  const log: string[] = [];
  const { storage } = storageOf({ read: async (name) => void log.push(`read ${name}`) });
  const ends: (() => void)[] = [];
  const access = (what: string): Promise<void> =>
    storage.inOrder("m", () => {
      log.push(what);
      return new Promise<void>((end) => ends.push(end));
    });
  void Promise.all([access("write"), storage.read("m"), access("delete"), storage.read("other")]);
  for (const expected of [["write", "read other"], ["delete"], ["read m"]]) {
    await nextIteration();
    expect(log.splice(0)).toEqual(expected);
    ends.shift()?.();
  }
});

test("closing ends the scan without a report or a timer", async () => {
  const [close, called] = [vi.fn<() => Promise<void>>(), vi.fn<() => void>()];
  const { storage, fire } = storageOf({ maps: () => new Promise(() => {}), close });
  storage.scan(called, called);
  await storage.close();
  expect([await fire(), called.mock.calls, close.mock.calls]).toEqual([[], [], [[]]]);
});

test("a failed access blocks neither later accesses nor reads, and leaves no timer", async () => {
  const { storage, fire } = storageOf({ read: async () => Uint8Array.of(1) });
  const outcomes = await Promise.allSettled([
    storage.inOrder("m", () => Promise.reject(new Error("EIO"))),
    storage.inOrder("m", async () => "written"),
    storage.read("m"),
  ]);
  expect(outcomes.map(({ status }) => status)).toEqual(["rejected", "fulfilled", "fulfilled"]);
  expect(await fire()).toEqual([]);
});

test("a pause of the process, which fires every pending timer, does not time a read out", async () => {
  const { promise, resolve } = Promise.withResolvers<Uint8Array>();
  const { storage, fire } = storageOf({ read: () => promise });
  const read = storage.read("m");
  await fire();
  resolve(Uint8Array.of(1));
  expect([await read, await fire()]).toEqual([Uint8Array.of(1), []]);
});

test("a read behind a hanging write times out", async () => {
  const { storage, fireAll } = storageOf({});
  void storage.inOrder("m", () => new Promise(() => {}));
  const read = storage.read("m").catch(String);
  expect(await fireAll()).toBe(10_000);
  expect(await read).toContain("not answered");
});

test("a retry does not run after its cancellation, or after the node has stopped", async () => {
  const { storage, fire } = storageOf({});
  const retry = vi.fn<() => void>();
  storage.retryLater(retry)();
  await fire();
  storage.retryLater(retry);
  storage.stop();
  storage.retryLater(retry);
  expect([await fire(), retry.mock.calls]).toEqual([[], []]);
  await expect(storage.inTime(new Promise(() => {}))).rejects.toThrow("has stopped");
});
