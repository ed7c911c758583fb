/**
 * The part of `windows.mjs` that runs on Windows, in a project that has the packages installed. Its
 * argument names a scenario, and its exit status is the result. It imports no tools, because their
 * binaries are installed for Linux.
 * @module
 */
import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

const TIMEOUT_MS = 60_000;

const WORKER = `
  import { once } from "node:events";
  import { createNode } from "hearsay";

  const node = createNode();
  await node.start();
  while (node.members().length < 3) await new Promise((resolve) => setTimeout(resolve, 50));
  const runs = node.map("runs");
  await runs.ready();
  runs.watch(({ value }) => console.log("sees run " + value));
  async function job({ signal }) {
    const run = (runs.get("last") ?? 0) + 1;
    console.log("starts run " + run);
    await runs.set("last", run);
    await once(signal, "abort");
  }
  console.log("is watching");
  await once(process.stdin, "data");
  node.single("job", job, { policy: "majority" });`;

/**
 * Collects the output of a process, and also prints it so that a failure report includes it.
 * @param {import("node:child_process").ChildProcessWithoutNullStreams} child
 */
function watched(child) {
  const program = { child, output: "" };
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (text) => {
      program.output += text;
      process.stdout.write(`${child.pid}: ${text}`);
    });
  }
  return program;
}

/** @type {(claim: string, holds: () => boolean) => Promise<void>} */
async function until(claim, holds) {
  const deadline = performance.now() + TIMEOUT_MS;
  while (!holds()) {
    assert.ok(performance.now() < deadline, `timed out waiting until ${claim}`);
    await sleep(50);
  }
}

async function readme() {
  /** @type {import("./guides.mjs").Block[]} */
  const blocks = JSON.parse(readFileSync("readme.json", "utf8"));
  for (const { name, text } of blocks) if (name !== undefined) writeFileSync(name, text);
  process.env["PATH"] = `${dirname(process.execPath)};${process.env["PATH"]}`;
  // Terminals can spell the same folder differently: VS Code uses a lower-case drive letter.
  const folders = [process.cwd(), process.cwd().toLowerCase()];
  const [first] = blocks
    .filter(({ kind }) => kind === "terminal")
    .map(({ text }, index) => watched(spawn(text.trim(), { shell: true, cwd: folders[index] })));
  const expected = blocks.find(({ terminal }) => terminal === 1);
  assert.ok(first && expected, "the README shows a command and its output");
  for (const line of expected.text.trim().split("\n")) {
    // A line begins with an ellipsis if its first word differs between runs.
    const text = line.replace(/^…/u, "");
    await until(`the first terminal prints "${line}"`, () => first.output.includes(text));
  }
}

function demo() {
  const args = ["node_modules/@hearsay/agent/bin/hearsay.js", "demo"];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
  assert.equal(status, 0, stdout + stderr);
  assert.match(stdout, /3 alive, 1 dead, 1 left/u);
}

async function failover() {
  writeFileSync("worker.mjs", WORKER);
  const env = {
    ...process.env,
    HEARSAY_CLUSTER: "failover",
    HEARSAY_SECRET: randomBytes(32).toString("base64"),
  };
  const workers = [1, 2, 3].map(() => watched(spawn(process.execPath, ["worker.mjs"], { env })));
  const printing = (/** @type {string} */ text) =>
    workers.filter(({ output }) => output.includes(text));
  // A watcher sees only later changes, so no job may start before all workers are watching.
  await until("all workers watch the map", () => printing("is watching").length === 3);
  for (const { child } of workers) child.stdin.write("start\n");
  await until("all workers see the first run", () => printing("sees run 1").length === 3);
  assert.equal(printing("starts run").length, 1, "one worker runs the job");
  printing("starts run")[0]?.child.kill("SIGKILL");
  await until("both survivors see the second run", () => printing("sees run 2").length === 2);
  assert.equal(printing("starts run").length, 2, "one survivor takes over");
}

assert.equal(process.platform, "win32");
const scenario = [readme, demo, failover].find(({ name }) => name === process.argv[2]);
assert.ok(scenario, "the argument must be readme, demo or failover");
await scenario();
// The nodes are still running. `windows.mjs` stops any that outlive this process.
process.exit(0);
