import { expect, test } from "vitest";
import type { Rings } from "../rings/rings.ts";
import { LockCall } from "./lock-call.ts";

test("the argument of a lock's function can be spread, wrapped and inherited from", async () => {
  const run = await new LockCall("a", {} as Rings).hold((given) => given, 7);
  expect(Reflect.ownKeys({ ...run }).toSorted()).toEqual(["signal", "token"]);
  for (const copy of [{ ...run }, new Proxy(run, {}), Object.create(run)]) {
    expect(copy.signal).toBe(run.signal);
  }
});
