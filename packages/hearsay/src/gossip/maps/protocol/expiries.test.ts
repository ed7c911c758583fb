import { expect, test } from "vitest";
import { kindOf } from "./index.ts";
import { Scene } from "./test/scene.ts";
import type { Node } from "./test/scene.ts";

function set(scene: Scene, { store }: Node, key: string, ttlMs?: number): void {
  store.mutate(
    { type: "set", key, value: Uint8Array.of(++scene.now), ttlMs, awaited: undefined },
    scene.turn,
  );
}

test("concurrent values expire one by one, in any order of arrival", () => {
  const scene = new Scene(kindOf("observed-remove"));
  const [a, b] = [scene.node("a"), scene.node("b")];
  set(scene, a, "k", 3000);
  set(scene, b, "k", 5000);
  scene.compare(a, b);
  for (const left of [2, 1, 0]) {
    scene.now += 2000;
    scene.pass(0, a, b);
    expect([a, b].map(({ store }) => store.values("k").length)).toEqual([left, left]);
  }
});

test.for(["last-writer-wins", "observed-remove"] as const)(
  "a write renews or clears the time to live: %s",
  (kind) => {
    const scene = new Scene(kindOf(kind));
    const node = scene.node("a");
    for (const key of ["expires", "renewed", "cleared"]) set(scene, node, key, 1000);
    set(scene, node, "renewed", 3000);
    set(scene, node, "cleared");
    for (const left of [2, 1]) {
      scene.now += 2000;
      scene.pass(0, node);
      expect(node.store.size).toBe(left);
    }
  },
);
