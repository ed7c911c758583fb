/**
 * Compares durable maps, Keyv and sessions with plain `pg`, `@keyv/postgres` and connect-pg-simple,
 * on one PostgreSQL server with `fsync`.
 *
 *     node bench/maps/database.mjs [--rounds 21] [--instances 3] [--failover] [--sessions]
 *         [--commit-ms 0]
 *
 * It needs PostgreSQL and Linux, and takes about four minutes. With `--failover`, all clients
 * connect through PgBouncer, and commits wait for a synchronous standby. With `--sessions`, it
 * compares only the session stores, which takes one minute. `--commit-ms` adds a delay to each
 * commit, as a slower disk would.
 * @see docs/benchmarks.md
 * @module
 */
import { readFileSync } from "node:fs";
import { promisify } from "node:util";
import { createExpressSessionStore } from "@hearsay/adapters/express-session";
import { createKeyvStore } from "@hearsay/adapters/keyv";
import { KeyvPostgres } from "@keyv/postgres";
import connectPgSimple from "connect-pg-simple";
import session from "express-session";
import { createNode } from "hearsay";
import { postgres } from "hearsay/postgres";
import { Keyv } from "keyv";
import { Pool } from "pg";
import { PgBouncer } from "../../interop/test/pgbouncer.mjs";
import { PostgresServer } from "../../interop/test/postgres-server.mjs";
import { Child, isChild, milliseconds, option, serve } from "../harness/children.mjs";
import { digits, median, printMachine, spread, table } from "../harness/measure.mjs";
import { SECRET } from "../harness/secret.mjs";

const KEYS = Array.from({ length: 1000 }, (_, i) => `key ${i}`);
const LOADED_KEYS = 100_000;
const SLICE_MS = 250;
/** Idle connections stay open, so that the CPU time of their server processes can be read. */
const POOL = { max: 10, idleTimeoutMillis: 0 };
const DURABLE = { fsync: "on", shared_buffers: "128MB" };
const PADDING = "x".repeat(70);

/**
 * Each operation handles `size` keys, sequentially or concurrently. The first `warmUp` time slices
 * are discarded, because V8 keeps compiling the code of a single write for about ten seconds.
 */
const OPERATIONS = {
  read: { size: 100, goal: 0.01, warmUp: 8, run: readInTurn },
  "100 concurrent reads": { size: 100, goal: 1, warmUp: 8, run: readAtOnce },
  "single write": { size: 1, goal: 1.3, warmUp: 40, run: writeAtOnce },
  "100 concurrent writes": { size: 100, goal: 1, warmUp: 8, run: writeAtOnce },
};

let sequence = 0;

if (isChild()) serveInstance();
else await compare(process.argv.slice(2));

async function compare(args) {
  const rounds = Number(option(args, "rounds", 21));
  const instances = Number(option(args, "instances", 3));
  printMachine();
  console.log(`Instances of hearsay: ${instances}\n`);
  const server = await PostgresServer.create({
    ...DURABLE,
    commit_delay: String(1000 * Number(option(args, "commit-ms", 0))),
    commit_siblings: "0",
  });
  const standby = args.includes("--failover")
    ? await server.synchronousStandby(DURABLE)
    : undefined;
  const bouncer = standby && (await PgBouncer.create(server));
  const { connection } = bouncer ?? server;
  const pool = server.pool({ ...POOL, ...connection });
  const others = Array.from({ length: instances - 1 }, () => new Child(import.meta.filename));
  let node;
  let theirs = [];
  try {
    node = await startNode(pool);
    const ours = await hearsayClients(node);
    theirs = await sqlClients(server, connection);
    const pids = await Promise.all(others.map((other) => other.ask({ type: "join", connection })));
    const pairs = ours.map((client, i) => [client, theirs[i]]);
    const isBrief = args.includes("--sessions");
    await compareOperations(isBrief ? pairs.slice(-1) : pairs, rounds, async () => {
      const { rows } = await pool.query("SELECT pid FROM pg_stat_activity");
      return [...rows, ...pids].map(({ pid }) => pid);
    });
    if (!isBrief) await measureLoad(node, pool, connection, rounds);
  } finally {
    for (const other of others) other.end("SIGKILL");
    await node?.stop();
    for (const client of theirs) await client.close?.();
    await server.remove();
    await bouncer?.remove();
    await standby?.remove();
  }
}

async function startNode(pool) {
  const name = `bench-${process.pid}`;
  const node = createNode({ name, bind: "127.0.0.1:0", secret: SECRET, database: postgres(pool) });
  await node.start();
  await node.ready();
  return node;
}

async function hearsayClients(node) {
  const map = node.map("bench", { durable: true });
  const store = createKeyvStore(node, { durable: true });
  const sessions = createExpressSessionStore(node);
  await Promise.all([map.ready(), store.ready(), sessions.ready()]);
  return [
    { name: "durable map", get: (key) => map.get(key), set: (key, value) => map.set(key, value) },
    keyvClient("Keyv, durable", store),
    sessionClient("sessions", sessions),
  ];
}

async function sqlClients(server, connection) {
  const pool = server.pool({ ...POOL, ...connection });
  await pool.query("CREATE TABLE plain (key text PRIMARY KEY, value jsonb NOT NULL)");
  const select = "SELECT value FROM plain WHERE key = $1";
  const upsert = "INSERT INTO plain VALUES ($1, $2) ON CONFLICT (key) DO UPDATE SET value = $2";
  const uri = `postgres://postgres@127.0.0.1:${connection.port}/postgres`;
  const keyv = new KeyvPostgres({ uri, ...POOL });
  const PgStore = connectPgSimple(session);
  const sessions = new PgStore({ pool, createTableIfMissing: true, pruneSessionInterval: false });
  return [
    {
      name: "plain pg",
      get: async (key) => (await pool.query(select, [key])).rows[0]?.value,
      set: (key, value) => pool.query(upsert, [key, value]),
    },
    { ...keyvClient("@keyv/postgres", keyv), close: () => keyv.disconnect() },
    sessionClient("connect-pg-simple", sessions),
  ];
}

function keyvClient(name, store) {
  const keyv = new Keyv({ store, throwOnErrors: true });
  return { name, get: (key) => keyv.get(key), set: (key, value) => keyv.set(key, value) };
}

function sessionClient(name, store) {
  const [get, set] = [store.get, store.set].map((method) => promisify(method.bind(store)));
  return { name, get, set: (id, value) => set(id, { cookie: {}, ...value }) };
}

async function readInTurn(client, size) {
  for (let i = 0; i < size; i++) {
    const result = client.get(KEYS[sequence++ % KEYS.length]);
    const value = result instanceof Promise ? await result : result;
    if (value?.padding !== PADDING) throw new Error(`${client.name} has lost a value`);
  }
}

function readAtOnce(client, size) {
  return Promise.all(Array.from({ length: size }, () => readInTurn(client, 1)));
}

/** Every value is new, so that no store can skip the write. */
function writeAtOnce(client, size) {
  const write = () => client.set(KEYS[sequence++ % KEYS.length], { sequence, padding: PADDING });
  return Promise.all(Array.from({ length: size }, write));
}

async function compareOperations(pairs, rounds, otherPids) {
  for (const client of pairs.flat()) await writeAtOnce(client, KEYS.length);
  const rows = [];
  for (const [title, operation] of Object.entries(OPERATIONS)) {
    for (const pair of pairs) {
      const samples = pair.map(() => []);
      for (let round = -operation.warmUp; round < rounds; round++) {
        for (const [i, client] of pair.entries()) {
          const sample = await measure(client, operation, await otherPids());
          if (round >= 0) samples[i].push(sample);
        }
      }
      const ratio = median(samples[0].map(({ wall }, i) => wall / samples[1][i].wall)).median;
      const outcome = ratio <= operation.goal ? "met" : "missed";
      const verdict = pair[0].name === "durable map" ? `, ${outcome} (≤ ${operation.goal})` : "";
      for (const [i, { name }] of pair.entries()) {
        const [wall, own, others] = columns(samples[i], ["wall", "own", "others"]);
        const cpu = [own, others].map((values) => digits(median(values).median));
        rows.push([
          title,
          name,
          spread(wall),
          ...cpu,
          i === 0 ? ratio.toPrecision(3) + verdict : "",
        ]);
      }
    }
  }
  const cpu = ["CPU µs, caller", "CPU µs, server and replicas"];
  table(["operation", "store", "µs per key", ...cpu, "time ratio (goal)"], rows);
}

/**
 * Returns three times in µs per key: the elapsed time, the CPU time of this process, and the CPU
 * time of the other processes.
 */
async function measure(client, { size, run }, pids) {
  const before = pids.map(cpuMsOf);
  const usage = process.cpuUsage();
  const start = milliseconds();
  let keys = 0;
  for (; milliseconds() - start < SLICE_MS; keys += size) await run(client, size);
  const wallMs = milliseconds() - start;
  const { user, system } = process.cpuUsage(usage);
  const othersMs = pids.reduce((sum, pid, i) => sum + Math.max(0, cpuMsOf(pid) - before[i]), 0);
  return {
    wall: (1000 * wallMs) / keys,
    own: (user + system) / keys,
    others: (1000 * othersMs) / keys,
  };
}

/** The CPU time of the main thread of a process, or 0 if the process has exited. */
function cpuMsOf(pid) {
  try {
    return Number(readFileSync(`/proc/${pid}/schedstat`, "utf8").split(" ")[0]) / 1e6;
  } catch (error) {
    if (error.code === "ENOENT" || error.code === "ESRCH") return 0;
    throw error;
  }
}

function columns(samples, fields) {
  return fields.map((field) => samples.map((sample) => sample[field]));
}

/** No other instance has the map open, so each new process loads it from the database. */
async function measureLoad(node, pool, connection, rounds) {
  const map = node.map("large", { durable: true });
  await map.ready();
  for (let first = 0; first < LOADED_KEYS; first += KEYS.length) {
    const write = (_, i) => map.set(`key ${first + i}`, { sequence: i, padding: PADDING });
    await Promise.all(KEYS.map(write));
  }
  await map.close();
  // Run these now, or the server runs them in the background and occupies the cores during the
  // measurement.
  for (const text of ["VACUUM ANALYZE", "CHECKPOINT"]) await pool.query(text);
  const samples = [];
  for (let round = 0; round < rounds; round++) {
    const loader = new Child(import.meta.filename);
    try {
      samples.push(await loader.ask({ type: "load", connection }));
    } finally {
      loader.end("SIGKILL");
    }
  }
  const row = (title, fields, goalMs) => {
    const [wall, cpu] = columns(samples, fields);
    const verdict = median(wall).median <= goalMs ? "met" : "missed";
    return [title, spread(wall), spread(cpu), `${verdict} (≤ ${digits(goalMs)} ms)`];
  };
  table(
    [`a new process loads ${digits(LOADED_KEYS)} keys`, "ms", "CPU ms, main thread", "goal"],
    [
      row("until ready()", ["wallMs", "cpuMs"], 2000),
      row("longest event-loop delay", ["delayMs", "delayCpuMs"], 20),
    ],
  );
}

function serveInstance() {
  process.once("disconnect", () => process.exit(1));
  serve({
    async join({ connection }) {
      await hearsayClients(await startNode(new Pool({ ...connection, ...POOL })));
      return { pid: process.pid };
    },
    async load({ connection }) {
      const node = await startNode(new Pool({ ...connection, ...POOL }));
      const now = () => ({ wall: milliseconds(), cpu: cpuMsOf(process.pid) });
      const start = now();
      let [last, delayMs, delayCpuMs] = [start, 0, 0];
      const sample = () => {
        const next = now();
        delayMs = Math.max(delayMs, next.wall - last.wall);
        delayCpuMs = Math.max(delayCpuMs, next.cpu - last.cpu);
        last = next;
      };
      const timer = setInterval(sample, 1);
      const map = node.map("large", { durable: true });
      await map.ready({ complete: true });
      sample();
      clearInterval(timer);
      if (map.size !== LOADED_KEYS) throw new Error(`the map has only ${map.size} keys`);
      await node.close();
      return { wallMs: last.wall - start.wall, cpuMs: last.cpu - start.cpu, delayMs, delayCpuMs };
    },
  });
}
