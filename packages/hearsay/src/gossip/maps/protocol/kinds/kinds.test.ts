import { expect, onTestFinished, test, vi } from "vitest";
import { KeyTable, LWWMap } from "../../../crdt/index.ts";
import { Scene } from "../test/scene.ts";
import { LAST_WRITER } from "./last-writer.ts";
import { mapValue } from "./map-kind.ts";
import type { KindOptions, MapKind } from "./map-kind.ts";
import { OBSERVED_REMOVE } from "./observed-remove.ts";
import { SHARED_COUNTER } from "./shared-counter.ts";

test("a store lists the keys with a value by prefix, also if its type has no index", () => {
  const make = (options: KindOptions) => new LWWMap({ ...options, value: mapValue });
  const scene = new Scene({ ...LAST_WRITER, make } as MapKind);
  const ann = scene.node("ann");
  for (const key of ["user/1", "user/2", "user/3", "old/user/4"]) scene.write(ann, key);
  scene.delete(ann, "user/2");
  expect([...ann.store.keys()].sort()).toEqual(["old/user/4", "user/1", "user/3"]);
  expect([...ann.store.keys("user/")].sort()).toEqual(["user/1", "user/3"]);
  expect([...ann.store.sortedKeys("", undefined)]).toEqual(["old/user/4", "user/1", "user/3"]);
  expect([...ann.store.sortedKeys("user/", "user/1")]).toEqual(["user/3"]);
});

test("an observed-remove store lists its keys in both orders among many tombstones", () => {
  const scene = new Scene(OBSERVED_REMOVE as MapKind);
  const ann = scene.node("ann");
  const keys = Array.from({ length: 700 }, (_, i) => `key ${i}`);
  for (const key of keys) scene.write(ann, key);
  for (const key of keys) if (!key.endsWith("00")) scene.delete(ann, key);
  scene.write(ann, "key 250");
  const lasting = [1, 2, 3, 4, 5, 6].map((i) => `key ${i}00`);
  const visits = vi.spyOn(KeyTable.prototype, "hasValueAt");
  onTestFinished(() => visits.mockRestore());
  expect([...ann.store.keys()]).toEqual([...lasting, "key 250"]);
  // The index is asked about seven keys, and about the seven runs of tombstones before them.
  expect(visits).toHaveBeenCalledTimes(14);
  expect([...ann.store.sortedKeys("key 2", "key 1")]).toEqual(["key 200", "key 250"]);
});

test("the size of a last-writer value is its length, and a deletion has none", () => {
  expect([LAST_WRITER.sizeOf(new Uint8Array(70)), LAST_WRITER.sizeOf(undefined)]).toEqual([70, 0]);
});

test("the size of an observed-remove value includes the writes that it has replaced", () => {
  const value = new Uint8Array(70);
  const after = ["ann", "bob"].map((replica) => ({ replica, number: 1, at: undefined }));
  const siblings = [undefined, { value, after: [] }, { value, after }, { value: undefined, after }];
  expect(siblings.map((sibling) => OBSERVED_REMOVE.sizeOf(sibling))).toEqual([0, 70, 126, 56]);
});

test("the size of a counter's sum is that of the longest sum on the wire", () => {
  const sum = Number.MAX_SAFE_INTEGER;
  expect(SHARED_COUNTER.sizeOf(sum)).toBe(SHARED_COUNTER.value(100).sizeOf(sum));
});
