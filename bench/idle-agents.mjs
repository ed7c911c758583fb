/**
 * An idle agent, compared with that of hearsay 0.2 and `serf agent`: a cluster of three of each, all at the same time, with their defaults.
 *
 *     npm run build && node bench/idle-agents.mjs [seconds=120]
 *
 * Linux only. Memory is the resident set at the end; "own" leaves out the pages of files, which processes share.
 * @module
 */
import { spawn } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { baselinesFolder, commandOf, installOld } from "../checks/promises/baseline.mjs";
import { freePort } from "../scripts/free-port.mjs";
import { printMachine, spread, table } from "./measure.mjs";

const seconds = Number(process.argv[2] ?? 120);
/** V8 compiles and collects for a while after the start. */
const SETTLE_MS = 45_000;

const work = mkdtempSync(join(tmpdir(), "hearsay-idle-"));
const old = commandOf(await installOld(join(baselinesFolder, "0.2"), join(work, "old")));
const today = join(import.meta.dirname, "../packages/agent/bin/hearsay.js");

const hearsay = (program) => (name, bind, api, seed) => {
  const place = ["--name", name, "--bind", bind, "--http", api, "--join", seed];
  return [process.execPath, program, "agent", ...place];
};
const KINDS = {
  today: hearsay(today),
  0.2: hearsay(old),
  Serf: (name, bind, api, seed) => {
    const place = [`-node=${name}`, `-bind=${bind}`, `-rpc-addr=${api}`];
    return ["serf", "agent", ...place, `-retry-join=${seed}`, "-retry-interval=1s"];
  },
};

const address = async () => `127.0.0.1:${await freePort()}`;

/** Ns on the processor, of all threads. */
function cpuOf({ pid }) {
  const threads = readdirSync(`/proc/${pid}/task`);
  const read = (thread) => readFileSync(`/proc/${pid}/task/${thread}/schedstat`, "utf8");
  return threads.reduce((sum, thread) => sum + Number.parseInt(read(thread), 10), 0);
}

function megabytesOf({ pid }, field) {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  return Number.parseInt(status.split(`${field}:`)[1], 10) / 1024;
}

const agents = [];
try {
  for (const [kind, lineOf] of Object.entries(KINDS)) {
    const binds = [await address(), await address(), await address()];
    for (const [i, bind] of binds.entries()) {
      const [program, ...args] = lineOf(`agent-${i}`, bind, await address(), binds[(i + 1) % 3]);
      agents.push({ kind, child: spawn(program, args, { stdio: "ignore" }) });
    }
  }
  await sleep(SETTLE_MS);
  for (const agent of agents) agent.before = cpuOf(agent.child);
  await sleep(seconds * 1000);
  const rows = Object.keys(KINDS).map((kind) => {
    const three = agents.filter((agent) => agent.kind === kind);
    return [
      kind,
      spread(three.map(({ child, before }) => (cpuOf(child) - before) / seconds / 1e7)),
      spread(three.map(({ child }) => megabytesOf(child, "VmRSS"))),
      spread(three.map(({ child }) => megabytesOf(child, "RssAnon"))),
    ];
  });
  printMachine();
  table(["agent", "CPU, % of a core", "memory, MB", "own, MB"], rows);
} finally {
  for (const { child } of agents) child.kill("SIGKILL");
  rmSync(work, { recursive: true, force: true });
}
