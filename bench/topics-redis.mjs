/**
 * A topic beside Redis' PUBLISH and SUBSCRIBE: one publisher and three subscribers, each in a process of its own.
 *
 *     npm run build && npm install --no-save ioredis && node bench/topics-redis.mjs [rate=10000] [seconds=5]
 *         [--bytes 100] [--rounds 3]
 *
 * It starts `redis-server` on a free port of 127.0.0.1, without persistence, and stops it at the end. The rounds of both alternate.
 * The publisher sends a burst for each millisecond, and waits while its client has back-pressure. CPU is user and system time for
 * each message that was published: of all processes, that of redis-server included, and of the busiest one, which sets the limit.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { startRedis } from "./beside-redis.mjs";
import { askAll, Child, isChild, option, serve } from "./children.mjs";
import { printMachine, spread, table } from "./measure.mjs";
import { gather, Heard, publishAll } from "./publishing.mjs";

const SUBSCRIBERS = 3;
const TOPIC = "bench";
/** Both engines compile what runs often in the first seconds. */
const WARM_UP_SECONDS = 5;

async function lead(args) {
  const bytes = Number(option(args, "bytes", 100));
  const rounds = Number(option(args, "rounds", 3));
  const [rate = 10_000, seconds = 5] = args.map(Number);
  printMachine();
  const runs = { hearsay: [], redis: [] };
  for (let i = 0; i < rounds; i++) {
    for (const [system, all] of Object.entries(runs)) {
      all.push(await round({ system, bytes, rate, seconds }));
    }
  }
  const columns = ["published", "refused", "lost", "p50", "p99", "max", "cpu", "busiest"];
  const rows = Object.entries(runs).map(([system, all]) => {
    return [system].concat(columns.map((column) => spread(all.map((run) => run[column]))));
  });
  const head = ["", "published", "refused", "lost", "p50 ms", "p99 ms", "max ms", "CPU µs"];
  table([...head, "busiest µs"], rows);
}

async function round({ system, bytes, rate, seconds }) {
  const redis = system === "redis" ? await startRedis() : undefined;
  const file = fileURLToPath(import.meta.url);
  const children = Array.from({ length: SUBSCRIBERS + 1 }, () => new Child(file));
  try {
    const [publisher] = children;
    let at = redis?.port;
    for (const child of children) {
      const listens = child !== publisher;
      const { address } = await child.ask({ type: "start", system, at, listens });
      at ??= address;
    }
    await askAll(children, { type: "ready", count: children.length });
    const load = { type: "publish", gapMs: 1000 / rate, bytes };
    await publisher.ask({ ...load, count: rate * WARM_UP_SECONDS });
    await sleep(1000);
    const cpuBefore = redis?.cpu() ?? 0;
    await askAll(children, { type: "reset" });
    const { refused } = await publisher.ask({ ...load, count: rate * seconds });
    const published = rate * seconds - refused;
    const wanted = SUBSCRIBERS * published;
    const { heard, cpus, ...latencies } = await gather(children, wanted);
    if (redis !== undefined) cpus.push(redis.cpu() - cpuBefore);
    const cpu = cpus.reduce((total, one) => total + one, 0) / published;
    const busiest = Math.max(...cpus) / published;
    return { published, refused, lost: wanted - heard, ...latencies, cpu, busiest };
  } finally {
    for (const child of children) child.end();
    redis?.end();
  }
}

/** Each opens its client, and returns how it publishes, how it is ready, and where others join it. */
const systems = {
  async hearsay(at, onMessage) {
    const { bytesEncoding, createNode } = await import("hearsay");
    const name = `n${process.pid}`;
    const seeds = at === undefined ? [] : [at];
    const node = createNode({ name, bind: "127.0.0.1:0", seeds });
    await node.start();
    const topic = node.topic(TOPIC, { encoding: bytesEncoding });
    if (onMessage !== undefined) topic.subscribe(({ value }) => onMessage(value));
    return {
      address: node.address,
      publish: (payload) => topic.publish(payload),
      async ready(count) {
        while (node.members().length < count) await sleep(20);
        await topic.ready();
        await sleep(1000);
      },
    };
  },
  async redis(port, onMessage) {
    const { default: Redis } = await import("ioredis");
    const client = new Redis({ port, host: "127.0.0.1" });
    if (onMessage !== undefined) {
      client.on("messageBuffer", (_channel, payload) => onMessage(payload));
      await client.subscribe(TOPIC);
    }
    return {
      address: port,
      publish: (payload) => client.publish(TOPIC, payload),
      ready: () => sleep(100),
    };
  },
};

/** A process, from inside. */
function follow() {
  const heard = new Heard();
  let client;
  serve({
    ...heard.answers,
    async start({ system, at, listens }) {
      client = await systems[system](at, listens ? (payload) => heard.hear(payload) : undefined);
      return { address: client.address };
    },
    ready: ({ count }) => client.ready(count),
    async publish(load) {
      return { refused: await publishAll((payload) => client.publish(payload), load) };
    },
  });
}

if (isChild()) follow();
else await lead(process.argv.slice(2));
