/**
 * Compares a large map with Redis. It measures the memory per key, local reads, listing by prefix,
 * and the first copy to a node that joins.
 *
 *     npm run build && node bench/maps/large-maps.mjs [keys=1000000] [--bytes 100] [--ttl 0]
 *
 * hearsay's memory is the growth of the heap and the array buffers after a full garbage collection.
 * Redis's memory is the growth of `used_memory`, with the same keys and values. `--ttl` gives every
 * key a time to live, in ms. The blocking time is the longest interval between two callbacks of a 1
 * ms timer. It is reported as elapsed time, and as the CPU time of the main thread, which other
 * processes cannot inflate (Linux only).
 * @module
 */
import { connect } from "node:net";
import { createInterface } from "node:readline";
import { setImmediate as nextIteration, setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { createNode, textEncoding } from "hearsay";
import { startRedis } from "../harness/beside-redis.mjs";
import { Child, isChild, option, serve } from "../harness/children.mjs";
import { longestBlockOfFloor, watchLoop } from "../harness/event-loop.mjs";
import { reportGoal } from "../harness/goals.mjs";
import { printMachine, table } from "../harness/measure.mjs";

const BATCH = 1000;
const READS = 300_000;

/** 100 keys share each prefix. */
const keyOf = (i) => `u${Math.floor(i / 100)}:${i}`;

async function lead(args) {
  const bytes = Number(option(args, "bytes", 100));
  const ttlMs = Number(option(args, "ttl", 0));
  const [keys = 1_000_000] = args.map(Number);
  printMachine();
  const redis = await redisBytesPerKey(keys, bytes, ttlMs);
  const [writer, newcomer] = [0, 1].map(() => new Child(fileURLToPath(import.meta.url)));
  try {
    const written = await writer.ask({ type: "fill", keys, bytes, ttlMs });
    await writer.ask({ type: "watchLoop" });
    const copied = await newcomer.ask({ type: "join", seeds: [written.address], keys });
    const served = await writer.ask({ type: "stopWatching" });
    const reads = await newcomer.ask({ type: "read", keys });
    const goal = { peer: "Redis", theirs: redis, atMost: 250 };
    reportGoal(`bytes per key, ${bytes}-byte values`, copied.memory / keys, goal);
    const longestMs = Math.max(copied.longestMs, served.longestMs);
    const floorMs = await longestBlockOfFloor(copied.ms);
    const blockGoal = { floor: floorMs, atMost: 20 };
    reportGoal(`longest block in a first copy of ${keys} keys, ms`, longestMs, blockGoal);
    const memory = (name, { memory: used, estimate }) => {
      return [
        name,
        ...[used / keys, estimate / keys, redis].map(round),
        round(used / keys / redis),
      ];
    };
    table(
      ["bytes per key", "hearsay", "its estimate", "Redis", "ratio"],
      [memory("after local writes", written), memory("after a first copy", copied)],
    );
    const copy = (name, side) => {
      return [name, ...[copied.ms, side.cpuMs, side.longestMs, side.longestCpuMs].map(round)];
    };
    table(
      ["first copy, ms", "until ready", "CPU", "longest block", "its CPU"],
      [copy("receiver", copied), copy("sender", served), ["floor", "", "", round(floorMs), ""]],
    );
    table(
      ["local reads", "µs"],
      Object.entries(reads).map(([name, micros]) => [name, micros.toPrecision(3)]),
    );
  } finally {
    writer.end();
    newcomer.end();
  }
}

const round = (number) => (number < 10 ? number.toFixed(2) : `${Math.round(number)}`);

async function redisBytesPerKey(keys, bytes, ttlMs) {
  const server = await startRedis();
  const socket = connect(server.port, "127.0.0.1");
  const lines = createInterface({ input: socket })[Symbol.asyncIterator]();
  const used = async () => {
    socket.write("INFO memory\r\n");
    for (;;) {
      const { value } = await lines.next();
      if (value.startsWith("-")) throw new Error(`Redis: ${value}`);
      if (value.startsWith("used_memory:")) return Number(value.slice("used_memory:".length));
    }
  };
  try {
    const before = await used();
    const rest = `${"x".repeat(bytes)}${ttlMs > 0 ? ` PX ${ttlMs}` : ""}`;
    for (let first = 0; first < keys; first += BATCH) {
      const length = Math.min(BATCH, keys - first);
      const sets = Array.from({ length }, (_, i) => `SET ${keyOf(first + i)} ${rest}\r\n`);
      socket.write(`CLIENT REPLY OFF\r\n${sets.join("")}CLIENT REPLY ON\r\n`);
      await used();
    }
    return ((await used()) - before) / keys;
  } finally {
    socket.destroy();
    server.end();
  }
}

async function usedMemory() {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc");
  // Array buffers are freed after the collection, by another thread.
  for (let i = 0; i < 3; i++) {
    collect();
    await sleep(50);
  }
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

function microsPer(count, run) {
  const startedAt = performance.now();
  for (let i = 0; i < count; i++) run(i);
  return (1000 * (performance.now() - startedAt)) / count;
}

function answersOfChild() {
  let map;
  let stopWatching;
  const start = async (seeds) => {
    const maps = { maxBytes: 2 ** 32 };
    const node = createNode({
      name: `n${process.pid}`,
      bind: "127.0.0.1:0",
      secret: false,
      seeds,
      maps,
    });
    await node.start();
    return node;
  };
  const grownSince = async (before) => {
    return { memory: (await usedMemory()) - before, estimate: map.view().bytes };
  };
  return {
    async fill({ keys, bytes, ttlMs }) {
      const node = await start([]);
      map = node.map("bench", { encoding: textEncoding });
      await map.ready();
      const before = await usedMemory();
      const [value, options] = ["x".repeat(bytes), ttlMs > 0 ? { ttlMs } : undefined];
      for (let i = 0; i < keys; i++) {
        await map.set(keyOf(i), value, options);
        if (i % BATCH === 0) await nextIteration();
      }
      return { address: node.address, ...(await grownSince(before)) };
    },
    watchLoop() {
      stopWatching = watchLoop();
      return {};
    },
    stopWatching: () => stopWatching(),
    async join({ seeds, keys }) {
      const node = await start(seeds);
      const before = await usedMemory();
      const [startedAt, stop] = [performance.now(), watchLoop()];
      map = node.map("bench", { encoding: textEncoding });
      await map.ready();
      const figures = { ...stop(), ms: performance.now() - startedAt };
      if (map.size !== keys) throw new Error(`the copy has ${map.size} of ${keys} keys`);
      return { ...figures, ...(await grownSince(before)) };
    },
    read({ keys }) {
      const some = Array.from({ length: READS }, (_, i) => keyOf((i * 7919) % keys));
      const list = (i) => [...map.keys({ prefix: `u${(i * 79) % Math.ceil(keys / 100)}:` })];
      const hot = (i) => map.get(some[i % 1000]);
      microsPer(READS, hot);
      return {
        "get, 1,000 hot keys": microsPer(READS, hot),
        "get, random keys": microsPer(READS, (i) => map.get(some[i])),
        "keys(), per key": microsPer(1, () => [...map.keys()]) / keys,
        "100 keys by prefix, first listing": microsPer(1, list),
        "100 keys by prefix, later listings": microsPer(200, (i) => list(i + 1)),
      };
    },
  };
}

if (isChild()) serve(answersOfChild());
else await lead(process.argv.slice(2));
