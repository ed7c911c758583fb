import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { runnableBlocks } from "../packages/examples.mjs";
import { changedGuides, removeUnchanged } from "./manual.mjs";

const block = (code: string, kind = "js run"): string => `\`\`\`${kind}\n${code}\n\`\`\`\n`;

function manualWith(files: Record<string, string>): string {
  const top = mkdtempSync(join(tmpdir(), "hearsay-manual-"));
  onTestFinished(() => rmSync(top, { recursive: true }));
  for (const folder of ["docs", "examples"]) mkdirSync(join(top, folder));
  for (const [path, text] of Object.entries(files)) writeFileSync(join(top, path), text);
  return top;
}

test("an example runs if it is gone, or if its code or its output has changed", () => {
  const same = { "examples/output.ts": "1", "examples/same.out": "1" };
  const old = manualWith({
    ...same,
    "examples/code.ts": "1",
    "examples/gone.ts": "1",
    "examples/output.out": "1",
    "examples/same.ts": "// A comment.\n1",
  });
  const changed = { "examples/code.ts": "2", "examples/output.out": "2" };
  removeUnchanged(old, manualWith({ ...same, ...changed, "examples/same.ts": "1" }));
  const left = readdirSync(join(old, "examples")).filter((file) => file.endsWith(".ts"));
  expect(left.toSorted()).toEqual(["code.ts", "gone.ts", "output.ts"]);
});

test("a block runs unless some page still has it", () => {
  const old = manualWith({ "docs/a.md": block("moved()") + block("gone()") });
  removeUnchanged(old, manualWith({ "docs/b.md": block("moved()") }));
  const left = runnableBlocks(readFileSync(join(old, "docs/a.md"), "utf8"));
  expect(left).toEqual([{ line: 4, code: "gone()\n" }]);
});

test("a guide runs if one of its steps has changed, but not for new prose", () => {
  const guide = (output: string) =>
    new Map([["docs/guides/a.md", block("run()") + block(output, "text output")]]);
  const reworded = new Map([...guide("1")].map(([path, text]) => [path, `Prose.\n${text}`]));
  expect(changedGuides(guide("1"), reworded)).toEqual([]);
  expect(changedGuides(guide("1"), guide("2"))).toHaveLength(1);
});
