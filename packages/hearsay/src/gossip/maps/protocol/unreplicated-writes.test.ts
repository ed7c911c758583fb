import { expect, test } from "vitest";
import type { Instant } from "../../../core/kernel/index.ts";
import { Custody } from "./unreplicated-writes.ts";

const at = (ms: number): Instant => ms as Instant;

test.each(["wrote", "accept"] as const)(
  "a successor does not stay confirmed after %s",
  (method) => {
    const custody = new Custody();
    custody.compared("b", true, at(0));
    custody.successor = "b";
    custody[method](at(1));
    expect(custody).toMatchObject({ successor: undefined, isShared: false, version: 1 });
  },
);

test("a write counts as replicated after an equal comparison, or after any comparison 3 s later", () => {
  const custody = new Custody();
  custody.wrote(at(1000));
  custody.compared("b", false, at(4000));
  expect([custody.hasRecentWrite(at(4000)), custody.hasRecentWrite(at(4001))]).toEqual([
    true,
    false,
  ]);
  custody.compared("c", false, at(4001));
  expect(custody).toMatchObject({ isShared: true, partner: "c" });
  custody.wrote(at(5000));
  custody.compared("b", true, at(5000));
  custody.compared("c", false, at(5000));
  expect(custody.hasRecentWrite(at(5000))).toBe(false);
});
