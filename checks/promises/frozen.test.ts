import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { baselinesFolder } from "./baseline.mjs";
import { duplicates, filesIn, freeze, frozenFiles, writeFiles } from "./frozen.mjs";

const filesOf = (texts: Record<string, string>) =>
  new Map(Object.entries(texts).map(([path, text]) => [path, Buffer.from(text)]));

const FIRST = filesOf({ "a/same": "same", changed: "1", dropped: "x", "node.recording": "inputs" });
const SECOND = filesOf({ "b/moved": "same", changed: "2", "node.recording": "inputs" });

function twoVersions(): string {
  const top = mkdtempSync(join(tmpdir(), "hearsay-frozen-"));
  onTestFinished(() => rmSync(top, { recursive: true }));
  writeFiles(filesOf({ "baselines/copies.json": "{}" }), top);
  freeze("baselines/1.0", FIRST, top);
  freeze("baselines/1.0.1", SECOND, top);
  return top;
}

test("each frozen file is stored once", () => {
  expect(duplicates(), "store these files with `freeze` of frozen.mjs").toEqual([]);
});

test("only the packages of one release are kept", () => {
  const tarballs = [...filesIn(baselinesFolder).keys()].filter((path) => path.endsWith(".tgz"));
  expect(tarballs.filter((path) => !/^packages\/[a-z-]+\.tgz$/u.test(path))).toEqual([]);
});

test("a version stores only new contents, and reads back with exactly its own files", () => {
  const top = twoVersions();
  expect([...filesIn(join(top, "baselines/1.0.1")).keys()]).toEqual(["changed"]);
  expect(frozenFiles("baselines/1.0", top)).toEqual(FIRST);
  expect(frozenFiles("baselines/1.0.1", top)).toEqual(SECOND);
  expect(() => frozenFiles("baselines/2.0", top)).toThrow("has no frozen files");
});

test("copies survive when the folder of their originals is replaced", () => {
  const top = twoVersions();
  freeze("baselines/1.0", filesOf({ "a/same": "other" }), top);
  expect(frozenFiles("baselines/1.0.1", top)).toEqual(SECOND);
});

test("a duplicate is found in another folder, even if the original is compressed", () => {
  const top = twoVersions();
  writeFiles(filesOf({ "snapshots/again": "inputs" }), top);
  expect(duplicates(top)).toEqual([["baselines/1.0/node.recording", "snapshots/again"]]);
});
