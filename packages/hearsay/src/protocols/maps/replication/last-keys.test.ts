import { expect, test } from "vitest";
import type { StoreTurn } from "../anti-entropy/index.ts";
import { restoreState, saveState, Sfc32 } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { LastKeys } from "./last-keys.ts";

const now = 0 as Instant;

/** A hand-over that has begun twice, with the key `b` in both, and has sent nothing. */
function begunTwice(): LastKeys {
  const last = new LastKeys(() => now);
  for (const keys of ["ab", "bc"]) {
    for (const key of keys) last.written.add(key, now);
    last.begin({ rng: new Sfc32(1) } as unknown as StoreTurn);
  }
  return last;
}

test("a key that was written again during the hand-over counts once", () => {
  expect(begunTwice().outcome).toEqual({ isComplete: false, unconfirmed: 3 });
});

test("a restored hand-over sends each unsent key once", () => {
  const restored = new LastKeys(() => now);
  restoreState(restored, structuredClone(saveState(begunTwice())));
  expect([...restored.takeUnsent()]).toEqual([
    ["a", true],
    ["b", true],
    ["c", true],
  ]);
});
