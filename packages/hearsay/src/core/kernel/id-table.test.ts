import * as fc from "fast-check";
import { expect, test } from "vitest";
import { sized } from "../../../../../scripts/gate.mjs";
import { IdTable } from "./id-table.ts";

test("a table of numbered rows holds what a Map holds, also where numbers share a slot", async () => {
  const id = fc.oneof(
    fc.nat(40),
    fc.nat(5).map((i) => i * 2 ** 32),
    fc.nat(9).map((i) => 64 * i),
  );
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.boolean(), id), { size: "large" }), (steps) => {
      const [table, map] = [new IdTable<number>(), new Map<number, number>()];
      for (const [step, [isSet, key]] of steps.entries()) {
        if (isSet) for (const both of [table, map]) both.set(key, step);
        else expect(table.delete(key)).toBe(map.delete(key));
        expect([table.get(key), table.size]).toEqual([map.get(key), map.size]);
      }
      expect(table.entries()).toEqual([...map].sort(([a], [b]) => a - b));
    }),
    { numRuns: sized(8, 30) },
  );
});
