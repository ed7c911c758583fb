import { expect, test } from "vitest";
import { KeySets } from "./key-sets.ts";

test.for([2, 32, 33])(
  "a change of one row with %i keys leaves an equal row unchanged",
  (length) => {
    const sets = new KeySets();
    const keys = Array.from({ length }, (_, i) => `t${i}`);
    const [one, other] = [sets.change(new Set(), [], keys), sets.change(new Set(), [], keys)];
    expect(one === other).toBe(length <= 32);
    expect([...sets.change(one, ["t0"], ["tnew"])]).toEqual([...keys.slice(1), "tnew"]);
    expect([...other]).toEqual(keys);
  },
);
