/** How real programs with the shared node exit. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { TestProcess } from "../../../../terminal/src/test/test-process.ts";

const PROGRAM = join(import.meta.dirname, "test/drains-at-signal.mjs");
const POSTPONED =
  "process.exit() returns and takes effect later, because the node must first finish handing over its maps";

test.skipIf(process.platform === "win32").each<[string, string, string[], unknown]>([
  ["serves on", "keeps its node until the process is idle", ["200", "left"], 0],
  ["works on", "keeps its node without an HTTP server", ["worked", "left"], 0],
  ["exits", "does so at once, and still leaves", ["left"], 0],
  ["exits twice", "keeps the first status, and is warned once", [POSTPONED, "left"], 0],
  ["spins", "around process.exit() exits at the timeout", [POSTPONED], 0],
  ["closes its server in a hook", "exits", ["left"], 0],
  ["has a hook and serves on", "keeps its node after the hook", ["200", "left"], 0],
  ["iterates", "until the node closes exits", ["left"], 0],
  ["holds a lock", "until the node closes exits", ["left"], 0],
  [
    "has no listener",
    "finishes its request, and takes no more",
    ["ECONNREFUSED", "answered", "left"],
    "SIGTERM",
  ],
  ["writes on a timer", "is terminated by the signal, and not by a rejection", ["left"], "SIGTERM"],
  ["owns its process", "keeps process.exit and its server", ["true", "left", "200"], 0],
  ["is a script", "finishes its calls after unref(), and closes", ["answered", "closed"], 0],
])("a program that %s %s", async (program, _, expected, end) => {
  const folder = mkdtempSync(join(tmpdir(), "hearsay-drain-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const env = { ...process.env, TMPDIR: folder, HEARSAY_DISCOVERY: "local" };
  const line = [process.execPath, "--no-warnings", PROGRAM, program];
  const child = new TestProcess(line, { env, showsErrors: true }).killedBy(onTestFinished);
  await child.ended;
  expect([child.lines, child.status]).toEqual([expected, end]);
});
