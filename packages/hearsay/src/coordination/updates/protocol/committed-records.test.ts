import { expect, test } from "vitest";
import { Scene } from "../../../gossip/maps/protocol/test/scene.ts";
import {
  endStoring,
  isBehind,
  storeRecords,
  takeAbandoned,
  takeRecords,
} from "./committed-records.ts";
import type { MapStep } from "./map-state.ts";

const NONE = { base: "", next: "" };
const recordsOf = (byte: number) => [{ key: "k", value: Uint8Array.of(byte) }];

function setUp() {
  const scene = new Scene();
  const node = scene.node("a");
  scene.write(node, "unsaved");
  const commands: { type: string }[] = [];
  const step = {
    now: 0,
    store: node.store,
    map: { name: "map", waiting: new Map(), retryAt: Infinity, pauseMs: 0, savedChanges: 0 },
    ring: { disk: { isUsed: true }, wanted: { kept: "0.1" }, role: { leader: "b" } },
    parts: { maps: { wallMs: () => 0 }, agreement: { cluster: { peerOf: () => 2 } } },
    effects: {
      command: (_: string, command: { type: string }) => commands.push(command),
      notify() {},
    },
  } as unknown as MapStep;
  return { step, commands, kept: () => commands.filter(({ type }) => type === "keep") };
}

test("a record waits until the store has accepted its latest value", () => {
  const { step, commands } = setUp();
  takeAbandoned(step, recordsOf(9));
  for (const byte of [1, 2]) {
    takeRecords(step, { records: recordsOf(byte), checkpoints: NONE, isWhole: false });
    storeRecords(step);
  }
  endStoring(step, true);
  endStoring(step, false);
  expect([isBehind(step), step.map.retryAt]).toEqual([true, 50]);
  storeRecords(step);
  endStoring(step, true);
  expect(isBehind(step)).toBe(false);
  expect(commands).toMatchObject(
    [[9, 1], [2], [2]].map((bytes) => ({
      mutation: { records: bytes.map((byte) => Uint8Array.of(byte)) },
    })),
  );
});

test("with a disk, a checkpoint is reported only when a snapshot of the current store has it", () => {
  const { step, kept } = setUp();
  Object.assign(step.map, { savedChanges: 99, noted: { checkpoint: "1.1", changes: 0 } });
  takeRecords(step, { records: [], checkpoints: { base: "", next: "1.1" }, isWhole: true });
  storeRecords(step);
  endStoring(step, true);
  expect(kept()).toEqual([]);
  step.map.savedChanges = step.store!.changes;
  storeRecords(step);
  expect(kept()).toEqual([{ type: "keep", checkpoint: "1.1" }]);
});

test("a replica that lacks the base withdraws its checkpoint, and compares with the leader", () => {
  const { step, commands, kept } = setUp();
  takeRecords(step, { records: [], checkpoints: { base: "1.1", next: "" }, isWhole: true });
  storeRecords(step);
  expect([isBehind(step), kept()]).toEqual([true, [{ type: "keep" }]]);
  expect(commands.at(-1)).toMatchObject({ type: "reconcile", peer: 2 });
});
