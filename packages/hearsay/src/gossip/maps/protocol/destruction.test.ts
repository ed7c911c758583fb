import { describe, expect, test } from "vitest";
import { markersOf } from "./destruction.ts";
import { KINDS } from "./kinds/kinds.ts";
import { Scene } from "./test/scene.ts";
import type { Node } from "./test/scene.ts";

const WITH_KEYS = KINDS.filter(({ label }) => label !== "counter");

describe.each(WITH_KEYS.map((kind) => [kind.label, kind] as const))("%s", (_, kind) => {
  /** Ann destroys the map, and half a day later removes all tombstones early. */
  function destroyed(): [Scene, ann: Node, away: Node] {
    const scene = new Scene(kind);
    const [ann, away] = [scene.node("ann"), scene.node("away")];
    scene.write(away, "unseen");
    scene.write(ann, "seen");
    scene.now += 1000;
    ann.store.mutate({ type: "destroy", awaited: undefined }, scene.turn);
    scene.pass(0.5, ann);
    ann.store.forget(scene.turn, scene.turn.wallMs);
    expect(ann.store.map.rowsAt("seen")).toEqual([]);
    return [scene, ann, away];
  }

  test("the marker outlasts the early removal of tombstones, also on a new replica", () => {
    const [scene, ann, away] = destroyed();
    const copy = scene.node("copy", {}, true);
    scene.compare(copy, ann);
    for (let i = 0; i < 2; i++) scene.compare(away, copy);
    expect([copy.store.size, away.store.size]).toEqual([0, 0]);
  });

  test("the spared marker is removed after forgetAfterMs", () => {
    const [scene, ann] = destroyed();
    scene.pass(0.4, ann);
    expect(markersOf(ann.store.map)).toHaveLength(1);
    scene.pass(0.2, ann);
    expect(ann.store.map.tombstones).toBe(0);
  });
});
