/**
 * Measures the cost of a topic in a cluster that has very many topics: the memory while the topic
 * is open, and the bytes sent to open and close it. It runs in virtual time.
 *
 *     npm run build
 *     node --expose-gc bench/messaging/rooms.mjs [topics=100000] [nodes=3,12] [seconds=5]
 *
 * Each topic has one subscriber. Then 1,000 topics per second are closed and 1,000 are opened, and
 * each new topic gets one message after `ready()`. Comparing two cluster sizes separates the memory
 * at the subscriber from the memory at each other node.
 * @module
 */
import { VirtualCluster } from "hearsay/sim";
import { printMachine, table } from "../harness/measure.mjs";

const [topics = 100_000, sizes = "3,12", seconds = 5] = process.argv.slice(2);

function heapBytes() {
  globalThis.gc();
  return process.memoryUsage().heapUsed;
}

async function measure(size) {
  const cluster = new VirtualCluster({ seed: 1 });
  const nodes = await cluster.form(Array.from({ length: size }, (_, i) => `n${i}`));
  const at = (i) => nodes[i % size];
  const sent = () => nodes.reduce((sum, node) => sum + node.stats().streamBytesSent, 0);
  const waits = [];
  let received = 0;
  const open = (i) =>
    at(i)
      .topic(`room:${i}`)
      .subscribe(() => received++);
  const replace = async (old, i) => {
    const since = cluster.now();
    await at(old).topic(`room:${old}`).close();
    open(i);
    await at(i).topic(`room:${i}`).ready();
    waits.push(cluster.now() - since);
    const topic = at(i + 1).topic(`room:${i}`);
    await Promise.all([topic.publish(i), topic.close()]);
  };
  return cluster.run(async () => {
    const empty = heapBytes();
    for (let i = 0; i < topics; i++) open(i);
    await cluster.sleep("5s");
    const memory = (heapBytes() - empty) / topics;
    const [before, count] = [sent(), 1000 * seconds];
    const replaced = [];
    for (let i = 0; i < count; i++) {
      replaced.push(replace(i, Number(topics) + i));
      await cluster.sleep(1);
    }
    await Promise.all(replaced);
    const bytes = (sent() - before) / count / size;
    return { size, memory, bytes, readyMs: Math.max(...waits), lost: count - received };
  });
}

printMachine();
const runs = [];
for (const size of sizes.split(",")) runs.push(await measure(Number(size)));
table(
  [
    "nodes",
    "heap for a topic, all nodes",
    "bytes a node for one replaced",
    "slowest ready ms",
    "lost",
  ],
  runs.map((run) => Object.values(run).map((figure) => String(Math.round(figure)))),
);
const [small, large] = [runs[0], runs.at(-1)];
const other = (large.memory - small.memory) / (large.size - small.size);
const own = small.memory - (small.size - 1) * other;
console.log(
  `heap for a topic: ${Math.round(own)} bytes at its subscriber, ${Math.round(other)} at each other node`,
);
if (runs.some(({ lost }) => lost > 0)) process.exitCode = 1;
