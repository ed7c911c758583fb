import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { sized } from "../../../../../../scripts/gate.mjs";
import { KINDS } from "./kinds/kinds.ts";
import { rowsOf, Scene } from "./test/scene.ts";
import type { Node } from "./test/scene.ts";

describe.each(KINDS.map((kind) => [kind.label, kind] as const))("two replicas: %s", (_, kind) => {
  test("come to the same by one comparison, whatever they hold", async () => {
    const write = fc.record({
      by: fc.nat(2),
      key: fc.nat(60).map(String),
      bytes: fc.oneof(fc.nat(50), fc.nat(7000)),
      deletes: fc.boolean(),
    });
    await fc.assert(
      fc.property(
        fc.array(write, { maxLength: 200 }),
        fc.integer({ min: 8192, max: 65_536 }),
        (writes, maxBytes) => {
          const scene = new Scene(kind, maxBytes);
          const nodes = ["ann", "bob", "cee"].map((name) => scene.node(name));
          const [ann, bob, cee] = nodes as [Node, Node, Node];
          for (const { by, key, bytes, deletes } of writes) {
            scene.now += 1;
            const node = nodes[by] as Node;
            if (deletes) scene.delete(node, key);
            else scene.write(node, key, bytes);
          }
          scene.compare(ann, bob);
          expect(rowsOf(ann)).toEqual(rowsOf(bob));
          scene.compare(cee, ann);
          scene.compare(bob, cee);
          expect(rowsOf(bob)).toEqual(rowsOf(cee));
          expect(rowsOf(ann)).toEqual(rowsOf(cee));
        },
      ),
      { numRuns: sized(25, 100) },
    );
  });
});

describe("a newcomer", () => {
  test("is in step when it has everything, and not before", () => {
    const scene = new Scene();
    const [ann, bob] = [scene.node("ann"), scene.node("bob")];
    for (let round = 0; round < 3; round++) {
      for (let i = 0; i < 5000; i++) scene.write(ann, `key ${i}`);
    }
    scene.compare(bob, ann, () => {
      if (bob.store.isSynchronized) expect(bob.store.size).toBe(5000);
    });
    expect([bob.store.size, bob.store.synchronizedWith]).toEqual([5000, "ann"]);
  });

  test("gets a row that was written again while it was asked for", () => {
    for (let at = 1; at < 12; at++) {
      const scene = new Scene();
      const [ann, bob] = [scene.node("ann"), scene.node("bob")];
      for (let i = 0; i < 300; i++) scene.write(ann, `key ${i}`);
      scene.compare(ann, bob, (step) => {
        if (step === at) for (let i = 0; i < 300; i++) scene.write(ann, `key ${i}`);
        if (bob.store.isSynchronized) expect(bob.store.size).toBe(300);
      });
      expect(bob.store.size).toBe(300);
    }
  });

  test("does not keep its source from serving others by returning outdated rows", () => {
    const scene = new Scene();
    const [ann, bob] = [scene.node("ann"), scene.node("bob")];
    const writeAll = () => {
      for (let i = 0; i < 1000; i++) scene.write(ann, `key ${i}`);
    };
    writeAll();
    scene.compare(bob, ann);
    writeAll();
    const receiving = new Set<Node>();
    scene.compare(bob, ann, () => {
      for (const node of [ann, bob]) {
        if (node.store.transfer.isInFlight(scene.turn.now)) receiving.add(node);
      }
    });
    expect([receiving.has(ann), receiving.has(bob)]).toEqual([false, true]);
  });

  test("is in step at once where nothing differs, and is answered", () => {
    const scene = new Scene();
    const [ann, bob] = [scene.node("ann"), scene.node("bob")];
    expect(scene.compare(ann, bob)).toBe(2);
    expect([ann.store.isSynchronized, bob.store.isSynchronized]).toEqual([true, true]);
    expect(scene.compare(ann, bob)).toBe(1);
  });

  test("takes large parts from one node at a time, and from another when that one is silent", () => {
    const scene = new Scene();
    const [ann, bob, cee] = [scene.node("ann"), scene.node("bob"), scene.node("cee")];
    for (const node of [ann, bob]) for (let i = 0; i < 2000; i++) scene.write(node, `key ${i}`);
    let payload: Uint8Array | undefined = cee.comparison.begin(scene.turn);
    for (let step = 1; step < 8; step++) {
      payload = (step % 2 === 1 ? ann : cee).comparison.answer(payload as Uint8Array, scene.turn);
    }
    expect([cee.store.size > 0, cee.store.isSynchronized]).toEqual([true, false]);
    scene.compare(bob, cee);
    expect(cee.store.isSynchronized).toBe(false);
    scene.now += 2000;
    scene.compare(bob, cee);
    expect([cee.store.size, cee.store.synchronizedWith]).toEqual([2000, "bob"]);
  });

  test("takes large parts in one conversation with a node, although that one begins others", () => {
    const scene = new Scene();
    const [ann, bob] = [scene.node("ann"), scene.node("bob")];
    for (let i = 0; i < 2000; i++) scene.write(ann, `key ${i}`);
    let comparisons: Uint8Array[] = Array.from({ length: 10 }, () =>
      ann.comparison.begin(scene.turn),
    );
    for (let step = 1; comparisons.length > 0; step++) {
      const { comparison } = step % 2 === 1 ? bob : ann;
      comparisons = comparisons.flatMap((payload) => comparison.answer(payload, scene.turn) ?? []);
      // Those that began before the first part came may bring one each.
      if (step > 12) expect(comparisons.length).toBeLessThan(2);
    }
    expect([bob.store.size, bob.store.synchronizedWith]).toEqual([2000, "ann"]);
  });
});

test.each(KINDS.map((kind) => [kind.label, kind] as const))(
  "%s: what arrives at the other node during a comparison does not count as seen and deleted",
  (_, kind) => {
    for (let at = 1; at < 8; at++) {
      for (const begins of ["ann", "bob"]) {
        const scene = new Scene(kind);
        const [ann, bob] = [scene.node("ann"), scene.node("bob")];
        for (const node of [ann, bob]) {
          for (let i = 0; i < 40; i++) scene.write(node, `${node.store.map.replica} ${i}`);
        }
        const late = Array.from({ length: 20 }, (__, i) => {
          const writer = scene.node(`writer ${i}`);
          scene.write(writer, `late ${i}`);
          return writer.store.map.delta();
        });
        const [from, to] = begins === "ann" ? [ann, bob] : [bob, ann];
        scene.compare(from, to, (step) => {
          if (step === at) for (const delta of late) bob.store.take(delta, scene.turn);
        });
        for (const { rows } of late) {
          for (const row of rows) {
            const isHere = ann.store.map.covers(row);
            const isSeen = ann.store.map.context().some(([replica]) => replica === row.replica);
            expect([at, begins, isSeen]).toEqual([at, begins, isHere]);
          }
        }
      }
    }
  },
);
