import { expect, test } from "vitest";
import { kindOf } from "../../../gossip/maps/protocol/index.ts";
import { Scene } from "../../../gossip/maps/protocol/test/scene.ts";
import { liveValues } from "./live-values.ts";
import type { MapStep } from "./map-state.ts";

test.for([
  ["has other bytes", [1, 3]],
  ["is longer", [1, 2, 3]],
] as const)("of two concurrent values, the expired one does not count: it %s", ([, bytes]) => {
  const scene = new Scene(kindOf("observed-remove"));
  const [ann, bob] = [scene.node("ann"), scene.node("bob")];
  const [lasting, brief] = [Uint8Array.of(1, 2), Uint8Array.from(bytes)];
  const write = { type: "set", key: "k", awaited: undefined };
  ann.store.mutate({ ...write, value: lasting }, scene.turn);
  scene.now++;
  bob.store.mutate({ ...write, value: brief, ttlMs: 100 }, scene.turn);
  scene.compare(ann, bob);
  const live = (): readonly Uint8Array[] => {
    const { now, wallMs } = scene.turn;
    const step = { now, parts: { maps: { clusterMs: () => wallMs } } } as unknown as MapStep;
    return liveValues(step, ann.store, { store: "map", key: "k", amount: 1 }, wallMs);
  };

  expect(live()).toEqual([brief, lasting]);
  scene.now += 100;
  expect(ann.store.values("k")).toEqual([brief, lasting]);
  expect(live()).toEqual([lasting]);
});
