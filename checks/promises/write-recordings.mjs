/**
 * Writes sample recordings with the code of a given commit. Later commits use them to prove that
 * they can still show that version of the format. README.md in this folder explains when and how to
 * run this script.
 * @module
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { gzipSync } from "node:zlib";
import { startAgent } from "./agent.mjs";
import { until } from "./programs/shared.mjs";
import { RECORDINGS, recordWorld } from "./recordings.mjs";
import { samplesFolder } from "./samples.mjs";

const [checkout] = process.argv.slice(2);
if (checkout === undefined) {
  throw new Error("usage: node write-recordings.mjs CHECKOUT");
}
/**
 * A checkout has its own packages in `node_modules`, just like a project that has installed them.
 */
const project = { folder: resolve(checkout), manifests: [] };
const work = mkdtempSync(join(tmpdir(), "hearsay-recordings-"));
try {
  symlinkSync(join(project.folder, "node_modules"), join(work, "node_modules"), "junction");
  await recordNode(work);
  const folder = join(samplesFolder, "recordings", await recordWorld(project, work));
  mkdirSync(folder, { recursive: true });
  for (const file of RECORDINGS) {
    writeFileSync(join(folder, `${file}.gz`), gzipSync(readFileSync(join(work, file))));
  }
  process.stdout.write(`${folder}: written\n`);
} finally {
  rmSync(work, { recursive: true });
}

/**
 * Runs an agent that writes a recording with every kind of activity.
 * @param {string} folder
 */
async function recordNode(folder) {
  const [first, second] = [17, 34].map((byte) => Buffer.alloc(32, byte).toString("base64"));
  const files = ["--keyring", "keyring.json", "--record", "node.recording"];
  const a = await startAgent(project, "a", ["--encrypt", `${first}`, ...files], folder);
  const others = ["--encrypt", `${second}`, "--encrypt", `${first}`, "--join", a.address];
  await a.ask("/v1/keys", { key: second });
  const { keys } = await a.ask("/v1/keys");
  await a.ask("/v1/keys/primary", { fingerprint: keys[1].fingerprint }, "PUT");
  const [b, c] = [await startAgent(project, "b", others), await startAgent(project, "c", others)];
  const stateOf = async (/** @type {string} */ name) => {
    const { members } = await a.ask("/v1/members");
    return members.find((/** @type {any} */ member) => member.name === name)?.state;
  };
  await until("all are there", async () => (await stateOf("b")) && (await stateOf("c")));
  await a.ask("/v1/tags", { tags: { role: "db" } }, "PUT");
  await b.ask("/v1/topics/prices", { cents: 250 });
  await a.ask("/v1/topics/prices", { cents: 260 });
  await a.ask("/v1/maps/flags/keys/dark?copies=1", true, "PUT");
  await b.ask("/v1/counters/hits?copies=1", { amount: 5 });
  await c.ask("/v1/sets/tags/elements/new?copies=1", undefined, "PUT");
  await a.ask("/v1/state/keys/zone", "eu-1", "PUT");
  await c.end("SIGKILL");
  await until("a crash is seen", async () => (await stateOf("c")) === "dead");
  await b.ask("/v1/leave", undefined, "POST");
  await until("a leave is seen", async () => (await stateOf("b")) === "left");
  await a.end("SIGTERM");
  await b.end("SIGTERM");
}
