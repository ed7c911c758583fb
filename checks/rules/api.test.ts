import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { DeclarationTree } from "./declaration-tree.mjs";
import { namesOf, reportsOf } from "./api-report.mjs";
import { checkDeprecated, checkExplicit, checkRecommended, checkReports } from "./api.mjs";

const ENTRY = `/** @tier stable */
export { HearsayNode } from "../node.ts";
/** @tier internal */
export { SIZE } from "../node.ts";
`;

const NODE = `interface Options {
    /** In ms. */
    readonly waitMs: number;
}
interface Secret {}
/** A node. */
export declare class HearsayNode {
    #private;
    start(options: Options): void;
    /** @internal For the agent. */
    get held(): Secret;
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
  const names = namesOf(tree, "entry/index.d.ts", "private");
  return [{ specifier: "hearsay", source: "", report: "index.txt", tree, names }];
}

test("a report has each name with kind, tier and signature, and the types that it leads to", () => {
  expect(reportsOf(libraryOf()).get("index.txt")).toBe(`# hearsay
Generated: node checks/rules/api.mjs --write

## HearsayNode: class, stable
class HearsayNode {
    start(options: Options): void;
    @internal get held(): Secret;
}

## SIZE: const, internal
const SIZE = 3;

## Options: not exported
interface Options {
    readonly waitMs: number;
}
`);
});

test("a new name, member or tier fails the check, and a new comment does not", () => {
  const stored = reportsOf(libraryOf());
  const failures = (entry: string, node: string) =>
    checkReports(reportsOf(libraryOf(entry, node)), stored).map(({ line }) => line);
  expect(failures(ENTRY, NODE.replace("In ms", "Milliseconds"))).toEqual([]);
  expect(failures(ENTRY, NODE.replace("#private;", "stop(): void;"))).toEqual([6]);
  expect(failures(ENTRY.replace("internal", "stable"), NODE)).toEqual([10]);
  expect(failures(`${ENTRY}export declare const TALL = 1;`, NODE)).toEqual([13]);
});

test("a report that is missing or left over fails the check", () => {
  const [one, none] = [new Map([["a.txt", "a"]]), new Map<string, string>()];
  expect([...checkReports(one, none), ...checkReports(none, one)]).toHaveLength(2);
});

test("an internal export must be deprecated", () => {
  expect(checkDeprecated(libraryOf())).toHaveLength(1);
  expect(checkDeprecated(libraryOf(ENTRY.replace("SIZE", "/** @deprecated */ SIZE")))).toEqual([]);
});

test("an unknown tier is refused", () => {
  expect(() => libraryOf(ENTRY.replace("stable", "firm"))).toThrow("got firm");
});

test("an entry point lists its names", () => {
  const text = 'export { a } from "./a.ts";\nexport * from "./b.ts";\nexport type * from "./c.ts";';
  expect(checkExplicit(new Map([["entry.ts", text]])).map(({ line }) => line)).toEqual([2, 3]);
});

test("the docs use no internal name or member", () => {
  const page = `import { HearsayNode } from "hearsay";
const { HearsayNode, SIZE: size } = require("hearsay");
node.start();
node.held;`;
  const findings = checkRecommended(new Map([["page.md", page]]), libraryOf());
  expect(findings.map(({ line }) => line)).toEqual([2, 4]);
});
