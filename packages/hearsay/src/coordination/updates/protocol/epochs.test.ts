import { expect, test } from "vitest";
import type { StateEpoch } from "../../agreement/protocol/index.ts";
import { kindOf } from "../../../gossip/maps/protocol/index.ts";
import { Scene } from "../../../gossip/maps/protocol/test/scene.ts";
import { epochToCommit, markedName, mayTake } from "./epochs.ts";
import type { MapStep } from "./map-state.ts";

const OTHER: StateEpoch = { id: 8, adopts: "none" };

function replica() {
  const scene = new Scene(kindOf("last-writer-wins"));
  const { store } = scene.node("ann");
  const write = (epoch: StateEpoch | undefined) => {
    store.mutate({ type: "writeAs", writer: markedName("ann", epoch, store) }, scene.turn);
    store.mutate({ type: "set", key: "k", value: Uint8Array.of(1) }, scene.turn);
    return store.map.rowsAt("k")[0]!;
  };
  const next = (epoch: StateEpoch) => {
    const replicated = { epoch, position: { id: epoch.id } };
    return epochToCommit({ map: { rule: "majority" }, ring: { replicated } } as MapStep, store);
  };
  return { scene, store, write, next };
}

test.for([
  ["none", [true, false, false]],
  ["undecided", [true, false, false]],
  ["unmarked", [true, true, false]],
  ["all", [true, true, true]],
] as const)("own, unmarked and foreign rows in an epoch that adopts %s", ([adopts, expected]) => {
  const { write } = replica();
  const epoch = { id: 7, adopts };
  expect([epoch, undefined, OTHER].map((one) => mayTake(epoch, write(one)))).toEqual(expected);
});

test("a new ring adopts unmarked rows unless it has seen a write of another epoch", () => {
  const { write, next } = replica();
  const epoch = { id: 7, adopts: "undecided" } as const;
  write(undefined);
  write(epoch);
  expect(next(epoch)).toEqual({ id: 7, adopts: "unmarked" });
  write(OTHER);
  expect(next(epoch)).toEqual({ id: 7, adopts: "none" });
});

test("a leader that lacks the checkpoint of a recovery starts a new epoch", () => {
  const { scene, store, write, next } = replica();
  const epoch = { id: 7, adopts: "all", checkpoint: "s.1" } as const;
  expect(next(epoch)?.adopts).toBe("none");
  expect(mayTake(next(epoch), write(epoch))).toBe(false);
  store.mutate({ type: "checkpoint", checkpoint: "s.1" }, scene.turn);
  expect(next(epoch)).toBeUndefined();
});

test("no value can be taken before the ring has an epoch", () => {
  expect(mayTake(undefined, replica().write(undefined))).toBe(false);
});
