/**
 * Uses the packages of a baseline to write every kind of file that users keep, and records what the
 * files contain.
 * @module
 */
import { cpSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, run } from "../gate/programs.mjs";
import { startAgent } from "./agent.mjs";
import { commandOf, copyPrograms, runProgram } from "./baseline.mjs";
import { until } from "./programs/shared.mjs";

/** @typedef {import("./baseline.mjs").Project} Project */

/** Scenarios for the features that the repository's own scenario files do not cover. */
const stories = {
  "maps.scenario": `cluster a b c preset=local seed=3 maps=on\nset a x=1 y=2\nrun 1s\ndelete b x\nrun 5s\nmaps`,
  "conflicts.scenario": `cluster a b c preset=local seed=4 maps=observed-remove\nset a x=1\nset b x=2\nrun 5s\nmaps`,
  "set.scenario": `cluster a b c preset=local seed=5 maps=set\nset a x=1\nkill b\nrun 5s\nrestart b with memory\nrun 10s\nmaps`,
  "counter.scenario": `cluster a b c preset=local seed=6 maps=counter\nset a x=5\nset b x=7\nrun 5s\nmaps`,
  "state.scenario": `cluster a b c preset=local seed=7 state=on\ntell a b\nrun 10s\nstate`,
  "gems.scenario": `cluster a b c d preset=local seed=8 detector=gems\nkill d\nrun 10s\njudgements`,
  "phi.scenario": `cluster a b c d preset=local seed=9 detector=phi\nkill d\nrun 10s\njudgements`,
  "heartbeat.scenario": `cluster a b c d preset=local seed=10 detector=heartbeat\nkill d\nrun 10s\njudgements`,
  "aggregates.scenario": `cluster a b c d preset=local seed=11 aggregates=on\nrun 20s\naggregates`,
};

/** This scenario is left out, because it takes longer than all the others together. */
const tooLong = "ghosts.scenario";

/** The options of an agent, with the names that they have in a configuration file. */
const configuration = {
  name: "web-1",
  bind: "127.0.0.1:0",
  join: [],
  tag: { role: "web", dc: "east" },
  preset: "local",
  applicationVersions: "2,5,5",
  keyring: "keyring.json",
  verifyIncoming: true,
  verifyOutgoing: true,
  label: "orders",
  allow: ["127.0.0.0/8"],
  compress: true,
  http: "127.0.0.1:0",
  httpHost: ["agent.example"],
  httpRate: 5000,
  readyMembers: 1,
  record: "new.recording",
  recordBytes: 1_000_000,
  recordPayloads: true,
  snapshots: "maps",
  logLevel: "debug",
  readyJson: true,
};

/**
 * @param {Project} project The project in which the baseline's packages are installed.
 * @param {string} checkout A checkout of the release, from which the scenario files are copied.
 * @param {string} folder The output folder. Its `content.json` lists what the files contain.
 */
export async function writeStored(project, checkout, folder) {
  copyPrograms(project.folder);
  mkdirSync(join(folder, "scenarios"), { recursive: true });
  const maps = await runProgram(project.folder, "write-maps.mjs", [join(folder, "maps")]);
  writeFileSync(join(folder, "agent.json"), `${JSON.stringify(configuration, null, 2)}\n`);

  const scenarios = join(folder, "scenarios");
  const own = join(checkout, "packages", "simulator", "src", "test", "scenarios");
  for (const file of readdirSync(own)) {
    if (file !== tooLong) cpSync(join(own, file), join(scenarios, file));
  }
  for (const [file, text] of Object.entries(stories)) {
    writeFileSync(join(scenarios, file), `${text}\n----\n`);
  }
  const told = await runProgram(project.folder, "run-scenarios.mjs", [scenarios]);
  for (const [file, text] of Object.entries(told)) writeFileSync(join(scenarios, file), text);

  const keys = await record(project, folder);
  const trace = ["sim", "run", "scenarios/crash.scenario", "--trace", "world.recording"];
  const args = [commandOf(project), ...trace];
  const traced = await run(process.execPath, args, { cwd: folder, timeoutMs: 60_000 });
  if (traced.code !== 0) throw new Error(describe(traced));
  writeFileSync(join(folder, "content.json"), `${JSON.stringify({ maps, keys }, null, 1)}\n`);
}

/**
 * Runs an agent that writes a recording with every kind of activity, and a keyring whose key has
 * been rotated.
 * @param {Project} project
 * @param {string} folder
 */
export async function record(project, folder) {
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
  const kept = await a.ask("/v1/keys");
  await a.end("SIGTERM");
  await b.end("SIGTERM");
  return kept.keys;
}
