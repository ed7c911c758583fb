import { describe, expect, test } from "vitest";
import { DAY_MS } from "../../../core/kernel/index.ts";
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

describe.for(["last-writer-wins", "observed-remove"] as const)("a wrong clock: %s", (kind) => {
  /** `fast` has expired keys that live for 30 more seconds on `right`. */
  function expiredEarly(keys: number, ageMs = 0) {
    const scene = new Scene(kindOf(kind));
    const [right, fast] = [scene.node("right"), scene.node("fast")];
    for (let i = 0; i < keys; i++) set(scene, right, `k${i}`, ageMs + 30_000);
    scene.compare(right, fast);
    const maintain = (node: Node): void => {
      do scene.pass(0, node);
      while (node.store.isMaintaining);
    };
    scene.now += ageMs;
    fast.offMs = 40_000;
    for (const node of [right, fast]) maintain(node);
    expect([right.store.size, fast.store.size]).toEqual([keys, 0]);
    return { scene, right, fast, maintain };
  }

  test.for([
    [1, 0],
    [1200, 0],
    [1, 3 * DAY_MS],
  ] as const)("after its correction, %i keys of the age %i ms return", ([keys, ageMs]) => {
    const { scene, right, fast, maintain } = expiredEarly(keys, ageMs);
    fast.offMs = 0;
    maintain(fast);
    for (let i = 0; i < 2; i++) scene.compare(fast, right);
    expect([right.store.size, fast.store.size]).toEqual([keys, keys]);
    scene.now += 32_000;
    for (const node of [right, fast]) maintain(node);
    expect([right.store.size, fast.store.size]).toEqual([0, 0]);
  });

  test("a newcomer that has copied the early tombstone gets the value from another replica", () => {
    const { scene, right, fast } = expiredEarly(1);
    const newcomer = scene.node("newcomer");
    scene.compare(newcomer, fast);
    expect(newcomer.store.size).toBe(0);
    for (const source of [right, fast]) scene.compare(newcomer, source);
    expect([right.store.size, newcomer.store.size]).toEqual([1, 1]);
  });

  test("an early tombstone still hides the value that its write has replaced", () => {
    const scene = new Scene(kindOf(kind));
    const [stale, fast] = [scene.node("stale"), scene.node("fast")];
    set(scene, stale, "k");
    scene.compare(stale, fast);
    set(scene, fast, "k", 30_000);
    for (fast.offMs of [40_000, 0]) scene.pass(0, fast);
    scene.compare(stale, fast);
    expect([stale.store.size, fast.store.size]).toEqual([0, 0]);
  });
});
