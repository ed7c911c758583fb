/**
 * Serf's events and queries, with Serf's agents and with hearsay, one after the other in one run.
 *
 *     npm run build && node bench/serf.mjs [agents=12] [nodes=100] [seconds=5] [--rates 40,160,400,640] [--only nodes]
 *
 * - Events: one member sends more and more a second. The members are agents, each a process, of either kind or one half of each; then
 *   nodes of the library, in two processes. Of mixed clusters, the sender is named first.
 * - Queries: one member asks all. Agents answer by a script.
 * - At rest: what one of three agents uses.
 *
 * All have the preset `lan`. Needs `serf` (Debian: apt-get install serf) and Linux.
 * @module
 */
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { option } from "./children.mjs";
import { digits, printMachine, quantile, table } from "./measure.mjs";
import { Agents, complete, cpuSecondsOf, Nodes } from "./serf-members.mjs";

const QUERIES = 10;
/** Late events still count when they come within this time. */
const DRAIN_MS = 30_000;
/** What a process does first, such as compiling its code, is not rest. */
const SETTLE_MS = 20_000;
const REST_SECONDS = 30;

const args = process.argv.slice(2);
const rates = option(args, "rates", "40,160,400,640").split(",").map(Number);
const only = option(args, "only", "");
const [agents = 12, nodes = 100, seconds = 5] = args.map(Number);

/** How the parts of each cluster are started; the first one sends. */
const CLUSTERS = {
  serf: { size: agents, start: async () => [await Agents.start("serf", agents)] },
  hearsay: { size: agents, start: async () => [await Agents.start("hearsay", agents)] },
  "serf, hearsay": { size: agents, start: () => halves("serf", "hearsay") },
  "hearsay, serf": { size: agents, start: () => halves("hearsay", "serf") },
  nodes: { size: nodes, start: async () => [await Nodes.start(nodes)] },
};

async function halves(...programs) {
  const [first, second] = programs;
  const half = await Agents.start(first, agents >> 1);
  return [half, await Agents.start(second, agents - (agents >> 1), half)];
}

const events = [];
const queries = [];

async function measure() {
  printMachine();
  for (const [title, { size, start }] of Object.entries(CLUSTERS)) {
    if (only === "" || title === only) await measureCluster(title, size, start);
  }
  const rest = [];
  for (const program of only === "" ? ["serf", "hearsay"] : []) {
    rest.push([program, ...(await atRest(program))]);
  }
  table(["members", "events/s", "delivered %", "p50 ms", "p99 ms", "CPU µs", "cores"], events);
  table(["a query", "p50 ms", "max ms"], queries);
  if (rest.length > 0) table(["agent at rest", "CPU, % of a core", "memory, MB"], rest);
}

async function measureCluster(title, size, start) {
  const parts = await start();
  try {
    await complete(parts, size);
    await sleep(SETTLE_MS / 4);
    for (const rate of rates)
      events.push([`${size} ${title}`, `${rate}`, ...(await eventsAt(rate, parts, size))]);
    const times = [];
    for (let i = 0; i < QUERIES; i++) times.push(await parts[0].query(size));
    queries.push([`${size} ${title}`, digits(quantile(times, 0.5)), digits(Math.max(...times))]);
  } finally {
    for (const part of parts) await part.stop();
  }
}

/** CPU is that of all processes, for each member that gets an event. */
async function eventsAt(rate, parts, size) {
  const count = rate * seconds;
  const wanted = count * total(parts.map(({ listeners }) => listeners));
  const cpuSeconds = async () => total(await Promise.all(parts.map((part) => part.cpuSeconds())));
  const [startedAt, before] = [performance.now(), await cpuSeconds()];
  await parts[0].send(rate, count);
  const end = performance.now() + DRAIN_MS;
  const heard = async () => total(await Promise.all(parts.map((part) => part.heard())));
  while ((await heard()) < wanted && performance.now() < end) await sleep(50);
  const cpu = (await cpuSeconds()) - before;
  const cores = (1000 * cpu) / (performance.now() - startedAt);
  const delays = (await Promise.all(parts.map((part) => part.takeDelays()))).flat();
  const share = delays.length === wanted ? "100" : ((100 * delays.length) / wanted).toFixed(2);
  const perDelivery = (1e6 * cpu) / (count * size * (delays.length / wanted));
  const times = [0.5, 0.99].map((q) => digits(quantile(delays, q)));
  return [share, ...times, digits(perDelivery), cores.toFixed(2)];
}

async function atRest(program) {
  const three = await Agents.start(program, 3);
  await sleep(SETTLE_MS);
  const [pid] = three.pids;
  const before = cpuSecondsOf(pid);
  await sleep(1000 * REST_SECONDS);
  const figures = [(100 * (cpuSecondsOf(pid) - before)) / REST_SECONDS, residentMb(pid)];
  await three.stop();
  return figures.map(digits);
}

function residentMb(pid) {
  const [, kb] = /VmRSS:\s+(\d+)/u.exec(readFileSync(`/proc/${pid}/status`, "utf8"));
  return Number(kb) / 1024;
}

const total = (numbers) => numbers.reduce((sum, one) => sum + one, 0);

await measure();
