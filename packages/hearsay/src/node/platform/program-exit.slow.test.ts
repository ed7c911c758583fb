/** A real process whose signal handler calls `process.exit()`. */
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { TestProcess } from "../../../../terminal/src/test/test-process.ts";

const PROGRAM = join(import.meta.dirname, "test/exits-after-signal.mjs");
const POSTPONED = "process.exit() returns and takes effect later\nclosed";
const WARNING = "the process exits before its node has closed";

test.skipIf(process.platform === "win32").each<[string, number, string, string]>([
  ["a framework's exit closes the node first", 0, "framework", POSTPONED],
  ["a framework's exit waits for a node that is closing", 143, "framework explicit", POSTPONED],
  ["a framework's exit works after the node has closed", 0, "framework awaits-close", "closed"],
  ["an exit that reports a failure does not wait", 1, "framework", WARNING],
  ["another program exits at once, with a warning", 0, "explicit", WARNING],
  ["a program that closes its node gets no warning", 0, "awaits-close", "closed"],
])("%s, and the status is %i", async (_, status, traits, last) => {
  const line = [process.execPath, PROGRAM, String(status), ...traits.split(" ")];
  const child = new TestProcess(line).killedBy(onTestFinished);
  child.onLine((text) => text === "ready" && child.kill("SIGTERM"));
  expect(await child.ended).toEqual({ status, signal: null });
  expect(child.lines).toEqual(["ready", ...last.split("\n")]);
});
