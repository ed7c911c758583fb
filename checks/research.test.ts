import { expect, test } from "vitest";
import { checkResearch } from "./research.mjs";

const sound = {
  "overlay/view.ts": `export class View {}`,
  "overlay/research/graph.ts": `export const ring = 1; export interface Graph {}`,
  "overlay/research/cyclon.ts": `export class Cyclon {}`,
  "overlay/index.ts": `export * from "./view.ts";
    export * from "./research/graph.ts";
    export { Cyclon as Sampling } from "./research/cyclon.ts";`,
  "runtime/index.ts": `export { ring as circle } from "../overlay/index.ts";`,
  "runtime/node.ts": `import { View } from "../overlay/index.ts";`,
  "runtime/node.test.ts": `import { ring } from "../overlay/index.ts";`,
  "sim/crowd.ts": `import { ring } from "../overlay/index.ts";`,
  "entry/overlay.ts": `export { ring, View } from "../overlay/index.ts";`,
};

const treeOf = (files: Record<string, string>) => new Map(Object.entries(files));

test("tests, the simulator and entry points may take research code, and all may take the rest", () => {
  expect(checkResearch(treeOf(sound))).toEqual([]);
});

test.each([
  [`import { View, ring as r } from "../overlay/index.ts";`, "ring"],
  [`import { Sampling } from "../overlay/index.ts";`, "Sampling"],
  [`import type { Graph } from "../overlay/index.ts";`, "Graph"],
  [`export { ring } from "../overlay/index.ts";`, "ring"],
  [`import { circle } from "../runtime/index.ts";`, "circle"],
  [`import * as overlay from "../overlay/index.ts";`, "ring, Graph, Sampling"],
  [`await import("../overlay/index.ts");`, "ring, Graph, Sampling"],
])("production code may not say %s", (text, names) => {
  expect(checkResearch(treeOf({ ...sound, "node/udp.ts": `\n${text}` }))).toEqual([
    {
      file: "node/udp.ts",
      line: 2,
      rule: "research",
      message: expect.stringContaining(`takes ${names} of`),
    },
  ]);
});

test("another package may not take research code from a subpath", () => {
  const adapters = treeOf({
    "good.ts": `import { View } from "hearsay/overlay"; import { ring } from "./overlay/index.ts";`,
    "bad.ts": `import { ring } from "hearsay/overlay";`,
  });
  expect(checkResearch(treeOf(sound), adapters).map(({ file }) => file)).toEqual(["bad.ts"]);
});
