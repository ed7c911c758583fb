import fc from "fast-check";
import { expect, test } from "vitest";
import { PNCounter } from "../crdt/index.ts";
import { kindOf } from "./kinds/kinds.ts";
import { rowsOf, Scene } from "./test/scene.ts";
import type { Node } from "./test/scene.ts";

const COUNTER = kindOf("counter");

function valueOf({ store }: Node): number {
  return (store.map as unknown as PNCounter).value();
}

const NODES = 4;
const node = fc.nat(NODES - 1);
const step = fc.record({
  type: fc.constantFrom("add", "add", "compare", "compare", "compare", "leave", "pass", "lost"),
  node,
  other: node,
});

test("a counter counts everything once, whoever leaves, and for how long nodes are cut off", () => {
  fc.assert(
    fc.property(fc.array(step, { maxLength: 80 }), (story) => {
      const scene = new Scene(COUNTER);
      let runs = 0;
      const nodes = Array.from({ length: NODES }, () => scene.node(`run ${runs++}`));
      const meet = (i: number, j: number): void => {
        const [a, b] = [nodes[i % NODES] as Node, nodes[j % NODES] as Node];
        if (a !== b) for (let n = 0; n < 2; n++) scene.compare(a, b);
      };
      let total = 0;
      for (const { type, node: i, other } of story) {
        scene.now += 1000;
        const one = nodes[i] as Node;
        if (type === "add") {
          scene.write(one, "", other + 1);
          total += other + 1;
        } else if (type === "compare") meet(i, other);
        else if (type === "pass") scene.pass(other, ...nodes);
        else {
          // What only this node knows must be elsewhere before it ends.
          meet(i, i + 1);
          const delta = one.store.mutate({ type: "handOver", ticket: 1 }, scene.turn);
          const heir = nodes[(i + 1) % NODES] as Node;
          if (delta !== undefined && type === "leave") {
            heir.store.merge(delta, scene.turn);
            // A packet may come twice.
            for (let n = 0; n < 2; n++) heir.store.copies.confirm(delta, scene.turn);
          }
          nodes[i] = scene.node(`run ${runs++}`);
        }
      }
      for (let n = 0; n < 3; n++) {
        for (let i = 0; i < NODES; i++) for (let j = 0; j < i; j++) meet(i, j);
      }
      expect(nodes.map(valueOf)).toEqual(Array(NODES).fill(total));
    }),
    { numRuns: 40 },
  );
});

test("a node that has handed its sum over counts on when another one has taken it", () => {
  const [ann, bob] = [new PNCounter({ replica: "ann" }), new PNCounter({ replica: "bob" })];
  ann.increment(3);
  const final = ann.handOver(1000);
  expect(() => ann.increment()).toThrow(expect.objectContaining({ code: "ERR_STATE" }));
  expect(ann.handOver(1000)).toBe(undefined);
  bob.mergeRows(final?.rows ?? [], 0);
  const taken = bob.takeOver(final?.rows ?? [], 1000);
  ann.mergeRows(taken?.rows ?? [], 0);
  expect([ann.value(), ann.of("ann"), bob.value(), bob.of("bob")]).toEqual([3, 0, 3, 3]);
  ann.increment(2);
  expect(ann.value()).toBe(5);
});

test("what is gone takes no room: a hundred runs leave one sum behind", () => {
  const scene = new Scene(COUNTER);
  const keeper = scene.node("keeper");
  for (let i = 0; i < 100; i++) {
    const run = scene.node(`run ${i}`);
    scene.compare(run, keeper);
    scene.write(run, "", 1);
    const delta = run.store.mutate({ type: "handOver", ticket: 1 }, scene.turn) as Uint8Array;
    keeper.store.merge(delta, scene.turn);
    keeper.store.copies.confirm(delta, scene.turn);
    scene.pass(0.01, keeper);
  }
  scene.pass(2, keeper);
  expect([valueOf(keeper), rowsOf(keeper).length]).toEqual([100, 1]);
});

/** `from` hands its sum over to `heir`. No other node gets the news of that. */
function handOver(scene: Scene, from: Node, heir: Node): void {
  const delta = from.store.mutate({ type: "handOver", ticket: 1 }, scene.turn) as Uint8Array;
  heir.store.merge(delta, scene.turn);
  heir.store.copies.confirm(delta, scene.turn);
}

function addOne(scene: Scene, { store }: Node): Uint8Array {
  return store.mutate({ type: "add", amount: 1, awaited: undefined }, scene.turn) as Uint8Array;
}

test("a node that has missed two takeovers learns of both from the heir's next addition", () => {
  const scene = new Scene(COUNTER);
  const [ann, bob, cem, dan] = ["ann", "bob", "cem", "dan"].map((name) => scene.node(name));
  for (const one of [ann!, bob!]) dan!.store.merge(addOne(scene, one), scene.turn);
  handOver(scene, ann!, bob!);
  handOver(scene, bob!, cem!);
  dan!.store.merge(addOne(scene, cem!), scene.turn);
  expect(valueOf(dan!)).toBe(3);
  expect(rowsOf(dan!)).toEqual(rowsOf(cem!));
});

test("an addition names at most 16 sums that were taken over, and none that is forgotten", () => {
  const scene = new Scene(COUNTER);
  const keeper = scene.node("keeper");
  for (let i = 0; i < 20; i++) {
    const run = scene.node(`run ${i}`);
    addOne(scene, run);
    handOver(scene, run, keeper);
    scene.now += 1000;
  }
  const named = (): string[] | undefined => {
    const [row] = keeper.store.codec.readDelta(addOne(scene, keeper)).rows;
    return row?.absorbed?.map(({ replica }) => replica);
  };
  expect(named()).toEqual(Array.from({ length: 16 }, (_, i) => `run ${19 - i}`));
  scene.pass(2, keeper);
  expect(named()).toBe(undefined);
});

test("a node keeps its sum while an addition waits for copies", () => {
  const scene = new Scene(COUNTER);
  const { store } = scene.node("ann");
  store.mutate({ type: "add", amount: 1, awaited: { ticket: 1, copies: 1 } }, scene.turn);
  expect(store.mutate({ type: "handOver", ticket: 2 }, scene.turn)).toBe(undefined);
  store.copies.confirmed(1, "bob", scene.turn);
  expect(store.mutate({ type: "handOver", ticket: 3 }, scene.turn)).toBeInstanceOf(Uint8Array);
});

test("a sum of zero is not taken over, because its replica may count on with the next number", () => {
  const [ann, bob] = [new PNCounter({ replica: "ann" }), new PNCounter({ replica: "bob" })];
  ann.increment(3);
  ann.decrement(3);
  const rows = ann.handOver(1000)?.rows ?? [];
  bob.mergeRows(rows, 0);
  bob.takeOver(rows, 1000);
  bob.mergeRows(ann.increment(2).rows, 0);
  expect([ann.value(), bob.value()]).toEqual([2, 2]);
});
