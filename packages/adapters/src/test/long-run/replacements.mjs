/**
 * Replaces the peers of one node for days of virtual time, and prints as JSON how many bytes the three
 * running nodes hold in each given hour. It needs a build.
 *
 *     node replacements.mjs REPLACEMENTS_PER_HOUR HOUR...
 *
 * All retention periods have their defaults. Every third peer crashes, and the others close.
 */
import { VirtualCluster } from "hearsay/sim";
import { indexScriptLines, reachableBytes } from "./heap-data.mjs";

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const [perHour, ...hours] = process.argv.slice(2).map(Number);

/** The simulator keeps a host for every process that has ever run. */
const SIMULATOR =
  /^(Virtual|EventLoop|Host(ed|Turns)|Socket$|Network$|TimelineLog|global|system \/ NativeContext)/u;
/** Longer intervals save CPU time, and change nothing that a node remembers. */
const intervalMs = MINUTE_MS / 3;
const options = {
  discovery: "auto",
  state: { intervalMs },
  maps: { antiEntropy: { intervalMs } },
  membership: { probeIntervalMs: intervalMs, pushPullIntervalMs: 5 * intervalMs },
};

/** The root of the measurement in the heap snapshot. */
class RunningNodes extends Set {}

const cluster = new VirtualCluster({ seed: 1 });

async function serve(node) {
  const [map, counter, topic] = [node.map("m"), node.counter("c"), node.topic("t")];
  node.on("trouble", () => {});
  node.handle("echo", (value) => value);
  topic.subscribe(() => {});
  await Promise.all([map.ready(), counter.ready(), topic.ready()]);
  node.state.set("started", true);
  node.presence("lobby").track(node.name, {});
  await Promise.all([
    map.set(node.name, "x".repeat(200), { ttlMs: HOUR_MS }),
    counter.add(1),
    topic.publish("x".repeat(200)),
    node.requestTo("survivor", "echo", "x".repeat(200)),
    node.lock(node.name, () => {}, { policy: "majority" }),
  ]);
}

let peers = 2;
async function replacePeer() {
  const old = `peer-${peers - 2}`;
  await serve(await cluster.launch({ ...options, name: `peer-${peers++}` }));
  await cluster.sleep("10s");
  await (peers % 3 === 0 ? cluster.kill(old) : cluster.node(old).close());
}

await cluster.run(async () => {
  const nodes = await cluster.form(["survivor", "peer-0", "peer-1"], options);
  await Promise.all(nodes.map(serve));
});
indexScriptLines();
for (let hour = 1; hour <= hours.at(-1); hour++) {
  const runHour = async () => {
    for (let i = 1; i <= perHour; i++) {
      await replacePeer();
      await cluster.sleep((hour - 1 + i / perHour) * HOUR_MS - cluster.now());
    }
  };
  await cluster.run(runHour, { within: 2 * HOUR_MS });
  if (!hours.includes(hour)) continue;
  const running = new RunningNodes(cluster.nodes);
  const byClass = await reachableBytes(running.constructor.name, SIMULATOR);
  const bytes = byClass.values().reduce((sum, one) => sum + one);
  process.stdout.write(
    `${JSON.stringify({ hour, peers, nodes: running.size, bytes, byClass: Object.fromEntries(byClass) })}\n`,
  );
}
await cluster.close();
