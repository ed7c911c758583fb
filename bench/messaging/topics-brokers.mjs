/**
 * Compares a topic with NATS and Redis, with one publisher and three subscribers, each in its own
 * process.
 *
 *     npm run build
 *     node bench/messaging/topics-brokers.mjs [rates=1000,10000,50000] [seconds=5] [--bytes 100]
 *         [--rounds 3] [--systems hearsay,nats,redis,sockets] [--warm-up 20]
 *
 * The benchmark starts Debian's `nats-server` and `redis-server` on free ports of 127.0.0.1,
 * without persistence. The rounds of the systems alternate. `sockets` is the floor, the best that
 * any Node.js program can do: the publisher writes each burst to three plain sockets, with no
 * protocol. The publisher sends one burst per millisecond, and waits while its client signals
 * back-pressure. CPU is the user and system time per published message. It is reported for all
 * processes together, including the broker, and for the busiest process, which limits the
 * throughput.
 *
 * Each round of each system starts with the same warm-up, at the measured rate and size. The
 * warm-up lasts `--warm-up` seconds, and at least until it has filled the logs of hearsay's
 * publisher and subscribers, which takes 16,384 messages of 100 bytes or of 1 KB.
 * @module
 */
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { startRedis } from "../harness/beside-redis.mjs";
import { startBroker } from "../harness/broker.mjs";
import { askAll, Child, isChild, option, serve } from "../harness/children.mjs";
import { reportGoal } from "../harness/goals.mjs";
import { median, printMachine, spread, table } from "../harness/measure.mjs";
import { messagesToFillLogs } from "../harness/topic-logs.mjs";
import { gather, Heard, publishAll } from "./publishing.mjs";

const SUBSCRIBERS = 3;
const GOALS = Object.entries({ p50: "p50, ms", p99: "p99, ms", cpu: "CPU, µs" });
const TOPIC = "bench";
const TAKEN = Promise.resolve();
/**
 * On two cores, V8 compiles hearsay's code for more than 10 s, and the compilation delays messages.
 */
const WARM_UP_SECONDS = 20;

async function lead(args) {
  const bytes = Number(option(args, "bytes", 100));
  const rounds = Number(option(args, "rounds", 3));
  const warmUp = Number(option(args, "warm-up", WARM_UP_SECONDS));
  const chosen = option(args, "systems", Object.keys(systems).join()).split(",");
  const [rates = "1000,10000,50000", seconds = 5] = args;
  printMachine();
  const columns = ["lost", "p50", "p99", "max", "cpu", "busiest"];
  const rows = [];
  for (const rate of rates.split(",").map(Number)) {
    const runs = new Map(chosen.map((system) => [system, []]));
    for (let i = 0; i < rounds; i++) {
      for (const [system, all] of runs)
        all.push(await round({ system, bytes, rate, seconds, warmUp }));
    }
    for (const [system, all] of runs) {
      const figures = columns.map((column) => spread(all.map((run) => run[column])));
      rows.push([String(rate), system, ...figures]);
    }
    if (!runs.has("hearsay")) continue;
    const middle = (system, column) => median(runs.get(system).map((run) => run[column])).median;
    for (const [column, what] of runs.has("nats") ? GOALS : []) {
      const goal = { peer: "NATS", theirs: middle("nats", column), times: 1 };
      reportGoal(`topic at ${rate}/s: ${what}`, middle("hearsay", column), goal);
    }
    for (const peer of ["nats", "sockets"].filter((system) => runs.has(system))) {
      const ratios = columns.slice(1).map((one) => middle("hearsay", one) / middle(peer, one));
      rows.push([String(rate), `hearsay / ${peer}`, "", ...ratios.map((one) => one.toFixed(2))]);
    }
  }
  table(
    ["messages/s", "system", "lost", "p50 ms", "p99 ms", "max ms", "CPU µs", "busiest µs"],
    rows,
  );
}

const brokers = {
  redis: startRedis,
  nats: () => startBroker("nats-server", ["--addr", "127.0.0.1"]),
};

async function round({ system, bytes, rate, seconds, warmUp }) {
  const broker = await brokers[system]?.();
  const file = fileURLToPath(import.meta.url);
  const children = Array.from({ length: SUBSCRIBERS + 1 }, () => new Child(file));
  try {
    const [publisher] = children;
    let at = broker?.port;
    for (const child of children) {
      const listens = child !== publisher;
      const { address } = await child.ask({ type: "start", system, at, listens, bytes });
      at ??= address;
    }
    await askAll(children, { type: "ready", count: children.length });
    const load = { type: "publish", gapMs: 1000 / rate, bytes };
    await publisher.ask({ ...load, count: Math.max(rate * warmUp, messagesToFillLogs(bytes)) });
    await sleep(1000);
    const cpuBefore = broker?.cpu() ?? 0;
    await askAll(children, { type: "reset" });
    const { refused } = await publisher.ask({ ...load, count: rate * seconds });
    const published = rate * seconds - refused;
    const wanted = SUBSCRIBERS * rate * seconds;
    const { heard, cpus, ...latencies } = await gather(children, wanted);
    if (broker !== undefined) cpus.push(broker.cpu() - cpuBefore);
    const cpu = cpus.reduce((total, one) => total + one, 0) / published;
    const busiest = Math.max(...cpus) / published;
    return { lost: wanted - heard, ...latencies, cpu, busiest };
  } finally {
    for (const child of children) child.end();
    await broker?.end();
  }
}

/**
 * Each function opens the client of one system. It returns the client's `publish` and `ready`
 * functions, and the address that the other processes connect to.
 */
const systems = {
  async hearsay(at, onMessage) {
    const { bytesEncoding, createNode } = await import("hearsay");
    const name = `n${process.pid}`;
    const seeds = at === undefined ? [] : [at];
    const node = createNode({ name, bind: "127.0.0.1:0", secret: false, seeds });
    await node.start();
    // Use views of the receive buffer, because the clients of both brokers also deliver views.
    const topic = node.topic(TOPIC, { encoding: { ...bytesEncoding, takesViews: true } });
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
  async nats(port, onMessage) {
    const nats = await import("nats");
    const client = await nats.connect({ servers: `127.0.0.1:${port}`, noAsyncTraces: true });
    if (onMessage !== undefined)
      client.subscribe(TOPIC, { callback: (_, { data }) => onMessage(data) });
    return {
      address: port,
      publish: (payload) => (client.publish(TOPIC, payload), TAKEN),
      ready: () => client.flush(),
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
  async sockets(port, onMessage, bytes) {
    const ready = () => sleep(100);
    if (onMessage !== undefined) {
      let rest = Buffer.alloc(0);
      connect(port, "127.0.0.1").on("data", (chunk) => {
        const all = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
        let at = 0;
        for (; at + bytes <= all.length; at += bytes) onMessage(all.subarray(at, at + bytes));
        rest = all.subarray(at);
      });
      return { ready };
    }
    const sockets = [];
    const server = createServer({ noDelay: true }, (socket) => sockets.push(socket));
    await once(server.listen(0, "127.0.0.1"), "listening");
    const burst = [];
    const send = () => {
      const all = Buffer.concat(burst.splice(0));
      for (const socket of sockets) socket.write(all);
    };
    const publish = (payload) => {
      if (burst.push(payload) === 1) process.nextTick(send);
      return TAKEN;
    };
    return { address: server.address().port, publish, ready };
  },
};

/** Runs in each child process, and handles the parent's requests. */
function follow() {
  const received = new Heard();
  let client;
  serve({
    ...received.answers,
    async start({ system, at, listens, bytes }) {
      client = await systems[system](
        at,
        listens ? (payload) => received.hear(payload) : undefined,
        bytes,
      );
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
