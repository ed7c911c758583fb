import { expect, test } from "vitest";
import { checkDocumented } from "./documented.mjs";

/** Names without documentation in a library whose entry exports all of `a/index.ts`. */
function undocumented(files: Record<string, string>): string[] {
  const entry = { "entry/index.ts": 'export * from "../a/index.ts";' };
  const tree = new Map(Object.entries({ ...entry, ...files }));
  return checkDocumented(tree).map(({ file, line, message }) => {
    return `${file}:${line} ${message.split(" ", 1)[0]}`;
  });
}

const index = 'export { A } from "./a.ts";\nexport type { AOptions } from "./a.ts";';

test("exported names, their methods and their options need documentation", () => {
  const source = [
    "/** Options. */",
    "export interface AOptions {",
    "  readonly ms: number;",
    "}",
    "export class A {",
    "  #own(): void {}",
    "  /** Runs. */",
    "  run(): void {}",
    "  stop(): void {}",
    "}",
  ].join("\n");
  expect(undocumented({ "a/index.ts": index, "a/a.ts": source })).toEqual([
    "a/a.ts:3 AOptions.ms",
    "a/a.ts:5 A",
    "a/a.ts:9 A.stop",
  ]);
});

test("the header of a file documents its main export", () => {
  const source = "/**\n * Does it.\n * @module\n */\nexport const B = 1;\nexport class A {}\n";
  expect(
    undocumented({ "a/index.ts": 'export { A, B } from "./a.ts";', "a/a.ts": source }),
  ).toEqual(["a/a.ts:5 B"]);
});

test("a name that cannot be imported needs none", () => {
  const source = "/** A. */\nexport class A {}\nexport class Hidden {}\n";
  expect(undocumented({ "a/index.ts": index, "a/a.ts": source })).toEqual([]);
});
