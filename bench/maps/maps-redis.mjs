/**
 * Compares a shared map with Redis. It measures reads, writes, acknowledged writes, atomic
 * additions and updates, and the time until another process sees a write. Only hearsay encrypts.
 *
 *     npm run build && npm install --no-save ioredis
 *     node bench/maps/maps-redis.mjs [seconds=2] [--bytes 100] [--rounds 5] [--only WORD]
 *         [--warm 50000] [--holders 3] [--replicas holders−1]
 *
 * hearsay runs as `--holders` processes, each with a replica of the map. Redis runs as a server
 * with `--replicas` replicas (by default, it keeps as many copies as hearsay), and two processes
 * with one client each. The benchmark starts `redis-server` on free ports of 127.0.0.1, without
 * persistence, and stops it at the end. Both systems run throughout, and each figure is measured on
 * them alternately. CPU is the CPU time of all processes of a system, until half a second after the
 * last call.
 *
 * One process reads and writes 1,000 keys, with one call at a time and with 100 concurrent calls.
 * An acknowledged write has reached one other node (`copies: 1`), or one Redis replica (`SET`, then
 * `WAIT 1`). With `copies: "all"`, the write has reached every other replica, in both systems. A
 * second process watches the map, or subscribes to Redis's notifications for the key and then reads
 * the value. The reported time is from the call of `set` until the second process has the value.
 *
 * `add` and `update` use a map with `policy: "majority"`, and the caller is not the map's leader.
 * Redis runs `INCR`, or `GET` and a compare-and-swap in Lua. It then waits for as many replicas as
 * make a majority. `--only majority` selects these rows.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { startRedis } from "../harness/beside-redis.mjs";
import { askAll, Child, isChild, milliseconds, option, serve, sum } from "../harness/children.mjs";
import { printMachine, quantile, spread, table } from "../harness/measure.mjs";
import { SECRET } from "../harness/secret.mjs";

const FILE = fileURLToPath(import.meta.url);
const KEYS = 1000;
const AT_ONCE = 100;
/** The number of calls between two readings of the clock. */
const BATCH = 100;
/**
 * The number of unmeasured warm-up calls of each kind. V8 needs this many to finish compiling
 * hearsay's code path.
 */
const WARM_CALLS = 50_000;
const SIGHTINGS = 300;

const CALLS = [
  ["reads", "get", 1],
  ["writes, one at a time", "set", 1],
  [`writes, ${AT_ONCE} at a time`, "set", AT_ONCE],
  ["acknowledged writes, one at a time", "keep", 1],
  [`acknowledged writes, ${AT_ONCE} at a time`, "keep", AT_ONCE],
  ["writes that all replicas acknowledge", "share", 1],
  ["add with a majority, one at a time", "add", 1],
  [`add with a majority, ${AT_ONCE} at a time`, "add", AT_ONCE],
  ["update with a majority, one at a time", "update", 1],
  [`update with a majority, ${AT_ONCE} at a time`, "update", AT_ONCE],
];

const SWAP =
  'if (redis.call("get", KEYS[1]) or "") ~= ARGV[1] then return 0 end redis.call("set", KEYS[1], ARGV[2]) return 1';

/** Returns the next version of a value that is about `bytes` long in JSON. */
const revised = (old, bytes) => ({
  version: (old?.version ?? 0) + 1,
  text: old?.text ?? "x".repeat(Math.max(0, bytes - 25)),
});

const SEEN = "ms until another process sees a write";

async function lead(args) {
  const bytes = Number(option(args, "bytes", 100));
  const rounds = Number(option(args, "rounds", 5));
  const only = option(args, "only", "");
  const warm = Number(option(args, "warm", WARM_CALLS));
  const holders = Number(option(args, "holders", 3));
  const replicas = Number(option(args, "replicas", holders - 1));
  const calls = CALLS.filter(([words]) => words.includes(only));
  const [seconds = 2] = args.map(Number);
  printMachine();
  const systems = [await startNodes(holders), await startServers(replicas)];
  try {
    await sleep(2000);
    for (const system of systems) await warmUp(system, calls, warm, bytes);
    // Maps the name of each figure to the results of each system in each round.
    const figures = new Map(
      [...calls.map(([words]) => words), SEEN].map((name) => [name, [[], []]]),
    );
    for (let i = 0; i < rounds; i++) {
      for (const [words, act, atOnce] of calls) {
        for (const [place, system] of systems.entries()) {
          const figure = await rateOf(system, { act, atOnce, bytes, seconds });
          figures.get(words)[place].push(figure);
        }
      }
      for (const [place, system] of systems.entries()) {
        figures.get(SEEN)[place].push(await sightings(system, bytes));
      }
    }
    const row = (name, ...fields) => {
      const cells = fields.flatMap((field) => {
        return figures.get(name).map((all) => spread(all.map((one) => one[field])));
      });
      return [name, ...cells];
    };
    const heads = ["hearsay", "Redis", "CPU, µs a call: hearsay", "Redis"];
    table(
      ["calls a second", ...heads],
      calls.map(([words]) => row(words, "rate", "cpu")),
    );
    table(["", "p50: hearsay", "Redis", "p99: hearsay", "Redis"], [row(SEEN, "p50", "p99")]);
  } finally {
    for (const { end } of systems) end();
  }
}

/**
 * V8 compiles hot code while it runs, so measuring a program that has just started would measure
 * the compiler.
 */
async function warmUp({ children }, kinds, calls, bytes) {
  for (const [, act, atOnce] of kinds) {
    await children[0].ask({ type: "run", act, atOnce, bytes, calls });
  }
}

async function startNodes(holders) {
  const children = Array.from({ length: holders }, () => new Child(FILE));
  // The last child starts first, and leads as the oldest member. The first child makes the calls.
  const [first, ...others] = children.toReversed();
  const { address } = await first.ask({ type: "start", system: "hearsay" });
  await askAll(others, { type: "start", system: "hearsay", at: address });
  return { children, servers: [], end: () => children.forEach((child) => child.end()) };
}

async function startServers(replicas) {
  const server = await startRedis("--notify-keyspace-events", "K$");
  const from = ["--replicaof", `127.0.0.1 ${server.port}`];
  const servers = [server];
  while (servers.length <= replicas) {
    servers.push(await startRedis(...from, "--repl-diskless-load", "on-empty-db"));
  }
  const children = Array.from({ length: 2 }, () => new Child(FILE));
  await askAll(children, { type: "start", system: "redis", at: server.port, replicas });
  return { children, servers, end: () => [...children, ...servers].forEach((one) => one.end()) };
}

async function rateOf(system, question) {
  const before = await cpuOf(system);
  const { calls, ms } = await system.children[0].ask({ type: "run", ...question });
  await sleep(500);
  return { rate: (1000 * calls) / ms, cpu: ((await cpuOf(system)) - before) / calls };
}

/** Returns the CPU time that all processes of a system have used since they started, in µs. */
async function cpuOf({ children, servers }) {
  const used = await askAll(children, { type: "cpu" });
  return sum(used, "cpu") + servers.reduce((total, server) => total + server.cpu(), 0);
}

async function sightings({ children: [writer, watcher] }, bytes) {
  await watcher.ask({ type: "watch" });
  await writer.ask({ type: "show", bytes });
  await sleep(500);
  const { seen } = await watcher.ask({ type: "seen" });
  if (seen.length !== SIGHTINGS) throw new Error(`${seen.length} of ${SIGHTINGS} writes were seen`);
  return { p50: quantile(seen, 0.5), p99: quantile(seen, 0.99) };
}

/**
 * Each function opens the client of one system, and returns its functions to read, write and watch.
 */
const clients = {
  async hearsay(at) {
    const { bytesEncoding, createNode } = await import("hearsay");
    const seeds = at === undefined ? [] : [at];
    const node = createNode({
      name: `n${process.pid}`,
      bind: "127.0.0.1:0",
      seeds,
      secret: SECRET,
    });
    await node.start();
    const map = node.map("bench", { encoding: bytesEncoding });
    const agreed = node.map("agreed", { policy: "majority" });
    await Promise.all([map.ready(), agreed.ready()]);
    return {
      address: node.address,
      get: (key) => map.get(key),
      set: (key, value) => map.set(key, value),
      keep: (key, value) => map.set(key, value, { copies: 1 }),
      share: (key, value) => map.set(key, value, { copies: "all" }),
      add: (key) => agreed.add(`sum ${key}`, 1),
      update: (key, { length }) => agreed.update(`record ${key}`, (old) => revised(old, length)),
      watch(onValue) {
        map.watch(({ key, value }) => {
          if (key === "shown") onValue(value);
        });
      },
    };
  },
  async redis(port, replicas) {
    const { default: Redis } = await import("ioredis");
    const client = new Redis({ port, host: "127.0.0.1" });
    client.defineCommand("swap", { numberOfKeys: 1, lua: SWAP });
    const confirmed = async (write, wanted) => {
      const [result, copies] = await Promise.all([write, client.wait(wanted, 10_000)]);
      if (copies < wanted) throw new Error("a replica does not answer");
      return result;
    };
    const majority = Math.ceil(replicas / 2);
    return {
      address: port,
      get: (key) => client.getBuffer(key),
      set: (key, value) => client.set(key, value),
      keep: (key, value) => confirmed(client.set(key, value), 1),
      share: (key, value) => confirmed(client.set(key, value), replicas),
      add: (key) => confirmed(client.incr(`sum ${key}`), majority),
      async update(key, { length }) {
        for (;;) {
          const old = await client.get(`record ${key}`);
          const text = JSON.stringify(revised(JSON.parse(old), length));
          if (await confirmed(client.swap(`record ${key}`, old ?? "", text), majority)) return;
        }
      },
      async watch(onValue) {
        const listener = new Redis({ port, host: "127.0.0.1" });
        listener.on("message", async (channel) => {
          onValue(await client.getBuffer(channel.slice("__keyspace@0__:".length)));
        });
        await listener.subscribe("__keyspace@0__:shown");
      },
    };
  },
};

/** Returns the request handlers of a child process. */
function answersOfChild() {
  let client;
  let watches = false;
  let seen = [];
  return {
    async start({ system, at, replicas }) {
      client = await clients[system](at, replicas);
      return { address: client.address };
    },
    cpu() {
      const { user, system } = process.cpuUsage();
      return { cpu: user + system };
    },
    async run({ act, atOnce, bytes, seconds = 0, calls: min = 0 }) {
      const keys = Array.from({ length: KEYS }, (_, i) => `key ${i}`);
      const value = Buffer.alloc(bytes, 1);
      if (act === "get") for (const key of keys) await client.set(key, value);
      const startedAt = milliseconds();
      const end = startedAt + 1000 * seconds;
      let calls = 0;
      const caller = async () => {
        do {
          for (let i = 0; i < BATCH; i++) await client[act](keys[calls++ % KEYS], value);
        } while (milliseconds() < end || calls < min);
      };
      await Promise.all(Array.from({ length: atOnce }, caller));
      return { calls, ms: milliseconds() - startedAt };
    },
    async watch() {
      seen = [];
      if (watches) return;
      watches = true;
      await client.watch((value) => {
        seen.push(milliseconds() - new DataView(value.buffer, value.byteOffset).getFloat64(0));
      });
    },
    async show({ bytes }) {
      for (let i = 0; i < SIGHTINGS; i++) {
        const value = Buffer.alloc(bytes);
        value.writeDoubleBE(milliseconds());
        await client.set("shown", value);
        await sleep(10);
      }
    },
    seen: () => ({ seen }),
  };
}

if (isChild()) serve(answersOfChild());
else await lead(process.argv.slice(2));
