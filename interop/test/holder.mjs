/**
 * A node that runs a job and takes a lock again and again, both under an arbiter, and reports each of their runs.
 * `Holders` starts it.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { createNode } from "hearsay";
import { kubernetesArbiter, postgresArbiter } from "hearsay/arbiters";
import { postgres } from "hearsay/postgres";

const LOCK_TURNS = 8;

const { node: options, store, cluster, setUp } = JSON.parse(process.argv[2]);
process.on("disconnect", () => process.exit());

const pool = store.postgres && (await connect());
const database = setUp === "database" ? postgres(pool) : undefined;
const policy = database ? undefined : { arbiter: makeArbiter() };
const node = createNode({ ...options, database, cluster: setUp && "shop" });
node.on("trouble", ({ error }) => process.send({ trouble: error.message }));
await node.start();
await node.ready();
process.send({ address: node.address });

node.single("job", (run) => hold("job", run, Infinity), { policy });
for (;;) {
  try {
    await node.lock("lock", (run) => hold("lock", run, LOCK_TURNS), { policy });
  } catch (error) {
    process.send({ trouble: error.message });
    await sleep(100);
  }
}

async function connect() {
  const { Pool } = await import("pg");
  return new Pool({ ...store.postgres, max: 2 }).on("error", () => {});
}

function makeArbiter() {
  if (pool === undefined) return kubernetesArbiter({ ...store.kubernetes, cluster });
  return postgresArbiter(pool, { cluster });
}

/**
 * A process that stood still cannot abort a signal in time. So `heldAt` is not the present: it is a time after which the event loop
 * has run its timers twice, and has left the signal alone. No load on the machine can make that time too late.
 */
async function hold(kind, { signal, token }, turns) {
  const run = { kind, token, startedAt: now() };
  const times = [run.startedAt];
  for (let turn = 0; turn < turns && !signal.aborted; turn++) {
    process.send({ run: { ...run, heldAt: times.at(-3) } });
    // Real time: the length of a turn. A longer one only makes the run longer.
    await sleep(25);
    times.push(now());
  }
  process.send({ run: { ...run, endedAt: now() } });
}

/** The same in all processes of a machine. */
function now() {
  return Number(process.hrtime.bigint()) / 1e6;
}
