/**
 * One cluster of `detection.mjs`. All members but one run on the near host. The last member, the
 * _victim_, has the far host and a process to itself, and is replaced after each death.
 * @module
 */
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { serve } from "../harness/children.mjs";
import { connectHosts, DROP, filter, lose, REJECT } from "./detection-network.mjs";

const NODES = join(import.meta.dirname, "detection-nodes.mjs");
const [FIRST_PORT, FIRST_RPC_PORT] = [10_000, 20_000];
const SERF_KEY = randomBytes(32).toString("base64");
/** A Node.js process takes about 70 MB, so the nodes of larger clusters share processes. */
const MAX_NEAR_PROCESSES = 9;
/** Gossip updates and raised local health multipliers have faded after this time. */
const REST_MS = 8000;
/** Serf repairs a member list that has missed an update only with its state exchange. */
const TIMEOUT_MS = 240_000;

/** For each running member, the names of the members that it has not declared dead. */
const lists = new Map();
const children = new Set();
let lastFailureAt = 0;
let falseDeaths = 0;
let started = 0;

const COMMANDS = {
  hearsay: (members) => [process.execPath, NODES, JSON.stringify(members)],
  serf: ([{ name, bind, seeds }]) => [
    "serf",
    "agent",
    `-node=${name}`,
    `-bind=${bind}`,
    `-rpc-addr=127.0.0.1:${FIRST_RPC_PORT + started}`,
    `-encrypt=${SERF_KEY}`,
    ...seeds.map((seed) => `-join=${seed}`),
  ],
};

/** Reads the logs, because Serf delays its event handlers to coalesce their events. */
function handleLine(line, defaultObserver) {
  const match = /EventMember(Join|Failed): (\S+)(?: seen by (\S+))?/.exec(line);
  if (match === null) return;
  const [, event, name, observer = defaultObserver] = match;
  if (event === "Join") return void lists.get(observer)?.add(name);
  if (!lists.get(observer)?.delete(name)) return;
  if (lists.has(name)) falseDeaths++;
  else lastFailureAt = performance.now();
}

async function until(what, isSo) {
  for (const end = performance.now() + TIMEOUT_MS; !isSo(); await sleep(50)) {
    if (performance.now() > end) throw new Error(`timed out while waiting until ${what}`);
  }
}

/** Starts a process with `count` members. Their seed is the first member of the cluster. */
async function startProcess({ system, near }, host, count) {
  const members = Array.from({ length: count }, () => {
    const seeds = started === 0 ? [] : [`${near.address}:${FIRST_PORT}`];
    const bind = `${host.address}:${FIRST_PORT + started}`;
    return { name: `node-${started++}`, bind, seeds };
  });
  for (const { name } of members) lists.set(name, new Set());
  const [program, ...args] = [...host.prefix, ...COMMANDS[system](members)];
  const child = spawn(program, args, { stdio: ["ignore", "pipe", "inherit"] });
  children.add(child);
  const [{ name }] = members;
  child.on("exit", (status, signal) => {
    if (lists.has(name)) throw new Error(`the process of ${name} exited: ${status ?? signal}`);
  });
  createInterface(child.stdout).on("line", (line) => handleLine(line, name));
  await until(`${name} has started`, () => members.every((one) => lists.get(one.name).size > 0));
  return { name, child };
}

async function rest() {
  const isComplete = (list) => list.isSupersetOf(lists);
  await until("all members list each other", () => lists.values().every(isComplete));
  // The random part keeps the faults from having a fixed phase in the probe interval.
  await sleep(REST_MS + 1000 * Math.random());
}

/** Kills the victim, and returns the seconds until the last member has declared it dead. */
async function secondsToDetect({ name, child }) {
  lists.delete(name);
  const killedAt = performance.now();
  child.kill("SIGKILL");
  await until(`all miss ${name}`, () => lists.values().every((list) => !list.has(name)));
  return (lastFailureAt - killedAt) / 1000;
}

async function run({ system, size, trials, outageMs, lossPercent, lossMs }) {
  const { near, far } = await connectHosts();
  const cluster = { system, near };
  const filterBoth = (rules) => [near, far].forEach((host) => filter(host, ...rules));
  const processes = system === "serf" ? size - 1 : Math.min(size - 1, MAX_NEAR_PROCESSES);
  for (let i = 0; i < processes; i++) {
    await startProcess(cluster, near, Math.floor((size - 1 + i) / processes));
  }
  const seconds = { killed: [], lost: [] };
  for (let trial = 0; trial < trials; trial++) {
    for (const [fault, rules] of Object.entries({ killed: [], lost: DROP })) {
      const victim = await startProcess(cluster, far, 1);
      await rest();
      filterBoth(rules);
      seconds[fault].push(await secondsToDetect(victim));
      filterBoth([]);
    }
  }
  const { child } = await startProcess(cluster, far, 1);
  await rest();
  const deaths = { undisturbed: falseDeaths };
  const disturbances = {
    pause: [trials, outageMs, (isOn) => child.kill(isOn ? "SIGSTOP" : "SIGCONT")],
    firewall: [trials, outageMs, (isOn) => filterBoth(isOn ? REJECT : [])],
    loss: [1, lossMs, (isOn) => filterBoth(isOn ? lose(lossPercent) : [])],
  };
  for (const [name, [times, ms, toggle]] of Object.entries(disturbances)) {
    falseDeaths = 0;
    for (let i = 0; i < times; i++) {
      toggle(true);
      await sleep(ms);
      toggle(false);
      await rest();
    }
    deaths[name] = falseDeaths;
  }
  return { seconds, deaths };
}

process.on("exit", () => children.forEach((child) => child.kill("SIGKILL")));
for (const event of ["SIGINT", "disconnect"]) process.on(event, () => process.exit(0));
serve({ run });
