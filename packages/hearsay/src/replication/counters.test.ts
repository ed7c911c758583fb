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
