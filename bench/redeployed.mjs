/**
 * What a year of deployments costs whole nodes, in the simulator: one node stays, and all others are killed and replaced again and again.
 *
 *     npm run build && node --expose-gc bench/redeployed.mjs [instances=5] [a day=2] [days=365]
 *
 * A day takes 20 virtual seconds, and deletions are remembered for a day. So in a year nodes forget as often as real ones do.
 * Each process sets one key that all its successors set again, sets and deletes a key of its own, and counts once.
 * Then the node that stays writes 1,000 times, which the others receive: the figures are CPU time for each of these writes,
 * and the heap of all nodes together.
 */
import { VirtualCluster } from "hearsay/sim";
import { printMachine, table } from "./measure.mjs";

const DAY_MS = 20_000;
const WRITES = 1000;
const OPTIONS = /** @type {const} */ ({ preset: "local", maps: { forgetAfterMs: DAY_MS } });

const [instances = 5, perDay = 2, days = 365] = process.argv.slice(2).map(Number);
const cluster = new VirtualCluster();
const names = Array.from({ length: instances }, (_, i) => `n${i}`);
let runs = 0;

/** @param {import("hearsay").HearsayNode} node */
async function work(node) {
  const map = node.map("jobs");
  await map.ready();
  const run = `run ${runs++}`;
  await map.set(`last of ${node.name}`, run, { copies: 1 });
  await map.set(run, "started", { copies: 1 });
  await map.delete(run, { copies: 1 });
  await node.counter("runs").add(1, { copies: 1 });
}

async function measure(day) {
  const keeper = cluster.node("keeper");
  const map = keeper.map("jobs");
  globalThis.gc?.();
  const heap = process.memoryUsage().heapUsed;
  const before = process.cpuUsage();
  await cluster.run(async () => {
    for (let i = 0; i < WRITES; i++) await map.set("written", day * WRITES + i, { copies: 1 });
  });
  const { user, system } = process.cpuUsage(before);
  return [
    day,
    runs,
    (user + system) / WRITES,
    heap / 1e6,
    map.size,
    keeper.counter("runs").value,
  ].map((figure) => String(Math.round(10 * figure) / 10));
}

printMachine();
await cluster.launch({ ...OPTIONS, name: "keeper" });
await cluster.run(() => cluster.node("keeper").map("jobs").ready());
await cluster.run(() => cluster.node("keeper").counter("runs").ready());
const seeds = ["keeper"];
for (const name of names) await cluster.launch({ ...OPTIONS, seeds, name }, work);
const rows = [];
for (let day = 1; day <= days; day++) {
  for (let deployment = 0; deployment < perDay; deployment++) {
    for (const name of names) {
      await cluster.restart(name);
      await cluster.sleep(DAY_MS / perDay / instances);
    }
  }
  if ([7, 30, 90, 180, days].includes(day)) rows.push(await measure(day));
}
table(["day", "processes so far", "CPU µs a write", "heap MB", "keys", "counted"], rows);
