/** On Linux, abstract sockets stand in for the pipes of Windows: a name has one listener, and ends with its process. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { PipeLock } from "./pipe-lock.ts";

describe.runIf(["linux", "win32"].includes(process.platform))("the lock on Windows", () => {
  let directory: string;
  let locks: PipeLock[] = [];
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), "hearsay-"));
  });
  afterEach(() => {
    for (const lock of locks) lock.release();
    locks = [];
    rmSync(directory, { recursive: true });
  });

  function lockOf(path = directory): PipeLock {
    const lock = new PipeLock(path, process.platform === "linux" ? "\0" : undefined);
    locks.push(lock);
    return lock;
  }

  test("goes to one of many that compete at once, and is free after its release", async () => {
    const all = Array.from({ length: 4 }, () => lockOf());
    for (let round = 0; round < 3; round++) {
      const outcomes = await Promise.all(all.map((lock) => lock.acquire()));
      expect(outcomes.toSorted()).toEqual(["held", "taken", "taken", "taken"]);
      for (const lock of all) lock.release();
    }
  });

  test("is for one directory, by whatever path", async () => {
    const [first, second, link] = [
      join(directory, "a"),
      join(directory, "b"),
      join(directory, "c"),
    ];
    for (const path of [first, second]) mkdirSync(path);
    symlinkSync(first, link, "junction");
    const outcomes = [];
    for (const path of [first, link, second, join(directory, "missing")]) {
      outcomes.push(await lockOf(path).acquire());
    }
    expect(outcomes).toEqual(["held", "taken", "held", "unguarded"]);
  });
});
