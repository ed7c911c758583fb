import * as fc from "fast-check";
import { expect, test } from "vitest";
import { restoreState, saveState } from "../../core/kernel/index.ts";
import { LEAF_KEYS } from "./key-ranges.ts";
import { KeyTable, PACKED_VALUE_BYTES } from "./key-table.ts";

const HEADS = ["", "a", "ab", "ab:", "é", "€", "\uD83D", "x".repeat(70)];
const keyOf = (id: number): string => `${HEADS[id % HEADS.length]}${id < 8 ? "" : id}`;
const valueOf = (id: number, length: number): Uint8Array => new Uint8Array(length).fill(id);

function savedBytes(saved: unknown): number {
  if (saved instanceof Uint8Array) return saved.length;
  if (typeof saved !== "object" || saved === null) return 0;
  return Object.values(saved).reduce((sum: number, part) => sum + savedBytes(part), 0);
}

test("a table behaves like a Map, also for iterators that are open while it changes", async () => {
  const id = fc.nat(1200);
  const prefix = fc.tuple(id, fc.nat(73)).map(([one, length]) => keyOf(one).slice(0, length));
  const length = fc.constantFrom(undefined, 0, 3, 200, PACKED_VALUE_BYTES, PACKED_VALUE_BYTES + 1);
  const step = fc.oneof(
    fc.record({ type: fc.constant("set"), id, count: fc.nat(400), length }),
    fc.record({ type: fc.constant("delete"), id, count: fc.nat(300) }),
    fc.record({ type: fc.constant("open"), prefix, id }),
    fc.record({ type: fc.constant("advance"), count: fc.nat(20) }),
    fc.record({ type: fc.constant("read"), id }),
  );
  const property = fc.property(fc.array(step, { minLength: 30, maxLength: 60 }), (steps) => {
    const table = new KeyTable(7);
    const model = new Map<string, Uint8Array | undefined>();
    function* modelKeys(start: string): IterableIterator<string> {
      for (const [key, value] of model) if (value !== undefined && key.startsWith(start)) yield key;
    }
    const open: [Iterator<string>, Iterator<string>][] = [];
    for (const one of steps) {
      if (one.type === "open") {
        expect([...table.keys(one.prefix)]).toEqual([...modelKeys(one.prefix)]);
        const sorted = [...modelKeys(one.prefix)].sort();
        const after = keyOf(one.id);
        expect([...table.sortedKeys(one.prefix, undefined)]).toEqual(sorted);
        expect([...table.sortedKeys(one.prefix, after)]).toEqual(
          sorted.filter((key) => key > after),
        );
        open.push([table.keys(one.prefix), modelKeys(one.prefix)]);
      } else if (one.type === "read") {
        expect(table.read(keyOf(one.id))?.join()).toBe(model.get(keyOf(one.id))?.join());
      } else if (one.type === "advance") {
        const advance = (keys: Iterator<string>): unknown[] =>
          Array.from({ length: one.count }, () => keys.next().value);
        for (const [ours, theirs] of open) expect(advance(ours)).toEqual(advance(theirs));
      } else {
        for (let i = 0; i < one.count; i++) {
          const key = keyOf((one.id + i) % 1201);
          if (one.type === "delete") {
            table.delete(key);
            model.delete(key);
            continue;
          }
          const value = one.length === undefined ? undefined : valueOf(one.id + i, one.length);
          table.set(key, value);
          if (value !== undefined && model.get(key) === undefined) model.delete(key);
          model.set(key, value);
        }
      }
    }
    const restored = new KeyTable();
    restoreState(restored, saveState(table));
    const summary = (value?: Uint8Array): unknown => [value?.length, value?.[0], value?.at(-1)];
    const expected = Array.from(model, ([key, value]) => [key, summary(value)]);
    for (const one of [table, restored]) {
      const keys = Array.from(one.slots(), (slot) => one.keyAt(slot));
      expect(keys.map((key) => [key, summary(one.read(key))])).toEqual(expected);
      expect(one.size).toBe(model.size);
    }
  });
  await fc.assert(property, { numRuns: 30 });
});

test("overwritten values are reclaimed, and a value that was read before does not change", () => {
  const table = new KeyTable();
  const keys = 3000;
  table.reserve(keys / 3);
  for (let i = 0; i < keys; i++) table.set(`key ${i}`, valueOf(1, 100));
  const fresh = savedBytes(saveState(table));
  const view = table.valueAt(table.find("key 0"));
  // Every third key stays, so that no chunk becomes empty by itself.
  for (let i = 0; i < 10 * keys; i++) {
    if (i % 3 !== 1) table.set(`key ${(i * i + 3 * i) % keys}`, valueOf(2, 100));
  }
  expect(savedBytes(saveState(table))).toBeLessThan(1.4 * fresh);
  expect(table.size).toBe(keys);
  expect(view).toEqual(valueOf(1, 100));
  expect(table.read("key 0")).toEqual(valueOf(2, 100));
  for (const slot of table.slots()) table.delete(table.keyAt(slot));
  expect(savedBytes(saveState(table))).toBeLessThan(fresh / 5);
});

class CountingTable extends KeyTable {
  static looks = 0;
  static visits = 0;
  override hasValueAt(slot: number): boolean {
    CountingTable.visits++;
    return super.hasValueAt(slot);
  }
  override hasPrefix(slot: number, prefix: string): boolean {
    CountingTable.looks++;
    return super.hasPrefix(slot, prefix);
  }
  override keyAt(slot: number, length?: number): string {
    CountingTable.looks++;
    return super.keyAt(slot, length);
  }
}

test.each([
  ["ascending", (i: number) => i],
  ["descending", (i: number) => 19_999 - i],
  ["scattered", (i: number) => (i * 7919) % 20_000],
])("the first listing by prefix looks at few keys that were set in %s order", (_, order) => {
  const table = new CountingTable();
  const nameOf = (id: number): string => `user:${String(id).padStart(5, "0")}`;
  const ids = Array.from({ length: 20_000 }, (__, i) => order(i));
  const expectListing = (prefix: string, present: readonly number[]): void => {
    const expected = present.map(nameOf).filter((key) => key.startsWith(prefix));
    CountingTable.looks = 0;
    expect([...table.keys(prefix)]).toEqual(expected);
    expect(CountingTable.looks, prefix).toBeLessThanOrEqual(2 * (expected.length + LEAF_KEYS));
  };
  const prefixes = ["user:123", "user:00", "user:19", "user:19999", "user:", "a", "z", "user:2"];
  for (const id of ids) table.set(nameOf(id), valueOf(id, 1));
  const before = saveState(table);
  for (const prefix of prefixes) expectListing(prefix, ids);
  // A replay makes no reads, and must reach the same state.
  expect(JSON.stringify(saveState(table))).toBe(JSON.stringify(before));
  for (const id of ids) if (id % 9 !== 1) table.delete(nameOf(id));
  const rest = ids.filter((id) => id % 9 === 1);
  for (const prefix of prefixes) expectListing(prefix, rest);
  const restored = new KeyTable();
  restoreState(restored, saveState(table));
  expect([...restored.keys("user:12")]).toEqual([...table.keys("user:12")]);
});

test("a cached read sees each write and deletion", () => {
  const table = new KeyTable();
  for (const length of [5, 2, 9, PACKED_VALUE_BYTES + 1, 4]) {
    table.set("key", valueOf(length, length));
    expect(table.read("key")).toEqual(valueOf(length, length));
  }
  table.set("key", valueOf(3, 9).subarray(1));
  expect(table.read("key")).toEqual(valueOf(3, 8));
  table.delete("key");
  expect(table.read("key")).toBeUndefined();
});

test.each([
  ["stays", "", "cde"],
  ["is deleted", "-c", "de"],
  ["moves to the end", "-c +c", "dec"],
  ["and the previous key move to the end", "-c +c -b +b", "decb"],
  ["is deleted with all later keys", "-c -d -e", ""],
  ["loses its slot to a new key", "-b -e -c +f", "df"],
])("a walk continues if its next key %s, also in a restored table", (_, changes, expected) => {
  const [table, restored] = [new KeyTable(), new KeyTable()];
  for (const key of "abcde") table.set(key, undefined);
  table.delete("a");
  const place = table.walk(undefined, (slot) => table.keyAt(slot) !== "c");
  for (const change of changes.split(" ")) {
    if (change.startsWith("+")) table.set(change.slice(1), undefined);
    else table.delete(change.slice(1));
  }
  for (const slot of table.slots()) restored.set(table.keyAt(slot), undefined);
  restored.restoreGaps(table.saveGaps());
  for (const one of [table, restored]) {
    one.set("z", undefined);
    const keys: string[] = [];
    expect(one.walk(place, (slot) => keys.push(one.keyAt(slot)) > 0)).toBeUndefined();
    expect(keys.join("")).toBe(`${expected}z`);
  }
});

test("keys() skips the tombstones of any mix of writes, deletions and removals", async () => {
  const step = fc.tuple(
    fc.constantFrom("set", "clear", "remove"),
    fc.constantFrom(..."abcdefghij"),
  );
  const property = fc.property(fc.array(step, { minLength: 60, maxLength: 120 }), (steps) => {
    const table = new CountingTable();
    for (const [type, key] of steps) {
      if (type === "remove") table.delete(key);
      else table.set(key, type === "set" ? valueOf(1, 1) : undefined);
      const all = [...table.slots()];
      const live = all.filter((slot) => table.hasValueAt(slot)).map((slot) => table.keyAt(slot));
      const pattern = all.map((slot) => (table.hasValueAt(slot) ? "k" : "x")).join("");
      CountingTable.visits = 0;
      expect([...table.keys("")]).toEqual(live);
      expect(CountingTable.visits).toBe(pattern.replaceAll(/x+/gu, "x").length);
    }
  });
  await fc.assert(property);
});

test.each(["", "job:", "job:1"])("keys(%j) visits few of 5,000 tombstones", (prefix) => {
  const table = new CountingTable();
  for (let i = 0; i < 5000; i++) table.set(`job:${i}`, valueOf(1, 1));
  for (let i = 0; i < 5000; i++) if (i !== 1999) table.set(`job:${i}`, undefined);
  CountingTable.looks = CountingTable.visits = 0;
  expect([...table.keys(prefix)]).toEqual(["job:1999"]);
  expect(CountingTable.looks + CountingTable.visits).toBeLessThan(10);
});

test("a sorted page reads few keys of a large table", () => {
  const table = new CountingTable();
  const keys = Array.from({ length: 20_000 }, (_, i) => keyOf((i * 7919) % 20_000));
  for (const key of keys) table.set(key, valueOf(1, 1));
  keys.sort();
  expect([...table.sortedKeys("", undefined)]).toEqual(keys);
  for (let at = 0; at < 19_000; at += 997) {
    CountingTable.looks = 0;
    const page: string[] = [];
    for (const key of table.sortedKeys("", keys[at])) if (page.push(key) === 100) break;
    expect(page).toEqual(keys.slice(at + 1, at + 101));
    expect(CountingTable.looks).toBeLessThan(2 * LEAF_KEYS);
  }
});

test("a sorted listing has each lasting key once, while the index splits and merges", () => {
  const table = new KeyTable();
  const lasting = Array.from({ length: 600 }, (_, i) => keyOf(11 * i));
  for (const key of lasting) table.set(key, valueOf(1, 1));
  const seen: string[] = [];
  for (const key of table.sortedKeys("", undefined)) {
    if (seen.push(key) % 150 !== 0) continue;
    const value = seen.length % 300 === 0 ? undefined : valueOf(1, 1);
    for (let id = 0; id < 6600; id++) if (id % 11 !== 0) table.set(keyOf(id), value);
  }
  expect(seen.filter((key) => lasting.includes(key))).toEqual(lasting.toSorted());
  expect(seen).toEqual([...new Set(seen)].sort());
});
