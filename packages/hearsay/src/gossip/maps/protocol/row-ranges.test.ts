import { describe, expect, test } from "vitest";
import { kindOf } from "./index.ts";
import { Scene } from "./test/scene.ts";
import type { Node } from "./test/scene.ts";

describe.for([
  ["last-writer-wins", "large", 2000],
  ["last-writer-wins", "k".repeat(200), 1],
  ["observed-remove", "large", 2000],
] as const)("a row beyond the limits of a peer (%s, case %#)", ([kind, key, bytes]) => {
  function refused(): [Scene, Node, Node] {
    const scene = new Scene(kindOf(kind));
    const writer = scene.node("writer");
    const small = scene.node("small", { maxValueBytes: 1000, maxKeyBytes: 100 }, true);
    scene.write(writer, key, bytes);
    for (let i = 0; i < 100; i++) scene.write(writer, `k${i}`, 10);
    expect(() => scene.compare(small, writer)).toThrow(/exceed|limit|large/u);
    scene.events.length = 0;
    return [scene, writer, small];
  }

  test("is not sent again, no longer blocks other rows, and is still reported", () => {
    const [scene, writer, small] = refused();
    scene.compare(small, writer);
    scene.compare(writer, small);
    expect(small.store.size).toBe(100);
    expect(scene.events.map(({ type }) => type)).toContain("mapTooLarge");
  });

  test("keeps the peer's copy incomplete until it is deleted", () => {
    const [scene, writer, small] = refused();
    for (let i = 0; i < 3; i++) scene.compare(small, writer);
    expect([small.store.isSynchronized, small.store.map.hasSeen("writer", 1)]).toEqual([
      false,
      false,
    ]);
    scene.delete(writer, key);
    scene.compare(small, writer);
    // The tombstone of a long key is as long.
    expect(small.store.isSynchronized).toBe(key.length <= 100);
  });

  test("still reaches a peer with higher limits", () => {
    const [scene, writer, small] = refused();
    scene.compare(small, writer);
    const large = scene.node("large", {}, true);
    scene.compare(large, writer);
    expect([large.store.size, large.store.isSynchronized]).toEqual([101, true]);
  });
});
