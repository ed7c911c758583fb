/** The programs from conda-forge that the gate runs find planted faults. */
import { spawnSync } from "node:child_process";
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { lacksProgram } from "../../scripts/gate.mjs";
import { root } from "./sources.mjs";

const lacks = (program: string) => lacksProgram(program, program, "conda-forge");

test.skipIf(lacks("lychee"))("lychee finds links and anchors that lead nowhere", (context) => {
  const cwd = mkdtempSync(join(tmpdir(), "hearsay-links-"));
  context.onTestFinished(() => rmSync(cwd, { recursive: true }));
  copyFileSync(join(root, "lychee.toml"), join(cwd, "lychee.toml"));
  writeFileSync(join(cwd, "b.md"), "# Hello, `world`!\n");
  const holds = (text: string) => {
    writeFileSync(join(cwd, "a.md"), text);
    return spawnSync("lychee", ["."], { cwd }).status === 0;
  };
  expect(holds("[b](b.md#hello-world) `[code](gone.md)`")).toBe(true);
  const broken = [
    "[x](gone.md)",
    "![x](gone.png)",
    "[x]\n\n[x]: gone.md",
    "[x](b.md#no)",
    "[x](#no)",
  ];
  expect(broken.filter(holds)).toEqual([]);
});

test.skipIf(lacks("actionlint"))("actionlint finds a job that needs an unknown one", () => {
  const input = "on: push\njobs:\n  a: { needs: b, runs-on: ubuntu-latest, steps: [run: ls] }\n";
  const { status, stdout } = spawnSync("actionlint", ["-"], { input, encoding: "utf8" });
  expect([status, stdout]).toEqual([1, expect.stringContaining("[job-needs]")]);
});
