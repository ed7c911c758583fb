import { expect, test } from "vitest";
import { functionsOf } from "./coverage.mjs";

test("a function without calls is listed with its place", () => {
  const at = (name: string, line: number) => ({ name, decl: { start: { line } } });
  const fnMap = { 0: at("used", 3), 1: at("unused", 9) };
  expect(functionsOf({ "a.ts": { fnMap, f: { 0: 2, 1: 0 } } })).toEqual([
    { file: "a.ts", line: 3, name: "used", isCalled: true },
    { file: "a.ts", line: 9, name: "unused", isCalled: false },
  ]);
});
