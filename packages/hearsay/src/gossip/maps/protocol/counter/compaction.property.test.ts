import * as fc from "fast-check";
import { expect, test } from "vitest";
import { seeds } from "../../../../../../../scripts/gate.mjs";
import { rowsOf } from "../test/scene.ts";
import type { Node } from "../test/scene.ts";
import { Counting, KEPT, valueOf } from "./test/counting.ts";

const NODES = 4;
const RUNS = seeds(2, 25).length;

const step = fc.record({
  type: fc.constantFrom("add", "add", "compare", "compare", "kill", "copy", "pass"),
  node: fc.nat(NODES - 1),
  other: fc.nat(NODES - 1),
  amount: fc.integer({ min: -9, max: 99 }),
});
type Step = typeof step extends fc.Arbitrary<infer S> ? S : never;

class Simulation {
  readonly scene = new Counting();
  readonly nodes = Array.from({ length: NODES }, () => this.scene.start());

  play({ type, node: i, other, amount }: Step): void {
    const { scene, nodes } = this;
    const [one, another] = [nodes[i] as Node, nodes[other] as Node];
    if (type === "add") scene.add(one, amount);
    else if (type === "compare") scene.meet(one, another);
    else if (type === "pass") scene.pass(other * other, one, another);
    else {
      // The next process gets everything from the last one, or from a copy of its directory.
      const next = scene.start(type === "kill" ? one : undefined);
      if (type === "copy") scene.load(next, one.store.map.save());
      scene.add(next, 1);
      nodes[i] = next;
    }
  }

  heal(): void {
    for (let i = 0; i < 2; i++) this.scene.meet(...this.nodes);
  }
}

test("a counter is exact after each separation in which few processes begin, however long it lasts", async () => {
  // Each step begins at most one process.
  const separation = fc.array(step, { minLength: 8, maxLength: (3 * KEPT) / 4 - 1 });
  await fc.assert(
    fc.property(fc.array(separation, { minLength: 20, maxLength: 25 }), (separations) => {
      const simulation = new Simulation();
      const { scene, nodes } = simulation;
      for (const steps of separations) {
        for (const one of steps) simulation.play(one);
        simulation.heal();
        expect(nodes.map(valueOf)).toEqual(Array(NODES).fill(scene.total));
      }
      expect(scene.separations).toEqual([]);
    }),
    { numRuns: RUNS },
  );
});

test("after any separations all nodes agree, and the value is exact unless one of them reports it", async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 300, maxLength: 400 }), (steps) => {
      const simulation = new Simulation();
      const { scene, nodes } = simulation;
      for (const one of steps) {
        // The halves never meet.
        simulation.play(one.type === "compare" ? { ...one, other: one.node ^ 1 } : one);
      }
      simulation.heal();
      const [first] = nodes as [Node];
      expect(nodes.map(rowsOf)).toEqual(Array(NODES).fill(rowsOf(first)));
      expect(valueOf(first) === scene.total || scene.separations.length > 0).toBe(true);
    }),
    { numRuns: RUNS },
  );
});
