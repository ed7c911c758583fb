import { expect, test } from "vitest";
import { awaited, runAsync, runSync } from "./steps.ts";
import type { Steps } from "./steps.ts";

function* sum(...values: (number | Promise<number>)[]): Steps<number> {
  let total = 0;
  for (const value of values) total += yield* awaited(value);
  return total;
}

test("the same steps run with promises and without", async () => {
  expect(runSync(sum(1, 2))).toBe(3);
  expect(await runAsync(sum(1, Promise.resolve(2), 4))).toBe(7);
});

test("a rejected promise throws in the step that waits for it", async () => {
  const error = new Error("the trial has failed");
  function* catching(): Steps<unknown> {
    try {
      return yield* sum(1, Promise.reject(error));
    } catch (caught) {
      return caught;
    }
  }
  expect(await runAsync(catching())).toBe(error);
  await expect(runAsync(sum(Promise.reject(error)))).rejects.toBe(error);
});
