import { spawnSync } from "node:child_process";
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  renameSync,
  utimesSync,
} from "node:fs";
import disk from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { DirectoryLock } from "./directory-lock.ts";
import { PipeLock } from "./pipe-lock.ts";

/** Windows has no sockets in directories. */
const isWindows = process.platform === "win32";

let directory: string;
let locks: (DirectoryLock | PipeLock)[] = [];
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

test.skipIf(isWindows)("of many that compete at once, one gets the lock", async () => {
  const all = Array.from({ length: 8 }, () => lockOf());
  for (let round = 0; round < 5; round++) {
    const outcomes = await Promise.all(all.map((lock) => lock.acquire()));
    expect(outcomes.filter((outcome) => outcome === "held")).toHaveLength(1);
    expect(outcomes.filter((outcome) => outcome === "taken")).toHaveLength(7);
    for (const lock of all) lock.release();
    expect(readdirSync(directory)).toEqual([]);
  }
});

test.skipIf(isWindows)(
  "a competitor that gives up while it is asked does not hold the lock",
  async () => {
    const competitor = createServer((socket) => {
      socket.destroy();
      competitor.close();
    });
    await new Promise<void>((resolve) => {
      competitor.listen(join(directory, ".lock-000000000000"), resolve);
    });
    expect(await lockOf().acquire()).toBe("held");
  },
);

test.skipIf(isWindows)("a process that was killed leaves a socket, but no lock", async () => {
  const socket = join(directory, ".lock-000000000000");
  const program = `require("node:net").createServer().listen(${JSON.stringify(socket)}, () => process.kill(process.pid, "SIGKILL"))`;
  spawnSync(process.execPath, ["-e", program]);
  expect(readdirSync(directory)).toEqual([".lock-000000000000"]);
  expect(await lockOf().acquire()).toBe("held");
  expect(readdirSync(directory)).toHaveLength(1);
});

test.skipIf(isWindows).each([
  ["is running", "taken"],
  ["has exited", "held"],
  ["ran before the last boot", "held"],
  ["removes the socket meanwhile", "held"],
])("on macOS, if a socket refuses and its process %s, the lock is %s", async (state, outcome) => {
  const [first, second] = [
    new DirectoryLock(directory, false),
    new DirectoryLock(directory, false),
  ];
  locks.push(second);
  await first.acquire();
  const [name = ""] = readdirSync(directory);
  // The file outlives its listener, and then refuses connections as a full backlog does.
  renameSync(join(directory, name), join(directory, "kept"));
  first.release();
  const { pid } = state === "has exited" ? spawnSync(process.execPath, ["--version"]) : process;
  const socket = join(directory, name.replace(`p${process.pid}`, `p${pid}`));
  renameSync(join(directory, "kept"), socket);
  if (state === "ran before the last boot") utimesSync(socket, 1, 1);
  if (state === "removes the socket meanwhile") {
    const { stat } = disk;
    const spy = vi.spyOn(disk, "stat").mockImplementation((path) => {
      if (path === socket) rmSync(socket);
      return stat(path);
    });
    onTestFinished(() => spy.mockRestore());
  }
  expect(await second.acquire()).toBe(outcome);
});

test.skipIf(isWindows)("a competitor that never answers does not hang a start", async () => {
  const competitor = createServer((socket) => socket.destroy());
  await new Promise<void>((resolve) => {
    competitor.listen(join(directory, ".lock-000000000000"), resolve);
  });
  expect(await lockOf().acquire()).toBe("taken");
  competitor.close();
});

test.skipIf(isWindows)("other users may ask the socket of a lock", async () => {
  await lockOf().acquire();
  const [socket = ""] = readdirSync(directory);
  expect(statSync(join(directory, socket)).mode & 0o002).toBe(0o002);
});

test.skipIf(isWindows)("a stale socket that this user may not open is no lock", () => {
  const socket = join(directory, ".lock-000000000000");
  const program = `require("node:net").createServer().listen(${JSON.stringify(socket)}, () => process.kill(process.pid, "SIGKILL"))`;
  spawnSync(process.execPath, ["-e", program]);
  chmodSync(socket, 0o500);
  chmodSync(directory, 0o1777);
  const writer = join(import.meta.dirname, "test", "lock-of-another-user.mjs");
  const { stdout } = spawnSync(process.execPath, [writer, directory], { encoding: "utf8" });
  expect(stdout).toBe("written\n");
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

// On Linux, abstract sockets stand in for the pipes of Windows: a name has one listener, and ends with its process.
describe.runIf(["linux", "win32"].includes(process.platform))("the lock on Windows", () => {
  function pipeOf(path = directory): PipeLock {
    const lock = new PipeLock(path, process.platform === "linux" ? "\0" : undefined);
    locks.push(lock);
    return lock;
  }

  test("goes to one of many that compete at once, and is free after its release", async () => {
    const all = Array.from({ length: 4 }, () => pipeOf());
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
      outcomes.push(await pipeOf(path).acquire());
    }
    expect(outcomes).toEqual(["held", "taken", "held", "unguarded"]);
  });
});
