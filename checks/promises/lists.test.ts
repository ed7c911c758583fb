import { expect, test } from "vitest";
import { extended, withVersions } from "./lists.mjs";

test("a release adds its new entries, and removes none", () => {
  const first = extended({}, "0.1", { a: { values: ["kept", "hidden"] }, empty: { values: [] } });
  expect(extended(first, "0.2", { a: { values: ["kept", "new"] } })).toEqual({
    a: { values: { "0.1": ["kept", "hidden"], "0.2": ["new"] } },
    empty: {},
  });
});

test("a failure names the version of each entry", () => {
  expect(withVersions(["b", "c"], { "0.1": ["a"], "0.2": ["b"] })).toBe("b (since 0.2)\nc");
});
