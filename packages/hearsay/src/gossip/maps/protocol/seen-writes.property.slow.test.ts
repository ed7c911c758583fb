/**
 * A row that a node has seen but does not store counts as deleted. No order of packets may
 * therefore make a node mark a row as seen that never arrived.
 */
import { describe, expect, test } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import { DotSet } from "../../crdt/index.ts";
import type { Row } from "../../crdt/index.ts";
import { Sfc32 } from "../../../core/kernel/index.ts";
import { KINDS } from "./kinds/kinds.ts";
import type { MapKind } from "./kinds/map-kind.ts";
import { Scene } from "./test/scene.ts";
import type { Node } from "./test/scene.ts";

const SEEDS = seeds(10, 60);
const STEPS = 80;

interface Packet {
  readonly from: Node;
  readonly to: Node;
  readonly payload: Uint8Array;
}

function lacking({ store: { map } }: Node, written: readonly Row<unknown>[]): string[] {
  const seen = DotSet.from(map.context());
  const rows = written.filter((row) => seen.has(row.replica, row.number) && !map.covers(row));
  return rows.map(({ key }) => key);
}

/** Packets come late, in any order, several times or never. Meanwhile, rows of other writers arrive. */
function play(kind: MapKind, maxEntries: number, seed: number): string[] {
  const rng = new Sfc32(seed);
  const scene = new Scene(kind);
  const nodes = ["ann", "bob", "cee"].map((name) => scene.node(name, { maxEntries }, seed % 2 > 0));
  const packets: Packet[] = [];
  const written: Row<unknown>[] = [];
  const bring = ({ store }: Node): void => {
    const writer = scene.node(`writer ${written.length}`);
    scene.write(writer, `key ${written.length}`);
    const delta = writer.store.map.delta();
    written.push(...delta.rows);
    store.take(delta, scene.turn);
  };
  for (let step = 0; step < STEPS; step++) {
    const at = rng.below(3);
    const [one, other] = [nodes[at] as Node, nodes[(at + 1 + rng.below(2)) % 3] as Node];
    const lot = rng.below(10);
    if (lot < 2) bring(one);
    else if (lot < 3 || packets.length === 0) {
      packets.push({ from: one, to: other, payload: one.comparison.begin(scene.turn) });
    } else {
      const { from, to, payload } = packets.at(
        -1 - rng.below(Math.min(6, packets.length)),
      ) as Packet;
      const answer = to.comparison.answer(payload, scene.turn);
      if (answer !== undefined) packets.push({ from: to, to: from, payload: answer });
      const keys = lacking(to, written);
      if (keys.length > 0) return keys;
    }
  }
  return [];
}

describe.each(KINDS.map((kind) => [kind.label, kind] as const))("%s", (_, kind) => {
  test.each([
    ["", 1000],
    [", also when it becomes full", 2],
  ])("a node has every row that it counts as seen%s", (_name, maxEntries) => {
    for (const seed of SEEDS) {
      expect(play(kind, maxEntries, seed), `seed ${seed}`).toEqual([]);
    }
  });
});
