import { expect, test } from "vitest";
import type { Group } from "../../agreement/api/group.ts";
import type { Rings } from "../../rings/api/rings.ts";
import { LockCall } from "./lock-call.ts";

test("the argument of a lock's function can be spread, wrapped and inherited from", async () => {
  const rings = { clock: { now: () => 0 } } as Rings;
  const run = await new LockCall("a", {} as Group, rings).hold((given) => given, 7);
  expect(Reflect.ownKeys({ ...run }).toSorted()).toEqual(["signal", "token"]);
  for (const copy of [{ ...run }, new Proxy(run, {}), Object.create(run)]) {
    expect(copy.signal).toBe(run.signal);
  }
});
