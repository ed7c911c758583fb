import { expect, test } from "vitest";
import { decideUpdate } from "./compare-and-swap.ts";
import type { CompareAndSwap } from "./compare-and-swap.ts";

/** Each letter is one value. */
function decide(before: string, stored: string, more: Partial<CompareAndSwap>) {
  const asked = { store: "m", key: "k", before: Array.from(before, (one) => btoa(one)), ...more };
  return decideUpdate(
    asked,
    Array.from(stored, (one) => new TextEncoder().encode(one)),
  );
}

test("a swap writes only if the key has exactly the expected values", () => {
  const states = ["", "a", "b", "ab", "ac", "ba"];
  for (const before of states) {
    for (const stored of states) {
      const isDone = before === stored;
      expect(decide(before, stored, { after: btoa("a") }), `${before}/${stored}`).toMatchObject({
        isWrite: isDone,
        answer: { isDone },
      });
    }
  }
});

test("a deletion writes only if the key has a value, and a read never writes", () => {
  expect([decide("a", "a", {}).isWrite, decide("", "", {}).isWrite]).toEqual([true, false]);
  for (const turn of ["take", "none", "pass"] as const)
    expect(decide("a", "a", { turn })).toEqual({
      isWrite: false,
      answer: { isDone: turn === "none", values: [btoa("a")] },
    });
});
