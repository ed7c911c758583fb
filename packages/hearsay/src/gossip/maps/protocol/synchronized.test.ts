import { expect, test } from "vitest";
import { Scene } from "./test/scene.ts";

test("a searching store is in step once it has found the rows of another replica", () => {
  const scene = new Scene();
  const [ann, bob] = [scene.node("ann"), scene.node("bob", {}, true)];
  const state = () => ({
    isSynchronized: bob.store.isSynchronized,
    isFound: bob.comparison.search.isFound(),
  });
  scene.write(ann, "x");
  expect(state()).toEqual({ isSynchronized: false, isFound: false });
  scene.compare(bob, ann);
  expect([...bob.store.keys()]).toEqual(["x"]);
  expect(state()).toEqual({ isSynchronized: true, isFound: true });
});
