import { describe, expect, test } from "vitest";
import { KINDS } from "./kinds/kinds.ts";
import { readMapSnapshot, writeMapSnapshot } from "./map-snapshot.ts";
import { rowsOf, Scene } from "./test/scene.ts";
import type { Node } from "./test/scene.ts";

const DAY_MS = 86_400_000;
const WITH_KEYS = KINDS.filter(({ label }) => label !== "counter");

describe.each(WITH_KEYS.map((kind) => [kind.label, kind] as const))(
  "%s: a deleted key",
  (_, kind) => {
    /** Three nodes have `old`; then cee is away, and the others delete it. */
    function apart(): { scene: Scene; ann: Node; bob: Node; cee: Node } {
      const scene = new Scene(kind);
      const [ann, bob, cee] = [scene.node("ann"), scene.node("bob"), scene.node("cee")];
      scene.write(cee, "old");
      scene.write(cee, "stays");
      for (const other of [ann, bob]) scene.compare(other, cee);
      scene.pass(0.01, ann, bob);
      scene.delete(ann, "old");
      scene.compare(ann, bob);
      return { scene, ann, bob, cee };
    }

    test.each([0.04, 1, 2, 30, 365])(
      "stays deleted when a member comes back after %d days",
      (days) => {
        const { scene, ann, bob, cee } = apart();
        for (let i = 0; i < 4; i++) {
          scene.pass(days / 4, ann, bob);
          scene.compare(ann, bob);
        }
        expect(bob.store.map.tombstones).toBe(days > 1 ? 0 : 1);
        scene.write(cee, "while away");
        // The second time, cee learns what bob has deleted again.
        for (const other of [bob, bob, ann]) scene.compare(cee, other);
        for (const { store } of [ann, bob, cee]) {
          expect([...store.keys()].sort()).toEqual(["stays", "while away"]);
        }
        expect(rowsOf(cee)).toEqual(rowsOf(ann));
      },
    );

    test("stays deleted when the node that deleted it ends, and the others never had it", () => {
      const scene = new Scene(kind);
      const [ann, bob, cee] = [scene.node("ann"), scene.node("bob"), scene.node("cee")];
      scene.pass(0, ann, bob);
      scene.compare(bob, ann);
      scene.write(ann, "old");
      scene.compare(cee, ann);
      scene.delete(ann, "old");
      scene.pass(0.001, ann, bob);
      scene.compare(ann, bob);
      scene.compare(bob, ann);
      scene.pass(3, bob);
      for (let i = 0; i < 2; i++) scene.compare(cee, bob);
      expect([bob.store.size, cee.store.size]).toEqual([0, 0]);
    });

    test("stays deleted when members come back one by one, each with a later value of it", () => {
      const scene = new Scene(kind);
      const [ann, bob, cee, dan] = ["ann", "bob", "cee", "dan"].map((name) => scene.node(name)) as [
        Node,
        Node,
        Node,
        Node,
      ];
      scene.write(ann, "stays");
      for (const other of [bob, cee, dan]) {
        scene.pass(0.01, ann, bob);
        scene.write(ann, "old");
        scene.compare(other, ann);
      }
      scene.compare(bob, ann);
      scene.delete(ann, "old");
      scene.compare(bob, ann);
      scene.pass(2, ann, bob);
      for (const back of [cee, dan]) {
        for (const other of [ann, bob, ann]) scene.compare(back, other);
        scene.pass(0.5, ann, bob, back);
      }
      for (const { store } of [ann, bob, cee, dan]) expect([...store.keys()]).toEqual(["stays"]);
    });

    test.each([-365, -0.9, 0.9, 365])(
      "stays deleted when the clock of the member that deleted it was off by %d days, and an old message comes again",
      (days) => {
        const scene = new Scene(kind);
        const [ann, bob, cee] = [scene.node("ann"), scene.node("bob"), scene.node("cee")];
        scene.write(ann, "old");
        const message = ann.store.map.save();
        for (const other of [bob, cee]) scene.compare(other, ann);
        cee.offMs = days * DAY_MS;
        scene.delete(cee, "old");
        for (const other of [ann, bob]) scene.compare(other, cee);
        for (let i = 0; i < 8; i++) {
          scene.pass(0.5, ann, bob, cee);
          bob.store.take(message, scene.turn);
          scene.compare(ann, bob);
          for (const { store } of [ann, bob]) expect([...store.keys()]).toEqual([]);
        }
      },
    );

    test.each([
      ["go back", [-30, -30]],
      ["go back, and are then set right", [-30, -28, 0]],
      ["jump ahead, and are then set right", [0, 30, 0]],
    ])("stays deleted when the clocks %s", (_name, offs) => {
      const scene = new Scene(kind);
      const ann = scene.node("ann");
      scene.write(ann, "old");
      const message = ann.store.map.save();
      for (const [i, days] of offs.entries()) {
        ann.offMs = days * DAY_MS;
        if (i === 0) scene.delete(ann, "old");
        scene.pass(offs.at(-1) === 0 ? 0 : 2, ann);
      }
      expect(ann.store.map.tombstones).toBe(0);
      ann.store.take(message, scene.turnOf(ann));
      expect([...ann.store.keys()]).toEqual([]);
    });

    test("stays deleted although its time to live is not over", () => {
      const scene = new Scene(kind);
      const [ann, bob] = [scene.node("ann"), scene.node("bob")];
      const write = { type: "set", key: "session", value: new Uint8Array(1), ttlMs: 30 * DAY_MS };
      ann.store.mutate(write, scene.turn);
      scene.compare(bob, ann);
      scene.delete(ann, "session");
      scene.pass(2, ann);
      for (let i = 0; i < 2; i++) scene.compare(bob, ann);
      expect([ann.store.size, bob.store.size]).toEqual([0, 0]);
    });

    test("stays deleted at a node that has joined later, and has never seen it", () => {
      const { scene, ann, bob, cee } = apart();
      scene.pass(2, ann, bob);
      const dan = scene.node("dan");
      scene.compare(dan, bob);
      for (let i = 0; i < 2; i++) scene.compare(cee, dan);
      expect([...cee.store.keys()]).toEqual(["stays"]);
      expect([...dan.store.keys()]).toEqual(["stays"]);
    });

    test("stays deleted when a node starts from an old snapshot", () => {
      const { scene, ann, bob, cee } = apart();
      const saved = cee.store.map.save();
      scene.pass(2, ann, bob);
      const again = scene.node("cee again");
      again.store.mutate({ type: "load", saved, timeoutMs: 3000 }, scene.turn);
      scene.compare(again, ann);
      expect([...again.store.keys()]).toEqual(["stays"]);
    });

    test("stays deleted when two halves of a cluster have both forgotten", () => {
      const scene = new Scene(kind);
      const nodes = ["ann", "bob", "cee", "dan"].map((name) => scene.node(name));
      const [ann, bob, cee, dan] = nodes as [Node, Node, Node, Node];
      for (const key of ["one", "two", "three"]) scene.write(ann, key);
      for (const other of [bob, cee, dan]) scene.compare(other, ann);
      scene.pass(0.01, ...nodes);
      scene.delete(ann, "one");
      scene.delete(dan, "two");
      scene.write(ann, "of ann");
      scene.write(dan, "of dan");
      for (let day = 0; day < 9; day++) {
        scene.pass(1, ...nodes);
        scene.compare(ann, bob);
        scene.compare(cee, dan);
      }
      for (let i = 0; i < 2; i++) {
        scene.compare(bob, cee);
        scene.compare(ann, cee);
        scene.compare(dan, bob);
      }
      for (const { store } of nodes) {
        expect([...store.keys()].sort()).toEqual(["of ann", "of dan", "three"]);
      }
    });
  },
);

test("a node that had no room for a row does not take it for deleted later", () => {
  const scene = new Scene();
  const [ann, bob] = [scene.node("ann"), scene.node("bob", { maxEntries: 4 })];
  for (let i = 0; i < 10; i++) scene.write(ann, `${i}`);
  scene.compare(bob, ann);
  expect(bob.store.size).toBe(8);
  scene.pass(2, ann, bob);
  for (const key of Array.from(bob.store.keys())) scene.delete(bob, key);
  scene.compare(bob, ann);
  scene.pass(2, ann, bob);
  scene.compare(bob, ann);
  expect([ann.store.size, bob.store.size]).toEqual([2, 2]);
});

test("a node whose transfer broke off does not take the rest for deleted", () => {
  const scene = new Scene();
  const [ann, bob] = [scene.node("ann"), scene.node("bob", { maxRuns: 16 })];
  scene.compare(bob, ann);
  for (let i = 0; i < 100; i++) scene.write(ann, `${i}`);
  const half = ann.store.map.save().rows.filter(({ number }) => number % 2 === 0);
  bob.store.takeRows(half, scene.turn);
  scene.pass(2, ann, bob);
  for (let i = 0; i < 2; i++) scene.compare(bob, ann);
  expect([ann.store.size, bob.store.size]).toEqual([100, 100]);
});

test("gaps between overwritten writes take no room in the end", () => {
  const scene = new Scene();
  const [ann, bob] = [scene.node("ann"), scene.node("bob", { maxRuns: 16 })];
  scene.compare(bob, ann);
  for (let i = 1; i <= 100; i++) {
    scene.write(ann, i === 50 ? "stays" : "hot");
    if (i % 2 === 0)
      bob.store.takeRows(ann.store.map.rowsAt(i === 50 ? "stays" : "hot"), scene.turn);
  }
  scene.pass(2, bob);
  expect(bob.store.map.context().filter(([name]) => name === "ann")).toEqual([
    ["ann", [2, 2, 50, 50, 100, 100]],
  ]);
});

test("a damaged snapshot does not delete what it has lost", () => {
  const scene = new Scene();
  const [ann, bob] = [scene.node("ann"), scene.node("bob")];
  for (let i = 0; i < 1000; i++) scene.write(ann, `${i}`);
  scene.compare(ann, bob);
  const bytes = Buffer.concat([...writeMapSnapshot(bob.store, scene.turn.wallMs)]);
  bytes[bytes.length >> 1] = (bytes[bytes.length >> 1] as number) ^ 1;
  const again = scene.node("bob again");
  const { saved, damage } = readMapSnapshot(again.store, bytes);
  expect([damage === undefined, saved.rows.length < 1000]).toEqual([false, true]);
  again.store.mutate({ type: "load", saved, timeoutMs: 1 }, scene.turn);
  scene.pass(2, ann, again);
  for (let i = 0; i < 2; i++) scene.compare(again, ann);
  expect([ann.store.size, again.store.size]).toEqual([1000, 1000]);
});

test("what was seen fits the bytes that it may take, of those that wrote last", () => {
  const { store } = new Scene().node("ann");
  store.map.noteSeen(Array.from({ length: 9000 }, (_, i) => [`run ${i}`, [1, i + 1, 1e6, 2e6]]));
  const seen = store.map.seenWithin(60_000);
  const { length } = store.codec.writeContext(seen);
  expect([length <= 60_000, length > 40_000]).toEqual([true, true]);
  expect(seen.at(-1)?.[0]).toBe("run 8999");
});
