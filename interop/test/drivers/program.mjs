/**
 * Uses `hearsay/postgres` through one driver, with the line of docs/postgres.md. It runs in a
 * project that has the drivers; `postgres-drivers.test.ts` starts it.
 * @module
 */
import assert from "node:assert/strict";
import { postgres, postgresSchema } from "hearsay/postgres";
import { Pool } from "pg";

const { driver, line, directUrl, bouncerUrl } = JSON.parse(process.argv[2]);

const poolOf = (connectionString) => new Pool({ connectionString }).on("error", () => {});

/** Each resolves with the variable that the documented line uses. */
const DRIVERS = {
  pg: async (url) => ({ pool: poolOf(url) }),
  "postgres.js": async (url) => ({ sql: (await import("postgres")).default(url) }),
  async Kysely(url) {
    const { Kysely, PostgresDialect, sql } = await import("kysely");
    const pool = poolOf(url);
    await sql`SELECT 1`.execute(new Kysely({ dialect: new PostgresDialect({ pool }) }));
    return { pool };
  },
  async Drizzle(url) {
    return { db: (await import("drizzle-orm/node-postgres")).drizzle(poolOf(url)) };
  },
  async Knex(url) {
    return { knex: (await import("knex")).default({ client: "pg", connection: url }) };
  },
  async Sequelize(url) {
    return { sequelize: new (await import("sequelize")).Sequelize(url, { logging: false }) };
  },
  async Prisma(url) {
    const { PrismaPg } = await import("@prisma/adapter-pg");
    const { PrismaClient } = await import("./client/index.js");
    return { prisma: new PrismaClient({ adapter: new PrismaPg({ connectionString: url }) }) };
  },
};

/** Drivers rewrite strings that look like placeholders, dates, JSON or numbers. */
const STRINGS = ["", "\0\uD800鍵", "$1 $$ ? :a \\ '\"", "2026-01-01T00:00:00.000Z", "{}", "007"];
const value = Uint8Array.from({ length: 256 }, (_, i) => i);
const put = (key) => ({ map: "m", key, writer: key, value });
const admin = poolOf(directUrl);

await useAllServices(await connect(bouncerUrl));
await survivesDemotion();
process.stdout.write("all checks have passed\n", () => process.exit(0));

async function connect(url, adapter = postgres) {
  const scope = { postgres: adapter, ...(await DRIVERS[driver](url)) };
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
  await rows.cleanUp(0);
  for (const key of STRINGS) {
    const claim = (claimant) => claimTick({ ring: "cron", key, claimant, keepMs: 3_600_000 });
    assert.deepEqual([await claim("a"), await claim("b")], [true, false]);
    const created = await arbiter.swap(key, undefined, "first");
    const version = await arbiter.swap(key, created, key);
    assert.equal(await arbiter.swap(key, created, "late"), undefined);
    assert.deepEqual(await arbiter.read(key), { version, value: key });
  }
  const query = { name: "a", address: "127.0.0.1:1", ttlMs: 3_600_000 };
  assert.deepEqual(await discovery.find(query), [query.address]);
  await discovery.withdraw(query);
  assert.equal((await admin.query("SELECT FROM hearsay_nodes")).rowCount, 0);

  await admin.query(postgresSchema().replaceAll("known < 1", "known < 1000"));
  const refusal = { code: "ERR_DATABASE", mayHaveRun: false, message: /upgrade this node/u };
  await assert.rejects(rows.write([put("a")]), refusal);
  await admin.query(postgresSchema());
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
    query = typeof source === "function" ? source : (...args) => source.query(...args);
    return postgres(source);
  };
  const services = await connect(directUrl, spy);
  await query("SELECT 1 AS one", []);
  return services;
}
