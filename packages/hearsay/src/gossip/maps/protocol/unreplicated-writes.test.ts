import { expect, test } from "vitest";
import type { Instant } from "../../../core/kernel/index.ts";
import { UnreplicatedWrites } from "./unreplicated-writes.ts";

const at = (ms: number): Instant => ms as Instant;

test.each(["wrote", "accept"] as const)(
  "a successor does not stay confirmed after %s",
  (method) => {
    const writes = new UnreplicatedWrites();
    writes.compared("b", true, at(0));
    writes.successors = ["b"];
    writes[method](at(1));
    expect(writes).toMatchObject({ successors: [], isShared: false, version: 1 });
  },
);

test("a write counts as replicated after an equal comparison, or after any comparison 3 s later", () => {
  const writes = new UnreplicatedWrites();
  writes.wrote(at(1000));
  writes.compared("b", false, at(4000));
  expect([writes.hasRecentWrite(at(4000)), writes.hasRecentWrite(at(4001))]).toEqual([true, false]);
  writes.compared("c", false, at(4001));
  expect(writes).toMatchObject({ isShared: true, partner: "c" });
  writes.wrote(at(5000));
  writes.compared("b", true, at(5000));
  writes.compared("c", false, at(5000));
  expect(writes.hasRecentWrite(at(5000))).toBe(false);
});
