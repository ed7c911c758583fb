import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { KINDS } from "./kinds/kinds.ts";
import type { MapKind } from "./kinds/map-kind.ts";
import { Scene } from "./test/scene.ts";
import type { Node } from "./test/scene.ts";

const NODES = 4;
/** Deletions beyond this number are forgotten early, and a map with twice as many keys is full. */
const LIMITS = { maxEntries: 3 };
const MINUTE_MS = 60_000;

const node = fc.nat(NODES - 1);
const step = fc.oneof(
  { weight: 4, arbitrary: fc.record({ type: fc.constant("write"), node, other: node }) },
  { weight: 3, arbitrary: fc.record({ type: fc.constant("delete"), node, other: fc.nat(20) }) },
  { weight: 8, arbitrary: fc.record({ type: fc.constant("compare"), node, other: node }) },
  { weight: 2, arbitrary: fc.record({ type: fc.constant("pass"), node, other: fc.nat(40) }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant("save"), node, other: node }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant("restart"), node, other: node }) },
);
type Step = { readonly type: string; readonly node: number; readonly other: number };

/**
 * Nodes that are cut off from each other for days, and start from old snapshots. They write up to
 * `max` keys together; in the end, as many are deleted as are too many. Returns what each node has
 * at last.
 */
function play(
  kind: MapKind,
  transcript: readonly Step[],
  max: number,
): { expected: string[]; maps: string[][] } {
  const scene = new Scene(kind);
  let runs = 0;
  const start = (): Node => scene.node(`run ${runs++}`, LIMITS);
  const nodes = Array.from({ length: NODES }, start);
  const at = (i: number): Node => nodes[i % NODES] as Node;
  const alive = new Set<string>();
  const saved = new Map<number, ReturnType<Node["store"]["map"]["save"]>>();
  const meet = (i: number, j: number): void => {
    // A full map is compared in the first seconds of a minute.
    scene.now = Math.ceil(scene.now / MINUTE_MS) * MINUTE_MS;
    if (i % NODES !== j % NODES) for (let n = 0; n < 2; n++) scene.compare(at(i), at(j));
  };
  for (const { type, node: i, other } of transcript) {
    scene.now += 1000;
    if (type === "write") {
      if (alive.size === max || at(i).store.size >= LIMITS.maxEntries) continue;
      const key = `key ${scene.now}`;
      scene.write(at(i), key);
      alive.add(key);
    } else if (type === "delete") {
      const keys = [...at(i).store.keys()];
      const key = keys[other % Math.max(1, keys.length)];
      if (key === undefined) continue;
      scene.delete(at(i), key);
      alive.delete(key);
    } else if (type === "compare") meet(i, other);
    else if (type === "pass") scene.pass(other / 10, ...nodes);
    else if (type === "save") saved.set(i, at(i).store.map.save());
    else if (type === "restart") {
      // Another node has all that this one knows. Its snapshot may be old, or that of another node.
      meet(i, i + 1);
      meet(i + 1, i);
      nodes[i] = start();
      const rows = saved.get(other) ?? { context: [], rows: [], floor: 0 };
      at(i).store.mutate({ type: "load", saved: rows, timeoutMs: 3000 }, scene.turn);
    }
  }
  for (let n = 0; n < 8; n++) {
    for (const key of Array.from(alive).slice(LIMITS.maxEntries)) {
      const replica = nodes.find(({ store }) => store.values(key).length > 0);
      if (replica === undefined) continue;
      scene.delete(replica, key);
      alive.delete(key);
    }
    for (let i = 0; i < NODES; i++) for (let j = 0; j < i; j++) meet(i, j);
  }
  return { expected: [...alive].sort(), maps: nodes.map(({ store }) => [...store.keys()].sort()) };
}

describe.each(KINDS.filter(({ label }) => label !== "counter").map((kind) => [kind.label, kind]))(
  "%s",
  (_, kind) => {
    test.each([
      ["", LIMITS.maxEntries],
      [", also when maps were full", 4 * LIMITS.maxEntries],
    ])(
      "nothing that was written is lost, and nothing that was deleted comes back%s",
      async (_name, max) => {
        await fc.assert(
          fc.property(fc.array(step, { maxLength: 80 }), (transcript) => {
            const { expected, maps } = play(kind as MapKind, transcript, max);
            for (const map of maps) expect(map).toEqual(expected);
          }),
          { numRuns: 30 },
        );
      },
    );
  },
);
