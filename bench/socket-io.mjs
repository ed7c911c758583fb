/**
 * The socket.io adapter, compared with socket.io's own Redis adapter: three servers, each in a process of its own with one client.
 *
 *     npm run build && npm install --no-save ioredis @socket.io/redis-adapter && node bench/socket-io.mjs [rate=1000] [seconds=5]
 *         [--rounds 3]
 *
 * The first server emits `rate` events a second to all clients. Latency is from `emit` to the clients of the other two servers. CPU is user
 * and system time of all processes, that of redis-server included, for each event. A burst is 500 events in one turn, until the last
 * client has the last one.
 *
 * Then the same program meets faults while 200 events a second go on: the second process stands still for 3 s, the third is killed and
 * starts again. `missed` and `twice` are events of the second client. `noticed` is the time from the kill until `fetchSockets` of the first
 * server answers without the dead one.
 * @module
 */
import { fork } from "node:child_process";
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { startRedis } from "./beside-redis.mjs";
import { printMachine, spread, table } from "./measure.mjs";

const SERVERS = 3;
const BURST = 500;

const milliseconds = () => Number(process.hrtime.bigint()) / 1e6;

async function lead(args) {
  const at = args.indexOf("--rounds");
  const rounds = Number(at < 0 ? 3 : args.splice(at, 2)[1]);
  const [rate = 1000, seconds = 5] = args.map(Number);
  printMachine();
  const runs = { hearsay: [], redis: [] };
  for (let i = 0; i < rounds; i++) {
    for (const [system, all] of Object.entries(runs)) all.push(await round(system, rate, seconds));
  }
  const columns = ["p50", "p99", "burst", "cpu", "lost", "missed", "twice", "noticed"];
  const rows = Object.entries(runs).map(([system, all]) => {
    return [system].concat(columns.map((column) => spread(all.map((run) => run[column]))));
  });
  const units = ["p50 ms", "p99 ms", "burst ms", "CPU µs", "lost", "missed", "twice", "noticed ms"];
  table([""].concat(units), rows);
}

async function round(system, rate, seconds) {
  const redis = system === "redis" ? await startRedis() : undefined;
  const places = [];
  try {
    let at = redis?.port;
    for (let i = 0; i < SERVERS; i++) {
      const place = new Place();
      places.push(place);
      const { address } = await place.ask({ type: "start", system, name: `s${i}`, at });
      at ??= address;
    }
    const [first, second, third] = places;
    await first.ask({ type: "ready", count: SERVERS });
    await first.ask({ type: "emit", rate, seconds: 1 });
    await sleep(500);
    await askAll(places, { type: "reset" });
    const redisCpu = redis?.cpu() ?? 0;
    const { emitted } = await first.ask({ type: "emit", rate, seconds });
    await sleep(1000);
    const told = await askAll(places, { type: "take" });
    const cpu = told.reduce((sum, one) => sum + one.cpu, (redis?.cpu() ?? 0) - redisCpu);
    const latencies = Float64Array.from(told.slice(1).flatMap((one) => one.latencies)).sort();
    const quantile = (share) => latencies[Math.floor(share * (latencies.length - 1))];

    const began = milliseconds();
    const ends = places.slice(1).map((place) => place.ask({ type: "await", count: BURST }));
    await first.ask({ type: "burst" });
    const burst = Math.max(...(await Promise.all(ends)).map((end) => end.at)) - began;

    await askAll(places, { type: "reset" });
    const emission = first.ask({ type: "emit", rate: 200, seconds: 12 });
    await sleep(1000);
    second.signal("SIGSTOP");
    await sleep(3000);
    second.signal("SIGCONT");
    await sleep(1000);
    third.signal("SIGKILL");
    const { ms: noticed } = await first.ask({ type: "fetch", count: SERVERS - 1 });
    places[2] = new Place();
    await places[2].ask({ type: "start", system, name: "s2", at });
    const { emitted: wanted } = await emission;
    await sleep(1000);
    const { numbers } = await second.ask({ type: "take" });
    const missed = wanted - new Set(numbers).size;
    return {
      p50: quantile(0.5),
      p99: quantile(0.99),
      burst,
      cpu: cpu / emitted,
      lost: (SERVERS - 1) * emitted - latencies.length,
      missed,
      twice: numbers.length - new Set(numbers).size,
      noticed,
    };
  } finally {
    for (const place of places) place.signal("SIGKILL");
    redis?.end();
  }
}

const askAll = (places, question) => Promise.all(places.map((place) => place.ask(question)));

/** A process with a server and its client, as the leader sees it. */
class Place {
  #child = fork(fileURLToPath(import.meta.url), ["place"], { serialization: "advanced" });
  #open = new Map();
  #count = 0;

  constructor() {
    this.#child.on("message", ({ id, answer }) => {
      this.#open.get(id)?.(answer);
      this.#open.delete(id);
    });
  }

  ask(question) {
    const id = ++this.#count;
    this.#child.send({ id, question });
    return new Promise((resolve) => this.#open.set(id, resolve));
  }

  signal(signal) {
    this.#child.kill(signal);
  }
}

/** What a place does, by the question's type. */
const place = {
  numbers: [],
  latencies: [],
  cpuBefore: process.cpuUsage(),
  awaited: undefined,

  async start({ system, name, at }) {
    const [{ Server }, { io: connect }] = await Promise.all([
      import("socket.io"),
      import("socket.io-client"),
    ]);
    const { adapter, address } = await (system === "redis"
      ? redisAdapter(at)
      : ownAdapter(name, at));
    const http = createServer();
    this.io = new Server(http, { adapter });
    await new Promise((resolve) => http.listen(0, "127.0.0.1", resolve));
    const client = connect(`http://127.0.0.1:${http.address().port}`, {
      transports: ["websocket"],
    });
    client.on("event", (number, sentAt) => {
      this.numbers.push(number);
      this.latencies.push(milliseconds() - sentAt);
    });
    client.on("burst", (number) => {
      if (number === this.awaited?.count) this.awaited.resolve({ at: milliseconds() });
    });
    await new Promise((resolve) => client.once("connect", resolve));
    return { address };
  },

  async ready({ count }) {
    while ((await this.io.of("/").adapter.serverCount()) < count) await sleep(20);
    await sleep(500);
  },

  async emit({ rate, seconds }) {
    const began = milliseconds();
    let emitted = 0;
    while (milliseconds() - began < 1000 * seconds) {
      const due = ((milliseconds() - began) / 1000) * rate;
      while (emitted < due) this.io.emit("event", emitted++, milliseconds());
      await sleep(1);
    }
    return { emitted };
  },

  async burst() {
    for (let i = 1; i <= BURST; i++) this.io.emit("burst", i);
  },

  await({ count }) {
    return new Promise((resolve) => {
      this.awaited = { count, resolve };
    });
  },

  /** How long until the sockets of `count` servers are all that there are. */
  async fetch({ count }) {
    const began = milliseconds();
    for (;;) {
      const sockets = await this.io.fetchSockets().catch(() => []);
      if (sockets.length === count) return { ms: milliseconds() - began };
      await sleep(20);
    }
  },

  async reset() {
    this.numbers = [];
    this.latencies = [];
    this.cpuBefore = process.cpuUsage();
  },

  async take() {
    const { user, system } = process.cpuUsage(this.cpuBefore);
    return { numbers: this.numbers, latencies: this.latencies, cpu: user + system };
  },
};

async function ownAdapter(name, at) {
  const [{ createNode }, { createAdapter }] = await Promise.all([
    import("hearsay"),
    import("@hearsay/adapters/socket.io"),
  ]);
  const node = createNode({ name, bind: "127.0.0.1:0", seeds: at === undefined ? [] : [at] });
  await node.start();
  return { adapter: createAdapter(node), address: node.address };
}

async function redisAdapter(port) {
  const [{ Redis }, { createAdapter }] = await Promise.all([
    import("ioredis"),
    import("@socket.io/redis-adapter"),
  ]);
  const client = new Redis({ port, host: "127.0.0.1" });
  return { adapter: createAdapter(client, client.duplicate()), address: port };
}

if (process.argv[2] === "place") {
  process.on("message", async ({ id, question }) => {
    process.send({ id, answer: (await place[question.type](question)) ?? {} });
  });
} else await lead(process.argv.slice(2));
