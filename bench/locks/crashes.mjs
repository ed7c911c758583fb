/**
 * Kills one of three workers on this machine with `kill -9`, and measures the time until a job and
 * a lock have moved, the worker's presence is gone, and a request to the worker has failed.
 * `pg_advisory_lock` is measured in the same crash.
 *
 * Run it with `node bench/locks/crashes.mjs [ROUNDS] [JOB_POLICY]`. It needs PostgreSQL.
 * @module
 */
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { createNode } from "hearsay";
import { Client } from "pg";
import { PostgresServer } from "../../interop/test/postgres-server.mjs";
import { askAll, Child, isChild, milliseconds, serve } from "../harness/children.mjs";
import { printMachine, spread, table } from "../harness/measure.mjs";

const WORKERS = 3;
const MEASURES = ["job", "lock", "presence", "request", "pg_advisory_lock"];
/** The time allowed for the workers to reach agreement, and for all waiters to be queued. */
const SETTLE_MS = 3000;
const GIVE_UP_MS = 15_000;

if (isChild()) work();
else await compare(Number(process.argv[2] ?? 9), process.argv[3] ?? "majority");

function work() {
  /** The time at which each of `MEASURES` last happened in this process. */
  const times = {};
  const note = (what) => void (times[what] = milliseconds());
  const forever = () => new Promise(() => {});
  let [node, database, policy] = [];
  const take = () => [
    new Promise((resolve) => {
      void node.lock("lock", () => (note("lock"), resolve(), forever()), { policy: "majority" });
    }),
    database.query("SELECT pg_advisory_lock(1)").then(() => note("pg_advisory_lock")),
  ];
  serve({
    async start(options) {
      ({ policy } = options);
      node = createNode({ discovery: "local", cluster: options.cluster });
      node.on("trouble", () => {});
      database = new Client(options.postgres);
      await Promise.all([node.start(), database.connect()]);
      node.handle("hang", forever);
      node.presence("room").track(node.name);
      node.single("job", ({ signal }) => (note("job"), once(signal, "abort")), { policy });
      return { name: node.name };
    },
    hold: async () => void (await Promise.all(take())),
    wait({ victim }) {
      take();
      node.requestTo(victim, "hang", null, { timeoutMs: 60_000 }).catch(() => note("request"));
      const room = node.presence("room");
      room.watch(() => room.list().some(({ key }) => key === victim) || note("presence"));
    },
    times: () => times,
  });
}

async function compare(rounds, policy) {
  printMachine();
  const postgres = await PostgresServer.create();
  try {
    const results = [];
    for (let round = 0; round < rounds; round++) {
      results.push(await crash({ postgres: postgres.connection, policy }));
    }
    const rows = MEASURES.map((what) => [what, spread(results.map((result) => result[what]))]);
    table(["", "ms after kill -9"], rows);
  } finally {
    await postgres.remove();
  }
}

/**
 * Kills the worker that runs the job. The names are random, so that worker may or may not also be
 * the ring's leader.
 */
async function crash(options) {
  const workers = Array.from({ length: WORKERS }, () => new Child(new URL(import.meta.url)));
  try {
    const started = await askAll(workers, { type: "start", cluster: randomUUID(), ...options });
    let index = -1;
    while (index < 0) {
      await sleep(SETTLE_MS);
      const latest = (await askAll(workers, { type: "times" })).map(({ job }) => job ?? -1);
      if (Math.max(...latest) >= 0) index = latest.indexOf(Math.max(...latest));
    }
    const survivors = workers.filter((_, i) => i !== index);
    await workers[index].ask({ type: "hold" });
    await askAll(survivors, { type: "wait", victim: started[index].name });
    await sleep(SETTLE_MS + Math.random() * 1000);
    const killedAt = milliseconds();
    workers[index].end("SIGKILL");
    for (;;) {
      await sleep(1000);
      const all = await askAll(survivors, { type: "times" });
      const delays = MEASURES.map((what) => {
        const after = all.map((times) => (times[what] > killedAt ? times[what] : Infinity));
        // Only one survivor takes over a job or a lock, but both survivors must notice the lost
        // presence and the failed request.
        const isForAll = what === "presence" || what === "request";
        return [what, (isForAll ? Math.max(...after) : Math.min(...after)) - killedAt];
      });
      const isDone = delays.every(([, ms]) => ms < Infinity);
      if (isDone || milliseconds() - killedAt > GIVE_UP_MS) return Object.fromEntries(delays);
    }
  } finally {
    for (const worker of workers) worker.end("SIGKILL");
  }
}
