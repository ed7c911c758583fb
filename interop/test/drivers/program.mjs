/**
 * Uses `hearsay/postgres` through one driver, with the line of docs/postgres.md. It runs in a
 * project that has the drivers; `postgres-drivers.test.ts` starts it.
 * @module
 */
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { postgres, postgresSchema } from "hearsay/postgres";
import { Pool } from "pg";

const { driver, line, max, directUrl, bouncerUrl, replicaUrl } = JSON.parse(process.argv[2]);

const poolOf = (connectionString) => new Pool({ connectionString, max }).on("error", () => {});

/**
 * Each resolves with the variable that the documented line uses, and with `transact`, which runs a
 * function in a transaction. A driver that supports read replicas uses `replica` if it is given.
 */
const DRIVERS = {
  async pg(url) {
    const pool = poolOf(url);
    const transact = async (act) => {
      const client = await pool.connect();
      await client.query("BEGIN");
      await act().finally(() => client.query("ROLLBACK"));
    };
    return { pool, transact };
  },
  async "postgres.js"(url, replica) {
    const hosts = replica ? url.replace("@", `@${new URL(replica).host},`) : url;
    const sql = (await import("postgres")).default(hosts, {
      max,
      max_pipeline: 1,
      ...(replica && { target_session_attrs: "primary" }),
    });
    return { sql, transact: (act) => sql.begin(act) };
  },
  async Kysely(url) {
    const { Kysely, PostgresDialect, sql } = await import("kysely");
    const pool = poolOf(url);
    const db = new Kysely({ dialect: new PostgresDialect({ pool }) });
    await sql`SELECT 1`.execute(db);
    return { pool, transact: (act) => db.transaction().execute(act) };
  },
  async Drizzle(url, replica) {
    const { drizzle } = await import("drizzle-orm/node-postgres");
    const { withReplicas } = await import("drizzle-orm/pg-core");
    const primary = drizzle(poolOf(url));
    const db = replica ? withReplicas(primary, [drizzle(poolOf(replica))]) : primary;
    return { db, transact: (act) => db.transaction(act) };
  },
  async Knex(url) {
    const knex = (await import("knex")).default({ client: "pg", connection: url, pool: { max } });
    return { knex, transact: (act) => knex.transaction(act) };
  },
  async Sequelize(url, replica) {
    const { Sequelize } = await import("sequelize");
    Sequelize.useCLS(namespace());
    const replication = replica ? { write: {}, read: [{ port: new URL(replica).port }] } : false;
    const sequelize = new Sequelize(url, { logging: false, replication, pool: { max } });
    return { sequelize, transact: (act) => sequelize.transaction(act) };
  },
  async "Prisma 7"(url, replica) {
    const { PrismaPg } = await import("@prisma/adapter-pg");
    const { readReplicas } = await import("@prisma/extension-read-replicas");
    const { PrismaClient } = await import("./client/index.js");
    const at = (connectionString) =>
      new PrismaClient({ adapter: new PrismaPg({ connectionString, max }) });
    const prisma = replica ? at(url).$extends(readReplicas({ replicas: [at(replica)] })) : at(url);
    const patient = { maxWait: 300_000, timeout: 300_000 };
    return { prisma, transact: (act) => prisma.$transaction(act, patient) };
  },
  /** Prisma gets the same pool, so the checks also cover a program that shares the pool. */
  async "Prisma 8"(url) {
    const builder = await import("@prisma/orm-postgres/contract-builder");
    const { default: prisma } = await import("@prisma/orm-postgres/runtime");
    const contract = builder.defineContract(
      { requiredCapabilities: [...builder.postgresDriver] },
      ({ field, model, type }) => ({
        models: { User: model("User", { fields: { id: field.column(type.Int()).id() } }) },
      }),
    );
    const pool = poolOf(url);
    const db = prisma({ contract, pg: pool });
    return { pool, transact: (act) => db.transaction(act) };
  },
};

/** Drivers rewrite strings that look like placeholders, dates, JSON or numbers. */
const STRINGS = ["", "\0\uD800鍵", "$1 $$ ? :a \\ '\"", "2026-01-01T00:00:00.000Z", "{}", "007"];
const value = Uint8Array.from({ length: 256 }, (_, i) => i);
const put = (key) => ({ map: "m", key, writer: key, value });
const admin = poolOf(directUrl);

await useAllServices(await connect(bouncerUrl));
await avoidsTransactionAndReplica();
await leavesConnectionForLeases();
await failsOnReplica();
await survivesDemotion();
process.stdout.write("all checks have passed\n", () => process.exit(0));

async function connect(url, adapter = postgres) {
  return servicesOf({ postgres: adapter, ...(await DRIVERS[driver](url)) });
}

function servicesOf(scope) {
  // oxlint-disable-next-line no-new-func -- the line of the manual is what is under test
  return new Function(...Object.keys(scope), `return ${line}`)(...Object.values(scope)).connect(
    "shop",
  );
}

async function useAllServices({ arbiter, claimTick, discovery, findMistake, rows }) {
  assert.equal(await findMistake({}), undefined);
  const { cursor } = await rows.changes(undefined, 1);
  const written = await Promise.all(STRINGS.map((key) => rows.write([put(key)])));
  const expected = written.map(({ items }) => items[0].row);
  assert.deepEqual((await rows.read(expected)).items, expected);
  assert.deepEqual(new Set((await rows.load("m", undefined, 10)).items), new Set(expected));
  assert.deepEqual(new Set((await rows.changes(cursor, 10)).items), new Set(expected));
  const { items: changed } = await rows.changedKeys(cursor, 10);
  assert.deepEqual(new Set(changed.map(({ key }) => key)), new Set(STRINGS));
  await rows.cleanUp(0);
  for (const key of STRINGS) {
    const claim = (claimant) => claimTick({ ring: "cron", key, claimant, keepMs: 3_600_000 });
    assert.deepEqual([await claim("a"), await claim("b")], [true, false]);
    const created = await arbiter.swap(key, undefined, "first");
    const version = await arbiter.swap(key, created, key);
    assert.equal(await arbiter.swap(key, created, "late"), undefined);
    assert.deepEqual(await arbiter.read(key), { version, value: key });
  }
  const renew = async (key) => arbiter.swap(key, (await arbiter.read(key)).version, key);
  const versions = await Promise.all(STRINGS.map(renew));
  assert.deepEqual(
    await Promise.all(STRINGS.map((key) => arbiter.read(key))),
    STRINGS.map((key, i) => ({ version: versions[i], value: key })),
  );
  const query = { name: "a", address: "127.0.0.1:1", ttlMs: 3_600_000 };
  assert.deepEqual(await discovery.find(query), [query.address]);
  await discovery.withdraw(query);
  assert.equal((await admin.query("SELECT FROM hearsay_nodes")).rowCount, 0);

  await admin.query(postgresSchema().replaceAll("known < 1", "known < 1000"));
  const refusal = { code: "ERR_DATABASE", mayHaveRun: false, message: /upgrade this node/u };
  await assert.rejects(rows.write([put("a")]), refusal);
  await admin.query(postgresSchema());
}

/** Without a node, the line runs in the transaction's async context, so the line alone must stay outside. */
async function avoidsTransactionAndReplica() {
  const { transact, ...client } = await DRIVERS[driver](directUrl, replicaUrl);
  const { rows } = servicesOf({ postgres, ...client });
  const rolledBack = transact(async () => {
    await rows.write([put("committed")]);
    throw new Error("roll back");
  });
  await assert.rejects(rolledBack, /roll back/u);
  assert.equal((await admin.query("SELECT FROM hearsay.rows WHERE key = 'committed'")).rowCount, 1);
  assert.equal((await rows.read([put("committed")])).items[0].writer, "committed");
}

async function leavesConnectionForLeases() {
  const { arbiter, rows } = await connect(directUrl);
  await rows.read([put("a")]);
  const locker = await admin.connect();
  await locker.query("BEGIN; LOCK hearsay.rows");
  const calls = STRINGS.flatMap((key) => [rows.write([put(key)]), rows.read([put(key)])]);
  const waiting = async () =>
    (await admin.query("SELECT FROM pg_locks WHERE NOT granted")).rowCount;
  while ((await waiting()) < max - 1);
  const signal = AbortSignal.timeout(30_000);
  await Promise.all(["x", "y", "z"].map((name) => arbiter.swap(name, undefined, "", { signal })));
  assert.equal(await waiting(), max - 1);
  await locker.query("ROLLBACK").finally(() => locker.release());
  await Promise.all(calls);
}

async function failsOnReplica() {
  for (const read of [
    ({ arbiter }) => arbiter.read("a"),
    ({ rows }) => rows.read([put("a")]),
    ({ rows }) => rows.load("m", undefined, 1),
    ({ rows }) => rows.changes(undefined, 1),
  ]) {
    await assert.rejects(read(await connect(replicaUrl)), { message: /read replica/u });
  }
}

/** The methods of a cls-hooked namespace that Sequelize requires. */
function namespace() {
  const storage = new AsyncLocalStorage();
  return {
    run: (act) => storage.run(new Map(), act),
    bind: (act) => AsyncLocalStorage.bind(act),
    get: (key) => storage.getStore()?.get(key),
    set: (key, stored) => storage.getStore()?.set(key, stored),
  };
}

/** Connections that were made while the database was read-only stay so, like those to a demoted primary. */
async function survivesDemotion() {
  const session = await admin.connect();
  const name = new URL(directUrl).pathname.slice(1);
  await session.query(`ALTER DATABASE ${name} SET default_transaction_read_only = on`);
  const calls = [];
  for (const call of [({ arbiter }) => arbiter.read("a"), ({ rows }) => rows.write([put("a")])]) {
    const services = await connectStale();
    calls.push(() => call(services));
  }
  await session.query(`ALTER DATABASE ${name} RESET default_transaction_read_only`);
  for (const call of calls) {
    await assert.rejects(call(), { mayHaveRun: false, message: /connect to the primary/u });
    // A driver may use the terminated connection once more before it notices.
    await call().catch(call);
  }
}

/** Opens a connection with a statement of the application, which hearsay does not see. */
async function connectStale() {
  let query;
  const spy = (source) => {
    query = (source.unsafe ?? source.query)?.bind(source) ?? source;
    return postgres(source);
  };
  const services = await connect(directUrl, spy);
  await query("SELECT 1 AS one", []);
  return services;
}
