import { expect, test } from "vitest";
import { checkBanned } from "./banned.mjs";

const lines = (text: string, file = "codec/index.ts") =>
  checkBanned(new Map([[file, text]])).map(({ line }) => line);

test.each([
  "x = 2 ** 3;",
  "x **= 3;",
  "const other = Math;",
  "Math[name](1);",
  "declare const process: Host;",
  "declare function setTimeout(): void;",
])("%s is refused in the core, and only there", (text) => {
  expect(lines(`\n${text}`)).toEqual([2]);
  for (const file of [
    "hearsay/src/runtime/platform/a.ts",
    "hearsay/src/entry/index.ts",
    "codec/a.test.ts",
    "codec/test/a.ts",
  ]) {
    expect(lines(text, file), file).toEqual([]);
  }
});

test("members of Math by name, comments and strings are allowed", () => {
  expect(lines(`Math.sqrt(2); /* 2 ** 3 */ const s = "Math ** 2";`)).toEqual([]);
});

test.each(["Uint8Array", "ArrayBuffer", "Buffer"])(
  "instanceof %s is refused, except in tests",
  (name) => {
    const text = `x instanceof Error;\nx instanceof ${name};`;
    const files = ["codec/a.ts", "adapters/src/a.ts", "codec/a.test.ts"];
    expect(files.map((file) => lines(text, file))).toEqual([[2], [2], []]);
  },
);
