import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { DirectoryLock } from "./directory-lock.ts";

let directory: string;
let locks: DirectoryLock[] = [];
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "hearsay-"));
});
afterEach(() => {
  for (const lock of locks) lock.release();
  locks = [];
  rmSync(directory, { recursive: true });
});

function lockOf(path = directory): DirectoryLock {
  const lock = new DirectoryLock(path);
  locks.push(lock);
  return lock;
}

test("of many that compete at once, one gets the lock", async () => {
  const all = Array.from({ length: 8 }, () => lockOf());
  for (let round = 0; round < 5; round++) {
    const outcomes = await Promise.all(all.map((lock) => lock.acquire()));
    expect(outcomes.filter((outcome) => outcome === "held")).toHaveLength(1);
    expect(outcomes.filter((outcome) => outcome === "taken")).toHaveLength(7);
    for (const lock of all) lock.release();
    expect(readdirSync(directory)).toEqual([]);
  }
});

test("a competitor that gives up while it is asked does not hold the lock", async () => {
  const competitor = createServer((socket) => {
    socket.destroy();
    competitor.close();
  });
  await new Promise<void>((resolve) => {
    competitor.listen(join(directory, ".lock-000000000000"), resolve);
  });
  expect(await lockOf().acquire()).toBe("held");
});

test("a process that was killed leaves a socket, but no lock", async () => {
  const socket = join(directory, ".lock-000000000000");
  const program = `require("node:net").createServer().listen(${JSON.stringify(socket)}, () => process.kill(process.pid, "SIGKILL"))`;
  spawnSync(process.execPath, ["-e", program]);
  expect(readdirSync(directory)).toEqual([".lock-000000000000"]);
  expect(await lockOf().acquire()).toBe("held");
  expect(readdirSync(directory)).toHaveLength(1);
});

test.runIf(process.platform === "linux")("a directory with a long path has a lock", async () => {
  const path = join(directory, "x".repeat(100), "y".repeat(100));
  mkdirSync(path, { recursive: true });
  expect([await lockOf(path).acquire(), await lockOf(path).acquire()]).toEqual(["held", "taken"]);
});

test.runIf(process.platform === "linux")("workers of node:cluster hold it themselves", () => {
  const path = join(directory, "x".repeat(100));
  const program = join(import.meta.dirname, "test", "lock-in-workers.mjs");
  const { stdout } = spawnSync(process.execPath, [program, path], { encoding: "utf8" });
  expect(stdout).toBe("written\nERR_SNAPSHOT\n");
});

test("a directory that is not there has none", async () => {
  expect(await lockOf(join(directory, "missing")).acquire()).toBe("unguarded");
});
