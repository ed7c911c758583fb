/**
 * Measures the cost of presence with 100,000 entries in 10,000 rooms on 20 nodes, in virtual time.
 *
 *     npm run build && node --expose-gc bench/messaging/presence.mjs [entries=100000] [nodes=20]
 *
 * The CPU time includes the time that the simulator uses.
 * @module
 */
import { VirtualCluster } from "hearsay/sim";
import { digits, printMachine, table } from "../harness/measure.mjs";

const [entries = 100_000, size = 20] = process.argv.slice(2).map(Number);
const ROOMS = entries / 10;
const CHANGES = 2000;

const cluster = new VirtualCluster();
const nodes = await cluster.form(Array.from({ length: size }, (_, i) => `web-${i}`));
await cluster.run(() => Promise.all(nodes.map((node) => node.presence("room:0").ready())));

const sent = () => nodes.reduce((sum, node) => sum + node.stats().totalBytesSent, 0);
const roomOf = (node, i) => node.presence(`room:${i % ROOMS}`);
const trackerOf = (i) => nodes[Math.floor(i / 7) % size];
const track = (i) => roomOf(trackerOf(i), i).track(`user:${i}`, { since: 1_700_000_000_000 + i });

function heap() {
  globalThis.gc();
  return process.memoryUsage().heapUsed;
}

function countAt(node) {
  let count = 0;
  for (let i = 0; i < ROOMS; i++) count += roomOf(node, i).list().length;
  return count;
}

async function cost(work) {
  const [bytes, cpu, at] = [sent(), process.cpuUsage(), cluster.now()];
  await cluster.run(work);
  const { user, system } = process.cpuUsage(cpu);
  return { bytes: sent() - bytes, cpu: user + system, ms: cluster.now() - at };
}

await cluster.sleep("50s");
const empty = heap();
for (let i = 0; i < entries; i++) track(i);
await cluster.sleep("10s");
const memory = (heap() - empty) / size;
for (const node of nodes) if (countAt(node) !== entries) throw new Error("entries are missing");
const idle = await cost(() => cluster.sleep("10s"));
const changes = await cost(async () => {
  for (let i = 0; i < CHANGES; i++) {
    track(entries + i);
    await cluster.sleep(1);
  }
});
const newcomer = await cluster.launch({ name: "new", seeds: ["web-0"] });
const joined = await cost(() => newcomer.presence("room:0").ready());
if (countAt(newcomer) !== entries + CHANGES) throw new Error("the newcomer lacks entries");
const others = nodes.filter((node) => node !== trackerOf(0));
cluster.partition([trackerOf(0)], [...others, newcomer]);
const gone = await cost(() => {
  return cluster.until(() => others.every((node) => !roomOf(node, 0).get("user:0")));
});

printMachine();
table(
  [`${entries} entries in ${ROOMS} rooms on ${size} nodes`, ""],
  [
    ["heap of a node, MB", digits(memory / 1e6)],
    ["bytes a second of an idle node, with those of membership", digits(idle.bytes / size / 10)],
    ["a single change: bytes for each other node", digits(changes.bytes / CHANGES / (size - 1))],
    ["the same: CPU time for each node, µs", digits(changes.cpu / CHANGES / size)],
    ["a newcomer gets, MB", digits(joined.bytes / 1e6)],
    ["the entries of a silent node are gone everywhere after, s", digits(gone.ms / 1000)],
  ],
);
