import { posix } from "node:path";
import { expect, test } from "vitest";
import { agent, checkLayers, library, simulator } from "./layers.mjs";

/** The library's rules, for a tree with fewer and flatter folders. */
const plan = {
  ...library,
  layers: [
    ["kernel"],
    ["codec"],
    ["membership", "messaging"],
    ["composition"],
    ["runtime"],
    ["sim", "platform"],
    ["entry"],
  ],
  impure: /^$/u,
  entries: /^[^/]+\/index\.ts$/u,
};

/** A library that keeps every rule; each test breaks one. */
const sound = {
  "kernel/index.ts": `export * from "./time.ts";`,
  "kernel/time.ts": `export const zero = 0;`,
  "codec/index.ts": `import { zero } from "../kernel/time.ts"; export const a = zero;`,
  "membership/index.ts": `export { a } from "../codec/index.ts";`,
  "messaging/index.ts": `export type { a } from "../codec/index.ts";`,
  "composition/index.ts": `export * from "../membership/index.ts";`,
  "runtime/index.ts": `export * from "../composition/index.ts";`,
  "sim/index.ts": `export * from "../runtime/index.ts";`,
  "platform/index.ts": `import "node:path"; export * from "../runtime/index.ts";`,
  "entry/index.ts": `export * from "../platform/index.ts"; export * from "../sim/index.ts";`,
};

const findings = (changes: Record<string, string>) =>
  checkLayers(new Map(Object.entries({ ...sound, ...changes })), plan).map(
    ({ file, line, rule }) => `${file}:${line} ${rule}`,
  );

test("a library that keeps every rule has no findings", () => {
  expect(findings({})).toEqual([]);
});

test("a folder does not import from above", () => {
  expect(findings({ "kernel/time.ts": `\nimport "../codec/index.ts";` })).toContain(
    "kernel/time.ts:2 layer",
  );
  expect(findings({ "membership/index.ts": `import "../composition/index.ts";` })).toContain(
    "membership/index.ts:1 layer",
  );
  expect(findings({ "sim/index.ts": `import "../entry/index.ts";` })).toContain(
    "sim/index.ts:1 layer",
  );
});

test.each([
  ["runtime/driver/a.ts", "gossip/swim/b.ts", "layer"],
  ["gossip/node/api/a.ts", "cluster/directory/b.ts", "layer"],
  ["cluster/maps/api/a.ts", "coordination/database/api/b.ts", "layer"],
  ["coordination/rings/api/a.ts", "coordination/locks/api/b.ts", "layer"],
  ["gossip/plumtree/a.ts", "gossip/hyparview/b.ts", "sibling"],
  ["gossip/swim/a.ts", "runtime/host/b.ts", "purity"],
  ["cluster/topics/protocol/a.ts", "gossip/topic/api/b.ts", "purity"],
])("in the library, %s does not import %s", (file, to, rule) => {
  const tree = new Map([
    ["entry/index.ts", `import "../${file}";`],
    [file, `import "${posix.relative(posix.dirname(file), to)}";`],
    [to, ""],
  ]);
  expect(checkLayers(tree, library)).toMatchObject([{ file, rule }]);
});

test("types, re-exports and import() count as well", () => {
  for (const text of [
    `import type { x } from "../runtime/index.ts";`,
    `export * from "../runtime/index.ts";`,
    `export { x } from "../runtime/index.ts";`,
    `export const x = () => import("../runtime/index.ts");`,
    `export type X = import("../runtime/index.ts").X;`,
  ]) {
    expect(findings({ "codec/index.ts": text }), text).toContain("codec/index.ts:1 layer");
  }
});

test("folders of one layer do not import each other", () => {
  expect(findings({ "membership/index.ts": `import "../messaging/index.ts";` })).toEqual([
    "membership/index.ts:1 sibling",
  ]);
  expect(findings({ "sim/index.ts": `import "../platform/index.ts";` })).toEqual([
    "sim/index.ts:1 sibling",
  ]);
});

test("a folder without a layer is a finding, once", () => {
  expect(
    findings({ "utils/a.ts": "export {};", "kernel/index.ts": `import "../utils/a.ts";` }),
  ).toContain("utils/a.ts:1 unknown-folder");
});

test("a circle through import() is a finding, as a value and as a type", () => {
  for (const text of [`void import("./index.ts");`, `type X = import("./index.ts").X;`]) {
    expect(findings({ "kernel/time.ts": text }), text).toEqual(["kernel/time.ts:1 cycle"]);
  }
});

test("a file that no entry leads to is dead, and so is what only it uses", () => {
  const dead = { "codec/old.ts": `import "./older.ts";`, "codec/older.ts": "export {};" };
  expect(findings(dead)).toEqual(["codec/old.ts:1 dead-file", "codec/older.ts:1 dead-file"]);
});

test("tests keep nothing alive and may import anything", () => {
  const tests = {
    "codec/a.test.ts": `import "node:fs"; import "vitest"; import "../sim/index.ts"; import "./old.ts";`,
    "codec/test/support.ts": `import "../../platform/index.ts";`,
  };
  expect(findings(tests)).toEqual([]);
  expect(findings({ ...tests, "codec/old.ts": "export {};" })).toEqual([
    "codec/old.ts:1 dead-file",
  ]);
});

test("an import in a comment or a string is none", () => {
  const text = `// import "../sim/index.ts";\nexport const s = 'import "../sim/index.ts"';`;
  expect(findings({ "codec/index.ts": text })).toEqual([]);
});

test("a command loads what it needs when it runs, and not with the help", () => {
  const command = (text: string) =>
    checkLayers(
      new Map([
        ["bin.ts", `import "./commands/members.ts";`],
        ["commands/members.ts", text],
        ["commands/command.ts", "export {};"],
        ["client/agent-client.ts", "export {};"],
      ]),
      agent,
    )
      .filter(({ rule }) => rule !== "dead-file")
      .map(({ file, line, rule }) => `${file}:${line} ${rule}`);
  expect(command(`import "./command.ts"; import "@hearsay/terminal";`)).toEqual([]);
  expect(command(`import type { AgentClient } from "../client/agent-client.ts";`)).toEqual([]);
  expect(command(`export const x = () => import("../client/agent-client.ts");`)).toEqual([]);
  for (const text of [
    `import { AgentClient } from "../client/agent-client.ts";`,
    `export * from "../client/agent-client.ts";`,
    `import * as z from "zod";`,
  ]) {
    expect(command(text), text).toEqual(["commands/members.ts:1 eager"]);
  }
});

test("a part of a package has layers of its own, and leaves all other imports to the package", () => {
  const tree = new Map([
    ["index.ts", `export * from "./world/world.ts";`],
    ["world/world.ts", `import "../../kernel/index.ts"; import "../time/timeline.ts";`],
    ["time/timeline.ts", `import "../world/world.ts";`],
  ]);
  expect(checkLayers(tree, simulator).map(({ file, rule }) => `${file} ${rule}`)).toEqual([
    "time/timeline.ts layer",
  ]);
});

test("protocols of one group are folders of their own", () => {
  const tree = new Map([
    ["gossip/maps/protocol/index.ts", `import "../crdt/index.ts";`],
    ["gossip/crdt/index.ts", `import "../anti-entropy/index.ts";`],
    ["gossip/anti-entropy/index.ts", "export {};"],
  ]);
  expect(checkLayers(tree, library).map(({ file, rule }) => `${file} ${rule}`)).toEqual([
    "gossip/crdt/index.ts sibling",
  ]);
});
