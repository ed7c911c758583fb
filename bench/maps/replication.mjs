/**
 * Measures first copies and repairs of a map at several round-trip times, compared with Redis's
 * full synchronization. Only hearsay encrypts.
 *
 *     npm run build
 *     node bench/maps/replication.mjs [--rtt 0,1,80] [--keys 100000,1000000] [--bytes 8] [--gossip]
 *
 * A first copy lasts from `node.map()` to `ready()` in a new process. For Redis, it lasts from
 * `REPLICAOF` until the replica has loaded the data, with diskless replication. A repair lasts from
 * the anti-entropy round that notices the changes until the last changed key has arrived. Each
 * replica starts one repair, and the table shows the worse figures of the two. The bytes are all
 * traffic of both nodes, divided by the size of the changed rows in the plain encoding. With
 * `--gossip`, the nodes are gossip nodes. Their first copy includes the start of the node, and no
 * repair is measured.
 *
 * A proxy adds the round-trip time. It emulates neither TCP's handshake nor slow start, so both
 * systems need a few more round trips on a real network. The pause is the longest interval between
 * two callbacks of a 1 ms timer, in either node.
 * @module
 */
import { execFile } from "node:child_process";
import { setImmediate as nextIteration, setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { createNode, textEncoding } from "hearsay";
import { createGossip } from "hearsay/gossip";
import { startRedis } from "../harness/beside-redis.mjs";
import { askAll, Child, isChild, milliseconds, option, serve, sum } from "../harness/children.mjs";
import { freePortRange, startProxy } from "../harness/latency.mjs";
import { watchLoop } from "../harness/event-loop.mjs";
import { digits, printMachine, table } from "../harness/measure.mjs";
import { SECRET } from "../harness/secret.mjs";

const HOST = "127.0.0.1";
/** Repairs are measured in maps of up to this size. */
const REPAIRED_KEYS = 100_000;
/**
 * The size of a row without its value: the key, the writer, the writer's sequence number, the
 * timestamp and the headers.
 */
const ROW_BYTES = 38;
const FIRST_KEY = 10_000_000;
const IS_GOSSIP = process.argv.includes("--gossip");

async function lead(args) {
  const numbers = (name, value) => option(args, name, value).split(",").map(Number);
  const [rtts, sizes, [bytes]] = [
    numbers("rtt", "0,1,80"),
    numbers("keys", "100000,1000000"),
    numbers("bytes", "8"),
  ];
  printMachine();
  const rows = [];
  for (const keys of sizes) {
    for (const rtt of rtts) {
      const redisMs = await copyRedis(keys, bytes, rtt);
      const row = (name, { ms, pauseMs, pauseCpuMs, traffic }, changed, ...redis) => {
        const figures = [ms, traffic / changed / (ROW_BYTES + bytes), pauseMs, pauseCpuMs];
        rows.push([name, `${rtt}`, ...figures.map(digits), ...redis]);
      };
      await withPair(keys, bytes, rtt, [{}, {}], async (pair) => {
        const copy = await measure(pair, () => pair[1].ask({ type: "open", keys }));
        row(`first copy of ${keys} keys`, copy, keys, digits(redisMs), digits(copy.ms / redisMs));
      });
      if (keys > REPAIRED_KEYS || IS_GOSSIP) continue;
      for (const [changed, figures] of await repairs(keys, bytes, rtt)) {
        row(`repair of ${changed} keys`, figures, changed, "", "");
      }
    }
  }
  table(
    ["", "round trip", "ms", "bytes, ratio", "pause, ms", "its CPU", "Redis, ms", "ratio"],
    rows,
  );
}

/** Measures repairs, and returns a map from the number of changed keys to the figures. */
async function repairs(keys, bytes, rtt) {
  const results = new Map();
  for (const starter of [0, 1]) {
    // Changes are not broadcast and no probes are sent, so the next packet of the `starter` node is
    // the start of the repair.
    const options = [0, 1].map((i) => ({
      antiEntropy: { newsFanout: 0, intervalMs: i === starter ? 1000 : 86_400_000 },
      membership: { probeIntervalMs: 3_600_000 },
    }));
    await withPair(keys, bytes, rtt, options, async (pair) => {
      await pair[1].ask({ type: "open", keys });
      await sleep(1000);
      for (const every of [10, 1000]) {
        const changed = Math.ceil(keys / every);
        await pair[1].ask({ type: "expect", changed });
        await pair[starter].ask({ type: "nextPacket" });
        await sleep(2 * rtt + 10);
        await pair[0].ask({ type: "write", keys, bytes, every });
        const figures = await measure(pair, async () => {
          const { at } = await pair[starter].ask({ type: "nextPacket" });
          return { ms: (await pair[1].ask({ type: "repaired" })).at - at };
        });
        if (figures.ms <= 0)
          throw new Error("a round began during the writes: use an idle machine");
        for (const [name, value] of Object.entries(results.get(changed) ?? {})) {
          figures[name] = Math.max(figures[name], value);
        }
        results.set(changed, figures);
      }
    });
  }
  return results;
}

async function measure(pair, act) {
  await askAll(pair, { type: "watch" });
  const { ms } = await act();
  // Wait, so that the last messages of the comparison are counted too.
  await sleep(250);
  const sides = await askAll(pair, { type: "figures" });
  const [pauseMs, pauseCpuMs] = ["longestMs", "longestCpuMs"].map((name) =>
    Math.max(...sides.map((side) => side[name])),
  );
  return { ms, pauseMs, pauseCpuMs, traffic: sum(sides, "sent") };
}

/** Runs `use` with a node that has the map, and a node that has not opened it. */
async function withPair(keys, bytes, rtt, options, use) {
  const port = await freePortRange(2);
  const proxy = await startProxy(port, 2, rtt, "--one-way");
  const pair = [0, 1].map(() => new Child(fileURLToPath(import.meta.url)));
  const start = (i, seeds) => {
    const [bind, advertise] = [port, proxy.port].map((first) => `${HOST}:${first + i}`);
    const { antiEntropy = {}, membership = {} } = options[i];
    const maps = { maxBytes: 2 ** 32, antiEntropy };
    const common = { name: `n${i}`, bind, advertise, seeds, maps };
    return pair[i].ask(
      IS_GOSSIP
        ? { type: "createGossip", options: common }
        : { type: "start", options: { ...common, membership } },
    );
  };
  try {
    await start(0, []);
    await pair[0].ask({ type: "open", keys: 0 });
    await pair[0].ask({ type: "write", keys, bytes, every: 1 });
    await start(1, [`${HOST}:${proxy.port}`]);
    await sleep(500);
    await use(pair);
  } finally {
    for (const child of pair) child.end("SIGKILL");
    proxy.end();
  }
}

async function copyRedis(keys, bytes, rtt) {
  const options =
    "--repl-diskless-sync yes --repl-diskless-sync-delay 0 --repl-diskless-load on-empty-db";
  const [source, replica] = await Promise.all([0, 1].map(() => startRedis(...options.split(" "))));
  const proxy = await startProxy(source.port, 1, rtt, "--one-way");
  const call = async ({ port }, ...command) => {
    return (await promisify(execFile)("redis-cli", ["-h", HOST, "-p", `${port}`, ...command]))
      .stdout;
  };
  try {
    const fill = `for i = ${FIRST_KEY}, ${FIRST_KEY + keys - 1} do redis.call("SET", "key" .. i, ARGV[1]) end`;
    await call(source, "EVAL", fill, "0", "x".repeat(bytes));
    await call(replica, "REPLICAOF", HOST, `${proxy.port}`);
    const startedAt = milliseconds();
    while (!(await call(replica, "ROLE")).includes("connected")) {
      if (milliseconds() - startedAt > 60_000) throw new Error("Redis does not synchronize");
      await sleep(20);
    }
    const ms = milliseconds() - startedAt;
    if (Number(await call(replica, "DBSIZE")) !== keys)
      throw new Error("Redis's copy is incomplete");
    return ms;
  } finally {
    proxy.end();
    await replica.end();
    await source.end();
  }
}

function answersOfChild() {
  let node, map, stopWatching, sentBefore, repaired;
  let version = 0;
  let isStarted = true;
  return {
    async start({ options }) {
      node = createNode({ secret: SECRET, ...options });
      await node.start();
    },
    /**
     * A gossip node copies every map as soon as it has joined, so the node is not started until
     * `open`.
     */
    createGossip({ options }) {
      node = createGossip({ secret: SECRET, ...options });
      isStarted = false;
    },
    async open({ keys }) {
      const startedAt = milliseconds();
      if (!isStarted) await node.start();
      map = node.map("bench", { encoding: textEncoding });
      await map.ready();
      if (map.size !== keys) throw new Error(`the copy has ${map.size} of ${keys} keys`);
      return { ms: milliseconds() - startedAt };
    },
    async write({ keys, bytes, every }) {
      const value = `${version++}`.padEnd(bytes, "x");
      const writes = [];
      for (let i = 0; i < keys; i += every) {
        if (writes.push(map.set(`key${FIRST_KEY + i}`, value)) < 1000) continue;
        await Promise.all([...writes.splice(0), nextIteration()]);
      }
      await Promise.all(writes);
    },
    expect({ changed }) {
      repaired = new Promise((resolve) => {
        let left = changed;
        const stop = map.watch(() => {
          if (--left > 0) return;
          stop();
          resolve({ at: milliseconds() });
        });
      });
    },
    async nextPacket() {
      const { packetsSent } = node.stats();
      while (node.stats().packetsSent === packetsSent) await sleep(1);
      return { at: milliseconds() };
    },
    repaired: () => repaired,
    watch() {
      sentBefore = node.stats().totalBytesSent;
      stopWatching = watchLoop();
    },
    figures: () => ({ ...stopWatching(), sent: node.stats().totalBytesSent - sentBefore }),
  };
}

if (isChild()) serve(answersOfChild());
else await lead(process.argv.slice(2));
