import { expect, test } from "vitest";
import { restoreState, saveState } from "./saved.ts";
import { TransientMap } from "./transient-map.ts";

test("every sequence of six calls on three keys has the results and the order of a Map", () => {
  const differing: number[] = [];
  for (let sequence = 0; sequence < 6 ** 6; sequence++) {
    const ours = new TransientMap<number, object>();
    const model = new Map<number, object>();
    for (let call = 0; call < 6; call++) {
      const digit = Math.floor(sequence / 6 ** call) % 6;
      const key = digit % 3;
      if (digit < 3) {
        model.set(key, { call });
        ours.set(key, model.get(key) as object);
      } else {
        if (ours.take(key) !== model.get(key)) differing.push(sequence);
        model.delete(key);
      }
    }
    const [a, b] = [ours, model].map((map) =>
      JSON.stringify([map.size, map.get(0), ...map.entries()]),
    );
    if (a !== b) differing.push(sequence);
  }
  expect(differing).toEqual([]);
});

test("it is saved and restored as part of a machine", () => {
  const machine = { calls: new TransientMap<string, object>() };
  for (const key of ["a", "b"]) machine.calls.set(key, { key });
  const copy = { calls: new TransientMap<string, object>() };
  restoreState(copy, saveState(machine));
  expect(copy.calls.entries()).toEqual(machine.calls.entries());
});
