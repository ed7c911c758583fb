/** What macOS and Windows need of snapshots, as far as Linux can play it. */
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { DirectoryLock } from "./directory-lock.ts";
import { SnapshotFiles } from "./snapshot-files.ts";

let top: string;
beforeEach(() => void (top = mkdtempSync(join(tmpdir(), "hearsay-systems-"))));
afterEach(() => rmSync(top, { recursive: true }));

test("where case is folded, Flags and flags have files of their own, and an older file is taken over", async () => {
  const older = new SnapshotFiles(top, false);
  for (const byte of [1, 2]) await older.write("Flags/ä", [Uint8Array.of(byte)]);
  await older.close();
  const files = new SnapshotFiles(top, true);
  await files.write("flags/ä", [Uint8Array.of(3)]);
  expect(await files.maps()).toEqual(["Flags/ä", "flags/ä"]);
  const read = [files.readPrevious("Flags/ä"), files.read("Flags/ä"), files.read("flags/ä")];
  expect((await Promise.all(read)).map((bytes) => bytes?.[0])).toEqual([1, 2, 3]);
  await files.close();
  expect(new Set(readdirSync(top).map((file) => file.toLowerCase())).size).toBe(3);
});

test("without /proc, a directory with a long path has a lock too", async () => {
  const directory = join(top, "long".repeat(40));
  mkdirSync(directory);
  const [first, second] = [
    new DirectoryLock(directory, false),
    new DirectoryLock(directory, false),
  ];
  expect([await first.acquire(), await second.acquire()]).toEqual(["held", "taken"]);
  first.release();
  expect(await second.acquire()).toBe("held");
  second.release();
});
