import { expect, test } from "vitest";
import { Scene } from "./test/scene.ts";

test("a searching store asks until it has found the rows of another replica", () => {
  const scene = new Scene();
  const [ann, bob] = [scene.node("ann"), scene.node("bob", {}, true)];
  const state = () => ({ asks: bob.store.asks, isFound: bob.comparison.search.isFound() });
  scene.write(ann, "x");
  expect(state()).toEqual({ asks: true, isFound: false });
  scene.compare(bob, ann);
  expect([...bob.store.keys()]).toEqual(["x"]);
  expect(state()).toEqual({ asks: false, isFound: true });
});

test("the deprecated request for contexts does not change a comparison", () => {
  const firstMessage = (needsContexts: boolean): Uint8Array | undefined => {
    const scene = new Scene();
    const ann = scene.node("ann");
    scene.write(ann, "x");
    if (needsContexts) ann.store.needsContexts(scene.turn);
    expect(ann.store.comparesContexts).toBe(false);
    return ann.comparison.begin(scene.turn);
  };
  expect(firstMessage(true)).toEqual(firstMessage(false));
});
