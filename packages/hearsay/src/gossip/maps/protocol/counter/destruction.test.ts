import { expect, test } from "vitest";
import { rowsOf } from "../test/scene.ts";
import { Counting, valueOf } from "./test/counting.ts";

test.each([0, 30])(
  "a counter of %i former processes starts from 0 after its destruction",
  (count) => {
    const scene = new Counting();
    const [ann, bob] = [scene.start(), scene.start()];
    scene.churn(count, ann, bob);
    for (const node of [ann, bob]) scene.add(node, 1000);
    ann.store.mutate({ type: "destroy", awaited: undefined }, scene.turnOf(ann));
    scene.meet(ann, bob);
    expect([valueOf(ann), valueOf(bob), bob.store.isEmpty]).toEqual([0, 0, true]);
    scene.pass(2, ann, bob);
    // Only a total of 0 outlives the tombstones.
    expect(rowsOf(bob)).toHaveLength(Math.min(count, 1));
    scene.add(bob, 5);
    scene.meet(ann, bob);
    scene.churn(30, ann, bob);
    expect([ann, bob, scene.start(ann)].map(valueOf)).toEqual([35, 35, 35]);
    expect(scene.separations).toEqual([]);
  },
);
