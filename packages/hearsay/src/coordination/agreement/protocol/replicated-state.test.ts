import { expect, test } from "vitest";
import { exceeds } from "./limits.ts";
import { LedRing } from "./test/led-ring.ts";
import {
  applyChange,
  emptyReplicatedState,
  isAhead,
  NO_POSITION,
  setRecord,
  snapshotOf,
} from "./replicated-state.ts";

test("a replicated state and its copy count the bytes of the records that they have now", () => {
  const replicated = emptyReplicatedState();
  for (const key of ["a", "b", "c"]) setRecord(replicated, { key, value: new Uint8Array(100) });
  setRecord(replicated, { key: "a", value: new Uint8Array(7) });
  for (const key of ["b", "unknown"]) setRecord(replicated, { key, value: undefined });
  for (const one of [replicated, applyChange(emptyReplicatedState(), snapshotOf(replicated))]) {
    expect([exceeds(one, 2, 107), exceeds(one, 2, 106)]).toEqual([false, true]);
  }
});

test("replicated states rank by the older history, then the later term, then the later version", () => {
  const ranked = (
    [
      [0, 0, 0],
      [6, 9, 9],
      [5, 1, 8],
      [5, 2, 1],
      [5, 2, 2],
    ] as const
  ).map(([historyId, term, version]) => ({ historyId, term, version, id: 1 }));
  for (const [i, one] of ranked.entries())
    expect(ranked.filter((other) => isAhead(one, other))).toEqual(ranked.slice(0, i));
});

test("a change keeps the epoch and the origin unless it has its own", () => {
  const step = new LedRing();
  const kept = {
    epoch: { id: 1, adopts: "all" },
    origin: { position: NO_POSITION, term: 1 },
  } as const;
  applyChange(step.replicated, step.change(kept));
  expect(applyChange(step.replicated, step.change({ lastToken: 101 }))).toMatchObject({
    ...kept,
    lastToken: 101,
  });
});
