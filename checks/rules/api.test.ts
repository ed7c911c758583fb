import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { DeclarationTree } from "./declaration-tree.mjs";
import { namesOf, reportsOf } from "./api-report.mjs";
import { checkCount, checkExplicit, checkImports, checkReports } from "./api.mjs";
import { checkShown } from "./shown-names.mjs";

const ENTRY = `export { HearsayNode, SIZE } from "../node.ts";
`;

const NODE = `export interface Options {
    /** In ms. */
    readonly waitMs: number;
}
/** A node. */
export declare class HearsayNode {
    #private;
    start(options: Options): void;
}
export declare const SIZE = 3;
`;

/** The entry point of a library that has these declarations. */
function libraryOf(entry = ENTRY, node = NODE) {
  const folder = mkdtempSync(join(tmpdir(), "hearsay-api-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, "entry"));
  writeFileSync(join(folder, "entry/index.d.ts"), entry);
  writeFileSync(join(folder, "node.d.ts"), node);
  const tree = new DeclarationTree(folder);
  const names = namesOf(tree, "entry/index.d.ts");
  return [{ specifier: "hearsay", source: "", report: "index.txt", tree, names }];
}

test("a report has each name with kind and signature, and the types that it leads to", () => {
  expect(reportsOf(libraryOf()).get("index.txt")).toBe(`# hearsay
Generated: node checks/rules/api.mjs --write

## HearsayNode: class
class HearsayNode {
    start(options: Options): void;
}

## SIZE: const
const SIZE = 3;

## Options: not exported
interface Options {
    readonly waitMs: number;
}
`);
});

test("a new name or member fails the check, and a new comment does not", () => {
  const stored = reportsOf(libraryOf());
  const failures = (entry: string, node: string) =>
    checkReports(reportsOf(libraryOf(entry, node)), stored).map(({ line }) => line);
  expect(failures(ENTRY, NODE.replace("In ms", "Milliseconds"))).toEqual([]);
  expect(failures(ENTRY, NODE.replace("#private;", "stop(): void;"))).toEqual([6]);
  expect(failures(`${ENTRY}export declare const TALL = 1;`, NODE)).toEqual([12]);
});

test("a report that is missing or left over fails the check", () => {
  const [one, none] = [new Map([["a.txt", "a"]]), new Map<string, string>()];
  expect([...checkReports(one, none), ...checkReports(none, one)]).toHaveLength(2);
});

test("an export must appear in a page, an example or a public signature", () => {
  const library = libraryOf(`${ENTRY}export type { Options } from "../node.ts";`);
  const unshown = (file: string, text: string) =>
    checkShown(new Map([[file, text]]), library).map(({ message }) => message.split(" ")[0]);
  expect(unshown("page.md", "`HearsayNode` has a `SIZE`.")).toEqual([]);
  expect(unshown("example.ts", "new HearsayNode();")).toEqual(["SIZE"]);
  expect(unshown("page.md", "```js\nSIZE\n```")).toEqual(["HearsayNode", "Options"]);
  expect(unshown("page.md", "`HearsayNode` SIZE `node.SIZE` <!-- `SIZE` -->")).toEqual(["SIZE"]);
});

test("one export beyond the limit fails the check", () => {
  expect([650, 651].map((count) => checkCount("entry", count, 650).length)).toEqual([0, 1]);
});

test("an entry point lists its names", () => {
  const text = 'export { a } from "./a.ts";\nexport * from "./b.ts";\nexport type * from "./c.ts";';
  expect(checkExplicit(new Map([["entry.ts", text]])).map(({ line }) => line)).toEqual([2, 3]);
});

test("the docs import only public names", () => {
  const page = `import { HearsayNode } from "hearsay";
const { HearsayNode, WIDTH: width } = require("hearsay");
import { SIZE } from "hearsay/internal";`;
  const findings = checkImports(new Map([["page.md", page]]), libraryOf());
  expect(findings.map(({ line }) => line)).toEqual([2, 3]);
});
