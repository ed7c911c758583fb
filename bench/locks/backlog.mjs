/**
 * Measures the CPU time of a lock hand-over and of `ring.once`, in an empty and in a busy ring of
 * three simulated nodes. Exits with 1 if an operation costs more than twice as much in the busy
 * ring.
 *
 *     npm run build && node bench/locks/backlog.mjs [--rounds 3]
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { VirtualCluster } from "hearsay/sim";
import { interleave, printMachine, spread, table, variantAsked } from "../harness/measure.mjs";

const PAIRS = [
  ["3 waiters", "9000 waiters"],
  ["3 waiters", "9000 waiters grouped"],
  ["0 ticks", "36000 ticks"],
];
const OPERATIONS = 9000;

/** Starts the callers, and returns a function that waits for `OPERATIONS` hand-overs. */
async function queueForLock(cluster, nodes, waiters, isGrouped) {
  let grants = 0;
  let onRound;
  const hold = () => void (++grants % OPERATIONS === 0 && onRound());
  const call = async (node) => {
    for (;;) await node.lock("stock", hold, { ring: "busy" });
  };
  const first = await nodes[0].acquireLock("stock", { ring: "busy" });
  // With `isGrouped`, the waiters of each node are adjacent in the queue. Otherwise, the nodes
  // alternate.
  for (let i = 0; i < waiters; i++) {
    void call(nodes[isGrouped ? Math.floor((i * nodes.length) / waiters) : i % nodes.length]);
    await cluster.sleep(2);
  }
  await first.release();
  return () => new Promise((resolve) => (onRound = resolve));
}

/**
 * Fills the ring with `remembered` keys of `once`, and returns a function that makes `OPERATIONS`
 * more calls of `once`, whose keys expire soon.
 */
async function rememberTicks(cluster, rings, remembered) {
  let keys = 0;
  const once = (ttlMs) => {
    const key = `event-${keys++}`;
    // Call `once` at the key's owner. Any other node would first wait for the owner, and the
    // heartbeats during that wait would hide the cost.
    return rings.find((ring) => ring.isMine(key)).once(key, { ttlMs });
  };
  for (let i = 0; i < remembered; i += 500)
    await Promise.all(Array.from({ length: 500 }, () => once(3_600_000)));
  return async () => {
    for (let i = 0; i < OPERATIONS; i++) await Promise.all([once(1000), cluster.sleep(10)]);
  };
}

async function measure(cluster, size, kind, order) {
  const nodes = await cluster.form(["a", "b", "c"], { discovery: "auto" });
  const rings = nodes.map((node) => node.ring("busy", { policy: "majority" }));
  await cluster.sleep("5s");
  const round = await (kind === "ticks"
    ? rememberTicks(cluster, rings, size)
    : queueForLock(cluster, nodes, size, order === "grouped"));
  // The warm-up and the measurement each pass once through the longest queue.
  await round();
  const before = process.cpuUsage();
  await round();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / OPERATIONS;
}

const variant = variantAsked();
if (variant === undefined) {
  const at = process.argv.indexOf("--rounds");
  const rounds = Number(at < 0 ? 3 : process.argv[at + 1]);
  const figures = interleave(fileURLToPath(import.meta.url), [...new Set(PAIRS.flat())], rounds);
  const rows = PAIRS.map((pair) => {
    const [empty, busy] = pair.map((name) => figures.get(name).map(({ us }) => us));
    const ratio = Math.min(...busy) / Math.min(...empty);
    if (ratio > 2) process.exitCode = 1;
    return [pair[1], spread(empty), spread(busy), ratio.toFixed(2)];
  });
  printMachine();
  table(["backlog", "µs without", "µs with", "ratio of the best runs"], rows);
} else {
  const [size, kind, order] = variant.split(" ");
  const cluster = new VirtualCluster({ seed: 1 });
  const us = await cluster.run(() => measure(cluster, Number(size), kind, order), { within: "2h" });
  console.log(JSON.stringify({ us }));
}
