/**
 * Runs an application for hours of virtual time, and prints what it uses in each given hour, as JSON.
 * It has a process of its own, so that the heap and the CPU time are its own. It needs a build.
 *
 *     node --expose-gc application.mjs database|disks REQUESTS_PER_HOUR RETENTION_MINUTES HOUR...
 *
 * Two web instances are replaced every hour. A worker is never replaced, because a deployment would hide its leaks.
 */
import assert from "node:assert/strict";
import { promisify } from "node:util";
import { createExpressSessionStore } from "@hearsay/adapters/express-session";
import { createKeyvStore } from "@hearsay/adapters/keyv";
import { VirtualCluster, VirtualDatabase } from "hearsay/sim";
import { heapDataBytes, indexScriptLines } from "./heap-data.mjs";

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const [requests, minutes, ...hours] = process.argv.slice(3).map(Number);
const retentionMs = minutes * MINUTE_MS;

const cluster = new VirtualCluster({ seed: 1 });
const database = process.argv[2] === "database" ? new VirtualDatabase(cluster) : undefined;
/** At the default intervals, the heartbeats of one idle hour take half a minute of CPU time. */
const intervalMs = MINUTE_MS;
const options = {
  state: { intervalMs },
  ...(database ? { database } : { discovery: "auto" }),
  maps: {
    forgetAfterMs: retentionMs,
    snapshots: "data",
    snapshotEveryMs: intervalMs,
    antiEntropy: { intervalMs },
  },
  membership: {
    probeIntervalMs: intervalMs,
    pushPullIntervalMs: 5 * intervalMs,
    forgottenMs: retentionMs,
    goneMs: retentionMs,
    reconnectTimeoutMs: retentionMs,
  },
};
const policy = database ? {} : { policy: "majority" };
const servers = new WeakMap();
const webNames = (release) => [`web-${release}a`, `web-${release}b`];

async function start(node) {
  const sessions = createExpressSessionStore(node, { ttlMs: retentionMs });
  const cache = createKeyvStore(node);
  // As Keyv 5 does, so that `set` takes a time to live.
  assert.ok(cache.opts);
  const ticks = node.ring("ticks", policy);
  const call = (method, ...values) => promisify(sessions[method]).apply(sessions, values);
  await sessions.ready();
  servers.set(node, { node, cache, ticks, call });
}

/** Every name is new, so whatever is kept for a name accumulates. */
async function serve(number) {
  const { nodes } = cluster;
  const [here, there] = [0, 1].map((step) => servers.get(nodes[(number + step) % nodes.length]));
  const id = String(number).padStart(32, "0");
  const text = id.repeat(32);

  await here.call("set", id, { cookie: {}, text });
  assert.equal((await there.call("get", id)).text, text);
  if (number % 4 === 0) await there.call("destroy", id);

  await here.cache.set(id, text, retentionMs);
  assert.equal(await here.cache.get(id), text);
  if (number % 4 === 1) await there.cache.delete(id);

  assert.equal(await here.ticks.once(id, { ttlMs: retentionMs / 2 }), true);
  assert.equal(await there.ticks.once(id, { ttlMs: retentionMs / 2 }), false);

  assert.equal(await here.node.lock(id, () => id, policy), id);
}

async function deploy(release) {
  for (const [index, old] of webNames(release - 1).entries()) {
    await start(await cluster.launch({ ...options, name: webNames(release)[index] }));
    await cluster.sleep("10s");
    await cluster.node(old).close();
    // The simulator would keep the old disk in this heap.
    cluster.disk(old).replace();
  }
}

async function runHour(hour) {
  const endsAt = cluster.now() + HOUR_MS;
  await deploy(hour + 1);
  for (let i = 0; i < requests; i++) {
    await serve(hour * requests + i);
    await cluster.sleep(Math.floor((endsAt - cluster.now()) / (requests - i)));
  }
}

const sum = (numbers) => numbers.reduce((a, b) => a + b, 0);

async function memory() {
  // Real time: weak references are cleared only after an iteration of the event loop.
  await new Promise((resolve) => setImmediate(resolve));
  for (let i = 0; i < 2; i++) globalThis.gc();
  return { buffers: process.memoryUsage().arrayBuffers, heap: await heapDataBytes() };
}

await cluster.run(async () => {
  const nodes = await cluster.form(["worker", ...webNames(0)], options);
  await Promise.all(nodes.map(start));
});
indexScriptLines();
const empty = await memory();
for (let hour = 0; hour < hours.at(-1); hour++) {
  const before = process.cpuUsage();
  await cluster.run(() => runHour(hour), { within: 2 * HOUR_MS });
  const { user } = process.cpuUsage(before);
  if (!hours.includes(hour + 1)) continue;
  const { heap, buffers } = await memory();
  const sizes = cluster.nodes.flatMap((node) =>
    Array.from(cluster.disk(node).copy().values(), ({ length }) => length),
  );
  const usage = {
    heapBytes: heap - empty.heap,
    bufferBytes: buffers - empty.buffers,
    files: sizes.length,
    fileBytes: sum(sizes),
    mapRows: sum(cluster.nodes.flatMap((node) => node.maps().map((map) => map.keys + map.deleted))),
    databaseRows: database?.rowCount ?? 0,
    cpuMs: user / 1000,
  };
  process.stdout.write(`${JSON.stringify(usage)}\n`);
}
await cluster.close();
