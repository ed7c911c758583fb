/** Each rule of the repository that .oxlintrc.json holds fires on a planted fault, and only there. */
import { spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { root } from "./sources.mjs";

const GLOBALS =
  "Date performance setTimeout setInterval setImmediate queueMicrotask console process Buffer globalThis fetch MessageChannel";
const SIMULATOR = `export * from "../../../simulator/src/a.ts";`;

type Planted = readonly [file: string, text: string, rule?: string];

/** Paths start at `packages/`; `~` is the library's `src`. */
const planted: readonly Planted[] = [
  ["pages/src/a.tsx", `export * from "./b.ts";`, "no-cycle"],
  ["pages/src/b.ts", `export * from "./a.tsx";`, "no-cycle"],
  [
    "~/core/kernel/type-a.ts",
    `import type { B } from "./type-b.ts"; export type A = B[];`,
    "no-cycle",
  ],
  [
    "~/core/kernel/type-b.ts",
    `import type { A } from "./type-a.ts"; export type B = A[];`,
    "no-cycle",
  ],
  ["lab/src/self.ts", `import "./self.ts";`, "no-cycle"],
  ["lab/src/self.ts", `import "./self.ts";`, "no-self-import"],

  ["~/core/kernel/builtin.ts", `import "node:net";`, "no-restricted-imports"],
  ["~/entry/later.ts", `void import("node:net");`, "no-restricted-imports"],
  ["simulator/src/package.ts", `import "left-pad";`, "no-restricted-imports"],
  ["~/runtime/platform/package.ts", `import "fs";`, "no-restricted-imports"],
  ["~/runtime/platform/builtin.ts", `import "node:fs/promises";`],
  ["~/core/codec/support.ts", `import "./test/bytes.ts";`, "no-restricted-imports"],
  ["~/runtime/platform/support.ts", `import "./test/bytes.ts";`, "no-restricted-imports"],
  ["agent/src/support.ts", `import "@hearsay/terminal/test/processes";`, "no-restricted-imports"],
  ["~/core/codec/test/free.ts", `import "node:fs"; import "../test/bytes.ts"; Date.now();`],

  ["~/gossip/node/api/simulated.ts", SIMULATOR, "no-restricted-imports"],
  ["~/runtime/platform/simulated.ts", SIMULATOR, "no-restricted-imports"],
  ["~/entry/sim.ts", SIMULATOR],
  ["~/gossip/node/api/a.test.ts", SIMULATOR],

  ...GLOBALS.split(" ").map((name): Planted => [
    `simulator/src/${name}.ts`,
    `export const a = ${name};`,
    "no-restricted-globals",
  ]),
  ["~/core/kernel/random.ts", "Math.random();", "no-restricted-properties"],
  ["~/core/kernel/log.ts", "export const { log } = Math;", "no-restricted-properties"],
  ["~/core/kernel/locale.ts", `"a".localeCompare("b");`, "no-restricted-properties"],
  ["~/core/kernel/exact.ts", "export const a = { process: Math.sqrt(2) };"],
  ["~/runtime/platform/clock.ts", "export const a = Date.now() + Math.random();"],
];

const pathOf = (file: string) => `packages/${file.replace("~", "hearsay/src")}`;

test("oxlint finds circles, forbidden imports and banned globals", ({ onTestFinished }) => {
  const cwd = mkdtempSync(join(tmpdir(), "hearsay-lint-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  copyFileSync(join(root, ".oxlintrc.json"), join(cwd, ".oxlintrc.json"));
  for (const [file, text] of planted) {
    mkdirSync(dirname(join(cwd, pathOf(file))), { recursive: true });
    writeFileSync(join(cwd, pathOf(file)), text);
  }
  const args = [join(root, "node_modules/oxlint/bin/oxlint"), "--format=unix"];
  const { stdout } = spawnSync(process.execPath, args, { cwd, encoding: "utf8" });
  const found = Array.from(
    stdout.matchAll(/^(packages[^:]+):.*\(([a-z-]+)\)\]$/gmu),
    ([, file = "", rule]) => `${file.replaceAll("\\", "/")} ${rule}`,
  );
  const expected = planted.flatMap(([file, , rule]) => (rule ? [`${pathOf(file)} ${rule}`] : []));
  expect(found.toSorted()).toEqual(expected.toSorted());
});
