/**
 * Compares `node.lock` with `pg_advisory_lock` and a Redis lock. It measures the time until a
 * waiter gets the lock of a killed or paused holder, the load on the database while locks are held,
 * and locks per second. Everything runs on loopback, with the `lan` preset. Only hearsay encrypts.
 *
 *     node bench/locks/locks.mjs [ROUNDS]                     needs PostgreSQL and redis-server
 *     node bench/locks/locks.mjs failover [ROUNDS]            only the failover times
 *     node bench/locks/locks.mjs rates [ROUNDS] [--ms 1500]   only locks per second, compared with
 *                                                             Redis and with `lock-floor.mjs`
 *
 * Three processes compete for one name, or use ten names each. In the third workload, a single
 * process, which is not the leader, takes one lock at a time. `--warm-ms` sets the warm-up of each
 * workload.
 * @module
 */
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { PostgresServer } from "../../interop/test/postgres-server.mjs";
import { startRedis } from "../harness/beside-redis.mjs";
import { askAll, Child, isChild, milliseconds, option, serve, sum } from "../harness/children.mjs";
import { reportGoal } from "../harness/goals.mjs";
import { LOCKS } from "./lock-clients.mjs";
import { minimalLock } from "./lock-floor.mjs";
import { digits, printMachine, quantile, spread, table } from "../harness/measure.mjs";

const PROCESSES = 3;
/**
 * The time allowed for the members of a new cluster to reach agreement, and for all waiters to be
 * queued.
 */
const SETTLE_MS = 4000;
const GIVE_UP_MS = 30_000;
const LOAD_MS = 10_000;
/** On two cores, hearsay's rate keeps rising for about 6 s while V8 compiles its code. */
const WARM_UP_MS = 8000;
const LOADS = [3, 20].flatMap((nodes) => [1, 100].map((locks) => ({ nodes, locks })));

const CLIENTS = { ...LOCKS, floor: minimalLock };
/** For each workload, a function that returns the lock names that process `i` uses. */
const WORKLOADS = {
  "one name": () => ["lock"],
  "30 names": (i) => Array.from({ length: 10 }, (_, key) => `${i} ${key}`),
  // The first process is the oldest member, and therefore the leader.
  "one caller": (i) => (i === PROCESSES - 1 ? ["own lock"] : []),
};

const args = process.argv.slice(2);
const rateMs = Number(option(args, "ms", 1500));
const warmUpMs = Number(option(args, "warm-ms", WARM_UP_MS));

if (isChild()) serveLocks();
else if (args[0] === "rates") await compareRates(Number(args[1] ?? 3));
else if (args[0] === "failover") await compare(Number(args[1] ?? 6), { onlyFailover: true });
else await compare(Number(args[0] ?? 6), { onlyFailover: false });

function serveLocks() {
  const clients = [];
  const holding = [];
  serve({
    async open({ kind, place }) {
      clients.push(await CLIENTS[kind](place));
      return { address: clients.at(-1).address };
    },
    warm: ({ client }) => clients[client].lock("warm", () => {}),
    /** Requests a lock, and never releases it. */
    take({ key, client = 0 }) {
      const forever = (resolve) => () => new Promise(() => resolve({ at: milliseconds() }));
      holding.push(new Promise((resolve) => void clients[client].lock(key, forever(resolve))));
    },
    held: () => holding.at(-1),
    count: () => ({
      statements: sum(
        clients.map(({ counts }) => counts),
        "statements",
      ),
    }),
    async cycle({ keys, ms }) {
      const end = milliseconds() + ms;
      const before = process.cpuUsage();
      let locks = 0;
      const count = () => void (milliseconds() < end && locks++);
      const loop = async (key) => {
        while (milliseconds() < end) await clients[0].lock(key, count);
      };
      // A process without keys still serves the others, so its CPU time counts.
      await Promise.all([...keys.map(loop), sleep(ms)]);
      const { user, system } = process.cpuUsage(before);
      return { locks, cpu: user + system };
    },
  });
}

async function compare(rounds, { onlyFailover }) {
  printMachine();
  const postgres = await PostgresServer.create({ fsync: "on", max_connections: "300" });
  const redis = await startRedis();
  const servers = { postgres: postgres.connection, redisPort: redis.port };
  const kinds = Object.keys(LOCKS);
  const rows = [];
  /** These measurements spend most of their time waiting, so all kinds of lock run concurrently. */
  const addRow = async (title, measure) => {
    rows.push([title, ...(await Promise.all(kinds.map(measure)))]);
  };
  try {
    for (const [signal, fate] of [
      ["SIGKILL", "killed"],
      ["SIGSTOP", "paused"],
    ]) {
      await addRow(`failover, holder ${fate}`, (kind) => failovers(kind, servers, signal, rounds));
    }
    if (onlyFailover) return table(["", ...kinds], rows);
    for (const { nodes, locks } of LOADS) {
      await addRow(`statements/s, nodes: ${nodes}, locks: ${locks}`, (kind) => {
        return withCluster(kind, servers, nodes, (children) => load(children, nodes, locks));
      });
    }
    const rates = [];
    for (const kind of kinds) rates.push(await ratesOf(kind, servers, 5));
    for (const workload of Object.keys(WORKLOADS))
      rows.push([`locks/s, ${workload}`, ...rates.map((one) => spread(one[workload].perSecond))]);
    table(["", ...kinds], rows);
  } finally {
    await Promise.all([postgres.remove(), redis.end()]);
  }
}

async function compareRates(rounds) {
  printMachine();
  const redis = await startRedis();
  const kinds = ["hearsay, majority", "Redis lock", "floor"];
  try {
    const rates = [];
    for (const kind of kinds) {
      const serverCpu = kind === "Redis lock" ? () => redis.cpu() : undefined;
      rates.push(await ratesOf(kind, { redisPort: redis.port }, rounds, serverCpu));
    }
    const row = (title, workload, field) => {
      const samples = rates.map((one) => one[workload][field]);
      const [own, ...others] = samples.map((values) => quantile(values, 0.5));
      const ratios = others.map((other) => digits(own / other));
      return [`${title}, ${workload}`, ...samples.map((values) => spread(values)), ...ratios];
    };
    const rows = Object.keys(WORKLOADS).flatMap((workload) => [
      row("locks/s", workload, "perSecond"),
      row("CPU per lock, µs", workload, "cpu"),
    ]);
    table(["", ...kinds, "ratio to Redis", "ratio to floor"], rows);
    for (const [workload, times] of Object.entries({
      "one name": 0.5,
      "30 names": 1,
      "one caller": undefined,
    })) {
      const [ours, theirs, floor] = rates.map((one) => quantile(one[workload].perSecond, 0.5));
      reportGoal(`locks/s, ${workload}`, ours, {
        peer: "Redis",
        theirs,
        times,
        atLeast: true,
        floor,
      });
    }
  } finally {
    await redis.end();
  }
}

/** Node `i` is client `i / PROCESSES` of process `i % PROCESSES`. */
async function withCluster(kind, servers, nodes, measure) {
  const children = Array.from({ length: PROCESSES }, () => new Child(new URL(import.meta.url)));
  try {
    const scope = randomUUID();
    const seeds = [];
    for (let i = 0; i < nodes; i++) {
      const place = { ...servers, scope, name: `n${i}`, seeds };
      const { address } = await children[i % PROCESSES].ask({ type: "open", kind, place });
      if (i === 0 && address !== undefined) seeds.push(address);
    }
    // Every node takes a lock once, so that all members become voters.
    for (let i = 0; i < nodes; i++)
      await children[i % PROCESSES].ask({ type: "warm", client: Math.floor(i / PROCESSES) });
    return await measure(children);
  } finally {
    for (const child of children) child.end("SIGKILL");
  }
}

/**
 * Each process is the holder in turn, because with hearsay the holder may or may not also be the
 * leader.
 */
async function failovers(kind, servers, signal, rounds) {
  const seconds = [];
  for (let round = 0; round < rounds; round++) {
    const ms = await withCluster(kind, servers, PROCESSES, (children) => {
      return failover(children[round % PROCESSES], children, signal);
    });
    if (ms === Infinity) return `none in ${GIVE_UP_MS / 1000} s`;
    seconds.push(ms / 1000);
  }
  return `${spread(seconds)} s`;
}

async function failover(holder, children, signal) {
  const waiters = children.filter((child) => child !== holder);
  await holder.ask({ type: "take", key: "lock" });
  await holder.ask({ type: "held" });
  await askAll(waiters, { type: "take", key: "lock" });
  // The random delay lets the fault occur at any moment between two renewals.
  await sleep(SETTLE_MS + Math.random() * 2000);
  const faultAt = milliseconds();
  holder.end(signal);
  const never = sleep(GIVE_UP_MS, { at: Infinity }, { ref: false });
  const { at } = await Promise.race([...waiters.map((one) => one.ask({ type: "held" })), never]);
  if (at < faultAt) throw new Error("a waiter had the lock before the fault");
  return at - faultAt;
}

/**
 * Measures the statements per second while each lock has a holder, and a waiter on the next node.
 */
async function load(children, nodes, locks) {
  for (let lock = 0; lock < locks; lock++) {
    for (const node of [lock % nodes, (lock + 1) % nodes]) {
      const take = { type: "take", key: `lock ${lock}`, client: Math.floor(node / PROCESSES) };
      await children[node % PROCESSES].ask(take);
    }
  }
  await sleep(SETTLE_MS);
  const count = async () => sum(await askAll(children, { type: "count" }), "statements");
  const [before, startedAt] = [await count(), milliseconds()];
  await sleep(LOAD_MS);
  return digits((((await count()) - before) * 1000) / (milliseconds() - startedAt));
}

/** Measures locks per second and CPU time per lock. Each lock's callback returns immediately. */
function ratesOf(kind, servers, rounds, serverCpu = () => 0) {
  return withCluster(kind, servers, PROCESSES, async (children) => {
    const rates = {};
    for (const [workload, keysOf] of Object.entries(WORKLOADS).toReversed()) {
      rates[workload] = { perSecond: [], cpu: [] };
      const cycle = (ms) =>
        Promise.all(children.map((child, i) => child.ask({ type: "cycle", keys: keysOf(i), ms })));
      await cycle(warmUpMs);
      for (let round = 0; round < rounds; round++) {
        const before = serverCpu();
        const answers = await cycle(rateMs);
        const locks = sum(answers, "locks");
        rates[workload].perSecond.push((locks * 1000) / rateMs);
        rates[workload].cpu.push((sum(answers, "cpu") + serverCpu() - before) / locks);
      }
    }
    return rates;
  });
}
