/**
 * Measures how much more each CLI command costs than an empty Node.js process.
 *
 *     npm run build && node bench/startup/cli.mjs [rounds=25] [command…]
 *
 *     node bench/startup/cli.mjs 50 members "kv get"
 *
 * Every round runs each command once, directly after `node -e 0`, so that both run under the same
 * load. A figure is the median of the differences within these pairs, in the time until exit and in
 * CPU time. While other programs are running, only the CPU time and its ratio to the CPU time of an
 * empty process are meaningful. This program starts two agents on loopback, and commands that need
 * an agent use the first one. `cli-floor.cjs` is the minimal program that gives the floor.
 * @module
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { reportGoal } from "../harness/goals.mjs";
import { digits, median, printMachine, spread, table } from "../harness/measure.mjs";

const PROGRAM = fileURLToPath(new URL("../../packages/agent/bin/hearsay.js", import.meta.url));

const REPORT_CPU = fileURLToPath(new URL("cpu-at-exit.cjs", import.meta.url));

const FLOOR = fileURLToPath(new URL("cli-floor.cjs", import.meta.url));

/** A ping in memberlist's wire format. */
const PACKET = "0082a55365714e6f01a44e6f6465a162";

/**
 * Some commands are left out: `leave` would shut down the agent, and `agent`, `monitor`,
 * `subscribe` and `demo` run until they get a signal.
 */
const COMMANDS = [
  "--version",
  "--help",
  "members",
  "members --json",
  "explain one",
  "join ADDRESS",
  "tags --set role=web",
  "info",
  "publish prices 12",
  "topics",
  "overlay",
  "aggregate",
  "kv set flags checkout new",
  "kv get flags checkout",
  "kv list flags",
  "counter add visits",
  "set add names ann",
  "state set zone eu-1",
  "state list",
  "keys list",
  "doctor",
  `decode ${PACKET}`,
  "keygen",
  "sim --help",
  "papers --help",
  "experiment --help",
  "replay --help",
];

const [rounds = "25", ...asked] = process.argv.slice(2);
const commands = COMMANDS.filter(
  (command) => asked.length === 0 || asked.some((name) => command.startsWith(name)),
);

const agents = [await startAgent("one"), await startAgent("two")];
const [agent, peer] = agents;
try {
  printMachine();
  await runOnce([PROGRAM, "kv", "set", "flags", "checkout", "new"]);
  await measure();
} finally {
  for (const { child } of agents) {
    child.kill("SIGTERM");
    await once(child, "exit");
  }
}

async function measure() {
  const pairs = new Map(commands.map((command) => [command, []]));
  const floor = [];
  for (let round = 0; round < Number(rounds); round++) {
    floor.push((await runOnce([FLOOR])).ms);
    for (const [command, measured] of pairs) {
      const empty = await runOnce(["-e", "0"]);
      const args = command.replace("ADDRESS", peer.address).split(" ");
      measured.push({ empty, full: await runOnce([PROGRAM, ...args]) });
    }
  }
  const all = [...pairs.values()].flat().map(({ empty }) => empty);
  const emptyCpuMs = median(all.map(({ cpuMs }) => cpuMs)).median;
  console.log(`node -e 0: ${spread(all.map(({ ms }) => ms))} ms, CPU ${digits(emptyCpuMs)} ms\n`);
  const rows = [...pairs].map(([command, measured]) => {
    const more = measured.map(({ empty, full }) => full.ms - empty.ms);
    const moreCpu = measured.map(({ empty, full }) => full.cpuMs - empty.cpuMs);
    const share = digits((100 * median(moreCpu).median) / emptyCpuMs);
    return [command, spread(more), spread(moreCpu), share];
  });
  table(["hearsay", "ms more", "CPU ms more", "% of node -e 0"], rows);
  const [ours, theirs] = ["full", "empty"].map((side) => {
    return median([...pairs.values()].flat().map((pair) => pair[side].ms)).median;
  });
  const floorMs = median(floor).median;
  console.log(
    `floor: ${spread(floor)} ms; a command takes ${digits(ours / floorMs)} times as long`,
  );
  reportGoal("a CLI command, ms", ours, {
    peer: "`node -e 0`",
    theirs,
    floor: floorMs,
  });
}

async function runOnce(args) {
  // Reading extra certificates would triple the time of an empty process.
  const env = { ...process.env, HEARSAY_HTTP: agent.http, NODE_EXTRA_CA_CERTS: undefined };
  const start = performance.now();
  const child = spawn(process.execPath, ["--require", REPORT_CPU, ...args], {
    env,
    stdio: ["ignore", "ignore", "pipe", "pipe"],
  });
  const [complaint, usage, ms, [status]] = await Promise.all([
    textOf(child.stdio[2]),
    textOf(child.stdio[3]),
    once(child, "exit").then(() => performance.now() - start),
    once(child, "close"),
  ]);
  if (status !== 0) throw new Error(`${args.join(" ")} ended with ${status}: ${complaint}`);
  const { user, system } = JSON.parse(usage);
  return { ms, cpuMs: (user + system) / 1000 };
}

async function textOf(stream) {
  return (await stream.setEncoding("utf8").toArray()).join("");
}

async function startAgent(name) {
  const at = ["--bind", "127.0.0.1:0", "--http", "127.0.0.1:0", "--http-rate", "1000000"];
  const args = [
    PROGRAM,
    "agent",
    "--name",
    name,
    ...at,
    "--http-open",
    "--log-level",
    "warn",
    "--ready-json",
  ];
  const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] });
  const [line] = await once(child.stdout, "data");
  return { child, ...JSON.parse(String(line)) };
}
