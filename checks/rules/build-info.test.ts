import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { root } from "../../scripts/bootstrap.mjs";
import { discardStaleBuildInfo } from "../../scripts/build-info.mjs";

const clone = mkdtempSync(join(tmpdir(), "hearsay-build-info-"));
afterAll(() => rmSync(clone, { recursive: true }));

function write(file: string, text: string): void {
  mkdirSync(dirname(join(clone, file)), { recursive: true });
  writeFileSync(join(clone, file), text);
}

function compile(): string {
  const args = [join(root, "node_modules/typescript/bin/tsc"), "-b", "a"];
  return spawnSync(process.execPath, args, { cwd: clone, encoding: "utf8" }).stdout;
}

function keepsState(): boolean {
  const file = join(clone, "a/build/a.tsbuildinfo");
  expect(existsSync(file)).toBe(true);
  discardStaleBuildInfo(clone);
  return existsSync(file);
}

test("the compiler's state is kept only after a successful build, and until the next install", () => {
  const compilerOptions = {
    composite: true,
    lib: ["es5"],
    outDir: "build",
    tsBuildInfoFile: "build/a.tsbuildinfo",
  };
  write("package.json", JSON.stringify({ workspaces: ["a"] }));
  write("a/tsconfig.json", JSON.stringify({ compilerOptions }));
  write("a/index.ts", 'export { name } from "framework";');
  expect(compile()).toContain("Cannot find module 'framework'");
  expect(keepsState()).toBe(false);

  write("node_modules/framework/index.d.ts", "export declare const name: string;");
  expect(compile()).toBe("");
  expect(keepsState()).toBe(true);

  const later = new Date(Date.now() + 60_000);
  write("node_modules/.package-lock.json", "{}");
  utimesSync(join(clone, "node_modules/.package-lock.json"), later, later);
  expect(keepsState()).toBe(false);
});
