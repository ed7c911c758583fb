import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { compressedKb, entryPoints, unwanted } from "./tarballs.mjs";

const misfits = (...files: string[]) => unwanted(files);

test("what the build wrote and the papers of a package are wanted", () => {
  const files = ["dist/index.js", "dist/index.js.map", "dist/index.d.ts", "dist/kernel/time.js"];
  expect(misfits(...files, "LICENSE", "README.md", "package.json")).toEqual([]);
});

test.each([
  ["dist/kernel/time.test.js", "a test"],
  ["dist/kernel/test/clock.js", "a test"],
  ["dist/core.tsbuildinfo", "the compiler's notes"],
])("%s is %s and unwanted", (file, reason) => {
  expect(misfits(file)).toEqual([expect.stringContaining(`${file}: ${reason}`)]);
});

test("entry points are named as a user imports them", () => {
  const exports = { ".": {}, "./kernel": {}, "./package.json": "./package.json" };
  expect(entryPoints({ name: "hearsay", version: "1.0.0", exports })).toEqual([
    "hearsay",
    "hearsay/kernel",
  ]);
});

test("the size of a page is that of its compressed files", () => {
  const folder = mkdtempSync(join(tmpdir(), "hearsay-page-"));
  try {
    writeFileSync(join(folder, "a.js"), "a".repeat(100_000));
    expect(compressedKb(folder)).toBeLessThan(1);
    writeFileSync(join(folder, "b.js"), randomBytes(100_000));
    expect(compressedKb(folder)).toBeGreaterThan(100);
  } finally {
    rmSync(folder, { recursive: true });
  }
});
