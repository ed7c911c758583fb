/**
 * Compares gossip nodes and the topics of `createNode` with NATS, js-libp2p's gossipsub and a
 * minimal relay tree, at full speed, at a low rate, and while idle. With `--maps`, it compares the
 * maps of both kinds of node with NATS KV, etcd, Redis and the relay tree. It takes about ten
 * minutes, or about three with `--maps`.
 *
 *     npm run build && npm install --prefix bench/gossipsub --no-package-lock     # or bench/etcd
 *     node bench/toolkit/gossip.mjs [--maps] [--systems gossip,topics,nats,gossipsub,floor]
 *         [--cases 10:1:100,50:idle] [--delay 0] [--rounds 3] [--ms 1000] [--idle-ms 300000]
 *
 * A case is `nodes:publishers:bytes` for full speed, `nodes:publishers:bytes:messages per second`,
 * or `nodes:idle`. A system name such as `gossip@FOLDER` uses the built checkout in that folder,
 * and `gossipsub-signed` signs each message. `--delay` adds milliseconds to each hop, through a
 * proxy.
 *
 * Before each case with messages, all systems get the same warm-up. It fills the logs of hearsay's
 * publishers and subscribers with messages of the case's size, which takes 16,384 messages of 100
 * bytes or of 1 KB. Only gossipsub stops early, after 10 s. The systems are then measured
 * alternately, for `--ms` at a time, and the first measurement of each is discarded. Idle nodes are
 * measured over five minutes, because gossip nodes rarely swap neighbours.
 *
 * It needs Linux with `unshare` and `ip`, and the servers of the compared systems.
 * @see gossip-host.mjs for the measurements
 * @module
 */
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { askAll, Child } from "../harness/children.mjs";
import { digits, median, printMachine, spread, table } from "../harness/measure.mjs";
import { messagesToFillLogs } from "../harness/topic-logs.mjs";

const HOST = fileURLToPath(new URL("gossip-host.mjs", import.meta.url));
const MESSAGES = {
  systems: "gossip,topics,nats,gossipsub,floor",
  cases: "10:1:100,10:1:1024,10:1:65536,50:idle,50:20:100,50:20:256:20",
};
const MAPS = {
  systems: "gossip-map,node-map,nats-kv,etcd,redis,floor-map",
  cases: "10:10:100,10:10:100:100",
};
/** The first 100,000 deliveries of a process cost up to five times as much as later deliveries. */
const FIRST_WARM_UP = { bytes: 100, maxDeliveries: 200_000 };

const { values: given } = parseArgs({
  options: {
    maps: { type: "boolean" },
    systems: { type: "string" },
    cases: { type: "string" },
    delay: { type: "string", default: "0" },
    rounds: { type: "string", default: "3" },
    ms: { type: "string", default: "1000" },
    "idle-ms": { type: "string", default: "300000" },
  },
});
const args = { ...(given.maps ? MAPS : MESSAGES), ...given };
const systems = args.systems.split(",");
const delayMs = Number(args.delay);
if (!(delayMs >= 0)) throw new Error(`--delay must be a number of ms, not "${args.delay}"`);
const warm = new Set();

// Traffic is not shown with a delay, because the loopback interface would count each packet twice:
// to the proxy, and from the proxy.
const TRAFFIC = delayMs > 0 ? {} : { bytes: "bytes", packets: "packets" };
const AT_FULL_SPEED = { ...TRAFFIC, perSecond: "deliveries/s", missing: "missing" };
const AT_A_RATE = { ...TRAFFIC, p50: "p50 ms", p99: "p99 ms", missing: "missing" };

function parseCase(text) {
  if (!/^\d+(:idle|(:[1-9]\d*){2,3})$/.test(text)) {
    throw new Error(`the case "${text}" is neither nodes:publishers:bytes[:rate] nor nodes:idle`);
  }
  const [nodes, publishers, bytes, rate] = text.split(":").map(Number);
  return { nodes, publishers, bytes, rate, isIdle: text.endsWith("idle") };
}

async function compareIdle(hosts, { nodes }) {
  const results = await askAll(hosts, { type: "idle", ms: Number(args["idle-ms"]) });
  print(
    `Idle for ${Number(args["idle-ms"]) / 1000} s, per node and second: ${nodes} nodes`,
    TRAFFIC,
    results.map((result) => [result]),
  );
}

async function warmUp(host, { nodes, publishers, bytes }) {
  if (!warm.has(host)) await host.ask({ type: "warmUp", publishers, ...FIRST_WARM_UP });
  warm.add(host);
  if (args.maps) return;
  const maxDeliveries = messagesToFillLogs(bytes) * (nodes - 1);
  await host.ask({ type: "warmUp", publishers, bytes, maxDeliveries });
}

async function compareLoaded(hosts, { nodes, publishers, bytes, rate }) {
  const load = { type: "publish", publishers, bytes, rate, ms: Number(args.ms) };
  await Promise.all(hosts.map((host) => warmUp(host, { nodes, publishers, bytes })));
  for (const host of hosts) await host.ask(load);
  const runs = hosts.map(() => []);
  for (let round = 0; round < Number(args.rounds); round++) {
    for (const [i, host] of hosts.entries()) runs[i].push(await host.ask(load));
  }
  const [pace, columns] =
    rate === undefined ? ["Full speed", AT_FULL_SPEED] : [`${rate} messages/s`, AT_A_RATE];
  print(
    `${pace}, per delivery: ${nodes} nodes, ${publishers} publishing ${bytes} bytes`,
    columns,
    runs,
  );
}

/** Prints one table. `runs` has the results of each round, for each system. */
function print(title, columns, runs) {
  const peer = Math.max(
    0,
    systems.findIndex((name) => name.startsWith("nats")),
  );
  const values = (i, key) => runs[i].map((round) => round[key]);
  // For missing deliveries, show the worst round, so that a loss in only one round is visible.
  const figure = (i, key) => median(values(i, key))[key === "missing" ? "high" : "median"];
  console.log(`## ${title}\n`);
  table(
    ["system", "CPU µs", `CPU / ${systems[peer]}`, ...Object.values(columns)],
    systems.map((system, i) =>
      [system, spread(values(i, "cpu")), digits(figure(i, "cpu") / figure(peer, "cpu"))].concat(
        Object.keys(columns).map((key) => digits(figure(i, key))),
      ),
    ),
  );
}

const cases = args.cases.split(",").map(parseCase);
printMachine();
for (const nodes of new Set(cases.map((one) => one.nodes))) {
  const hosts = systems.map(() => new Child(HOST, { hasOwnNetwork: true }));
  try {
    await Promise.all(
      hosts.map((host, i) => host.ask({ type: "start", system: systems[i], nodes, delayMs })),
    );
    for (const one of cases) {
      if (one.nodes === nodes) await (one.isIdle ? compareIdle : compareLoaded)(hosts, one);
    }
  } finally {
    for (const host of hosts) host.end();
  }
}
