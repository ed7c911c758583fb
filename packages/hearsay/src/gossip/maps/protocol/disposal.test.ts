import { describe, expect, test, vi } from "vitest";
import type { Row } from "../../crdt/index.ts";
import { kindOf, MapStore } from "./index.ts";
import { MapMemory } from "./map-budget.ts";
import { rowsOf, Scene, setOf, STORE_CONFIG } from "./test/scene.ts";
import type { Node } from "./test/scene.ts";

const SECOND = 1 / 86_400;

function set(scene: Scene, node: Node, key: string, ttlMs?: number): Uint8Array {
  scene.now++;
  return node.store.mutate(setOf(key, { ttlMs }), scene.turnOf(node)) as Uint8Array;
}

/** A replica that has no room for the tombstones of expired keys. */
function crowded(scene: Scene, name: string): Node {
  const node = scene.node(name);
  vi.spyOn(node.store.budget, "canKeepExpiry").mockReturnValue(false);
  return node;
}

describe.for(["last-writer-wins", "observed-remove", "set"] as const)("%s", (kind) => {
  function pair(): [Scene, Node, Node] {
    const scene = new Scene(kindOf(kind));
    return [scene, crowded(scene, "a"), scene.node("b")];
  }

  test("all replicas drop a key that was written once, a minute after its expiry", () => {
    const [scene, a, b] = pair();
    b.store.merge(set(scene, a, "pushed", 1000), scene.turn);
    set(scene, a, "compared", 1000);
    scene.compare(b, a);
    scene.pass(60 * SECOND, a, b);
    expect([rowsOf(a).length, rowsOf(b).length]).toEqual([2, 2]);
    scene.pass(11 * SECOND, a, b);
    expect([rowsOf(a), rowsOf(b), a.store.budget.bytes, b.store.budget.bytes]).toEqual([
      [],
      [],
      0,
      0,
    ]);
  });

  test("a key keeps its tombstone only if an older value would outlive it", () => {
    const [scene, a] = pair();
    const lives = { renewed: [1000, 1000], shortened: [9000, 1000], lasting: [undefined, 1000] };
    for (const [key, ttls] of Object.entries(lives)) for (const ms of ttls) set(scene, a, key, ms);
    // Its predecessor expires earlier, but hides a value that never expires.
    set(scene, a, "lasting", 2000);
    scene.pass(600 * SECOND, a);
    expect(rowsOf(a)).toEqual(["lasting a 7", "shortened a 4"]);
  });

  test("a replica that missed the last write does not bring the older value back", () => {
    const [scene, a, away] = pair();
    away.store.merge(set(scene, a, "k"), scene.turn);
    set(scene, a, "k", 1000);
    const newcomer = scene.node("c");
    scene.compare(newcomer, a);
    scene.pass(600 * SECOND, away, newcomer);
    scene.compare(away, newcomer);
    expect([away.store.size, newcomer.store.size]).toEqual([0, 0]);
  });

  test("a replica that has not dropped a row yet does not bring the row back", () => {
    const [scene, a, late] = pair();
    const write = set(scene, a, "k", 1000);
    scene.pass(80 * SECOND, a);
    expect(a.store.merge(write, scene.turn)).toBe(false);
    expect(late.store.merge(write, scene.turn)).toBe(true);
    scene.compare(late, a);
    expect([rowsOf(a), rowsOf(late)]).toEqual([[], []]);
  });

  test("a replica whose clock is behind drops rows as soon as its peer does", () => {
    const [scene, a, slow] = pair();
    slow.offMs = -40_000;
    slow.store.merge(set(scene, a, "k", 1000), scene.turnOf(slow));
    scene.pass(80 * SECOND, a, slow);
    expect(rowsOf(slow)).toHaveLength(1);
    scene.compare(a, slow);
    expect(rowsOf(slow)).toEqual([]);
  });

  test("a row whose flag one replica has cleared is kept everywhere, so that the replicas agree", () => {
    const [scene, a, b] = pair();
    const { rows } = a.store.codec.readDelta(set(scene, a, "k", 1000));
    b.store.takeRows([{ ...(rows[0] as Row<unknown>), isDisposable: undefined }], scene.turn);
    scene.pass(80 * SECOND, a, b);
    scene.compare(a, b);
    scene.pass(80 * SECOND, a, b);
    expect([rowsOf(a), rowsOf(b)]).toEqual([["k a 1"], ["k a 1"]]);
  });

  test("a live key that a wrong clock has dropped returns, and is not deleted everywhere", () => {
    const [scene, a, fast] = pair();
    fast.store.merge(set(scene, a, "k", 3 * 86_400_000), scene.turn);
    const unchecked = { store: fast.store, comparison: fast.comparison, offMs: 0.6 * 86_400_000 };
    scene.pass(2.5, a, unchecked);
    expect(rowsOf(fast)).toEqual([]);
    unchecked.offMs = 0;
    scene.pass(0, unchecked);
    scene.compare(unchecked, a);
    scene.compare(unchecked, a);
    expect([a.store.size, fast.store.size]).toEqual([1, 1]);
  });

  test("many rows are dropped in steps, and a restored store takes the same steps", () => {
    const [scene, a] = pair();
    for (let i = 0; i < 1200; i++) set(scene, a, `k${i}`, 5000 - i);
    do scene.pass(10 * SECOND, a);
    while (a.store.index.tree.size === 1200);
    expect(rowsOf(a)).not.toEqual([]);
    const store = new MapStore("map", kindOf(kind), { ...STORE_CONFIG, replica: "a" });
    store.restore(a.store.save());
    const restored = { ...a, store };
    while (a.store.isMaintaining) {
      scene.pass(0, a, restored);
      expect(rowsOf(restored)).toEqual(rowsOf(a));
    }
    expect(rowsOf(a)).toEqual([]);
  });
});

test.for(["before", "after"])(
  "a concurrent older value that arrives %s the winner makes all replicas keep its tombstone",
  (order) => {
    const scene = new Scene();
    const [older, writer, witness] = [scene.node("a"), crowded(scene, "b"), scene.node("c")];
    const writes = [set(scene, older, "k"), set(scene, writer, "k", 1000)];
    for (const write of order === "before" ? writes : writes.toReversed()) {
      witness.store.merge(write, scene.turn);
    }
    scene.pass(80 * SECOND, writer, witness);
    scene.compare(writer, witness);
    scene.pass(80 * SECOND, older, writer);
    scene.compare(older, writer);
    expect([older.store.size, writer.store.size]).toEqual([0, 0]);
  },
);

describe("a map with few expiring keys", () => {
  /** Writes keys that expire, and returns the number of rows that the map has ten minutes later. */
  function keptOf(scene: Scene, node: Node, prefix: string, count: number): number {
    for (let i = 0; i < count; i++) set(scene, node, `${prefix}${1000 + i}`, 1000);
    do scene.pass(600 * SECOND, node);
    while (node.store.isMaintaining);
    return rowsOf(node).length;
  }

  function nodeWith(scene: Scene, limits: object, memory?: MapMemory): Node {
    const options = { ...STORE_CONFIG, ...limits, replica: "a" };
    const store = new MapStore("map", kindOf("last-writer-wins"), options, "a", memory);
    return { ...scene.node("a"), store };
  }

  test("an older value that no replica has seen loses against an expired key for a day", () => {
    const scene = new Scene();
    const [older, writer] = [scene.node("a"), scene.node("b")];
    set(scene, older, "k");
    set(scene, writer, "k", 1000);
    scene.pass(0.95, older, writer);
    scene.compare(older, writer);
    expect([older.store.size, writer.store.size]).toEqual([0, 0]);
  });

  test("half of maxEntries keys keep their tombstones, and make room when they are forgotten", () => {
    const scene = new Scene();
    const a = scene.node("a", { maxEntries: 2100 });
    expect(keptOf(scene, a, "first", 1100)).toBe(1050);
    const restored = scene.node("a", { maxEntries: 2100 });
    restored.store.restore(a.store.save());
    expect(keptOf(scene, restored, "second", 10)).toBe(1050);
    scene.pass(1.1, a);
    expect(keptOf(scene, a, "third", 10)).toBe(10);
  });

  test.for(["observed-remove", "set"] as const)("%s keeps no such tombstone", (kind) => {
    const scene = new Scene(kindOf(kind));
    expect(keptOf(scene, scene.node("a"), "k", 10)).toBe(0);
  });

  test.for(["maxBytes", "maxMapBytes", "cacheBytes"])(
    "the tombstones take an eighth of a small %s, and no deletion is forgotten early",
    (limit) => {
      const scene = new Scene();
      const a = nodeWith(scene, { [limit]: 80_000 });
      if (limit === "cacheBytes") a.store.budget.cacheBytes = 80_000;
      keptOf(scene, a, "k", 300);
      expect(a.store.budget.bytes).toBeGreaterThanOrEqual(10_000);
      expect(a.store.budget.bytes).toBeLessThan(10_200);
      expect(a.store.forgetting.earlyMs).toBe(0);
    },
  );

  test("the maps of a node share that eighth, and a closed map returns its part", () => {
    const [scene, memory] = [new Scene(), new MapMemory()];
    const open = (): Node => nodeWith(scene, { maxBytes: 80_000 }, memory);
    const [first, second] = [open(), open()];
    const all = keptOf(scene, first, "k", 300);
    // Half of an equal share remains for the second map.
    expect(keptOf(scene, second, "k", 300) / all).toBeCloseTo(1 / 4, 1);
    first.store.budget.close();
    expect(keptOf(scene, second, "j", 300) / all).toBeCloseTo(1, 1);
  });
});
