/**
 * The four locks that `locks.mjs` compares. They share one interface: `lock(name, fn)`, and a count
 * of the statements sent so far.
 * @module
 */
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { createNode } from "hearsay";
import { postgresArbiter } from "hearsay/arbiters";
import { Redis } from "ioredis";
import { Pool } from "pg";
import { SECRET } from "../harness/secret.mjs";

/** This equals the duration of a hearsay lease with the `lan` preset. */
const REDIS_TTL_MS = 5000;
const REDIS_RETRY_MS = 100;
const IF_OWN = 'if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call';
const RENEW = `${IF_OWN}("pexpire", KEYS[1], ARGV[2]) end`;
const RELEASE = `${IF_OWN}("del", KEYS[1]) end`;

/**
 * The factory of each kind of lock client, which takes
 * `{ scope, name, seeds, postgres, redisPort }`. Clients with the same scope share their locks.
 */
export const LOCKS = {
  "hearsay, majority": (place) => hearsay(place, "majority", { statements: 0 }),
  "hearsay, PostgreSQL arbiter": arbitrated,
  pg_advisory_lock: advisory,
  "Redis lock": redis,
};

async function hearsay({ name, seeds }, policy, counts) {
  const node = createNode({ name, seeds, bind: "127.0.0.1:0", secret: SECRET });
  node.on("trouble", () => {});
  await node.start();
  await node.ready();
  return { address: node.address, counts, lock: (key, fn) => node.lock(key, fn, { policy }) };
}

function arbitrated(place) {
  const pool = new Pool({ ...place.postgres, max: 2 });
  const counts = { statements: 0 };
  const query = (text, values) => {
    counts.statements++;
    return pool.query(text, values);
  };
  return hearsay(place, { arbiter: postgresArbiter(query, { cluster: place.scope }) }, counts);
}

/** Uses one PostgreSQL session for each lock that is held or waited for. */
function advisory({ scope, postgres }) {
  const pool = new Pool({ ...postgres, max: 200 });
  const counts = { statements: 0 };
  const lock = async (key, fn) => {
    const client = await pool.connect();
    const call = (name) => {
      counts.statements++;
      return client.query(`SELECT ${name}(hashtextextended($1, 0))`, [scope + key]);
    };
    await call("pg_advisory_lock");
    await fn();
    await call("pg_advisory_unlock");
    client.release();
  };
  return { counts, lock };
}

function redis({ scope, redisPort }) {
  const client = new Redis(redisPort, "127.0.0.1");
  const counts = { statements: 0 };
  const call = (...command) => {
    counts.statements++;
    return client.call(...command);
  };
  const lock = async (name, fn) => {
    const [key, owner] = [scope + name, randomUUID()];
    while (!(await call("SET", key, owner, "NX", "PX", REDIS_TTL_MS))) await sleep(REDIS_RETRY_MS);
    const renew = () => call("EVAL", RENEW, 1, key, owner, REDIS_TTL_MS);
    const renewals = setInterval(renew, REDIS_TTL_MS / 3);
    await fn();
    clearInterval(renewals);
    await call("EVAL", RELEASE, 1, key, owner);
  };
  return { counts, lock };
}
