/** The checker of the arbiters' stories can fail. */
import { expect, test } from "vitest";
import { violations } from "./test/overlaps.ts";

const first = { node: "a", kind: "job", token: 5, startedAt: 0, heldAt: 10 } as const;
const second = { node: "b", kind: "job", token: 6, startedAt: 11, heldAt: 20 } as const;

test("a hand-over passes; two holders and a token that repeats do not", () => {
  expect(violations([second, first, { ...first, kind: "lock" }])).toEqual([]);
  expect(violations([first, { ...second, startedAt: 9 }])).toEqual([
    expect.stringContaining("two holders"),
  ]);
  expect(violations([first, { ...second, token: 5 }])).toEqual([
    expect.stringContaining("did not grow"),
  ]);
});
