/** `postgres(pool)` with standbys, failovers and base backups. */
import { postgresArbiter } from "hearsay/arbiters";
import { postgres } from "hearsay/postgres";
import type { Pool } from "pg";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { claim, follow, keysOf, put } from "./test/database-calls.ts";
import type { Services } from "./test/database-calls.ts";
import { lacksPgBouncer, PgBouncer } from "./test/pgbouncer.mjs";
import { PostgresServer } from "./test/postgres-server.mjs";

const WAITING = "SELECT pid FROM pg_stat_activity WHERE wait_event = 'SyncRep'";

const READS: [string, (services: Services, pool: Pool) => Promise<unknown>][] = [
  ["load", keysOf],
  ["read", ({ rows }) => rows.read([put("a")])],
  ["changes", follow],
  ["a read of the arbiter", ({ arbiter }) => arbiter.read("job")],
  ["a read of postgresArbiter", (_, pool) => postgresArbiter(pool).read("job")],
];

const WRITES: typeof READS = [
  ["write", ({ rows }) => rows.write([put("a")])],
  ["claimTick", (services) => claim(services, "a")],
  ["a swap", ({ arbiter }) => arbiter.swap(crypto.randomUUID(), undefined, "")],
  [
    "a swap of postgresArbiter",
    (_, pool) => postgresArbiter(pool).swap(crypto.randomUUID(), undefined, ""),
  ],
];

describe.skipIf(lacksPgBouncer())("a primary and a synchronous standby", () => {
  let primary: PostgresServer;
  let standby: PostgresServer;
  let bouncer: PgBouncer;

  beforeAll(async () => {
    primary = await PostgresServer.create();
    await keysOf(postgres(primary.pool()).connect("shop"));
    standby = await primary.synchronousStandby();
    bouncer = await PgBouncer.create(standby);
  });
  afterAll(() => Promise.all([bouncer, standby, primary].map((each) => each?.remove())));

  test.each([...READS, ...WRITES])(
    "%s fails on the standby, and discards the pooler's connection",
    async (_, call) => {
      const pool = primary.pool(bouncer.connection);
      const backend = async () => (await pool.query("SELECT pg_backend_pid() AS pid")).rows[0].pid;
      const pid = await backend();
      await expect(call(postgres(pool).connect("shop"), pool)).rejects.toThrow(
        "connect to the primary",
      );
      const isThere = `SELECT FROM pg_stat_activity WHERE pid = ${pid}`;
      await expect.poll(() => standby.query(isThere)).toEqual([]);
    },
  );

  test("a single client is refused by the standby, and keeps its connection", async () => {
    const client = await standby.pool().connect();
    const write = postgres(client)
      .connect("shop")
      .rows.write([put("a")]);
    await expect(write).rejects.toMatchObject({ code: "ERR_DATABASE", mayHaveRun: false });
    expect((await client.query("SELECT")).rowCount).toBe(1);
    client.release();
  });

  test.each(["off", "local"])(
    "commits wait for the standby with synchronous_commit = %s",
    async (level) => {
      const pool = primary.pool({ options: `-c synchronous_commit=${level}` });
      const services = postgres(pool).connect(level);
      standby.process.pause();
      const calls = [...WRITES.map(([, call]) => call(services, pool)), follow(services)];
      try {
        await expect.poll(() => primary.query(WAITING)).toHaveLength(calls.length);
      } finally {
        standby.process.resume();
      }
      await Promise.all(calls);
      expect((await pool.query("SHOW synchronous_commit")).rows).toEqual([
        { synchronous_commit: level },
      ]);
    },
  );

  test("a base backup is a restore, even after it has used more transaction IDs", async () => {
    let pool = primary.pool();
    const services = postgres((text, values) => pool.query(text, values)).connect("restored");
    const changes = await follow(services);
    const backup = await primary.copy();
    try {
      await services.rows.write([put("lost")]);
      await changes();
      pool = backup.pool({ options: "-c synchronous_commit=local" });
      await backup.query("ALTER SYSTEM RESET synchronous_standby_names");
      await backup.query("SELECT pg_reload_conf()");
      for (let i = 0; i < 20; i++) await services.rows.write([put("a")]);
      expect(await changes()).toMatchObject({ isRestored: true });
      await services.rows.write([put("b")]);
      expect(await changes()).toEqual({ keys: ["b"], isRestored: false });
    } finally {
      await backup.remove();
    }
  });

  test("a failover loses nothing, misses no change, and is no restore", async () => {
    await bouncer.pointAt(primary);
    const pool = primary.pool({ ...bouncer.connection, maxUses: 1 });
    const services = postgres(pool).connect("failover");
    const changes = await follow(services);
    await services.rows.write([put("seen")]);
    await changes();
    await services.rows.write([put("unseen")]);
    await claim(services, "first");

    // The standby never hears of these transactions, and uses their IDs again.
    standby.process.pause();
    for (let i = 0; i < 5; i++) await pool.query("SELECT pg_current_xact_id()");
    const doubtful = services.rows
      .write([put("a", { map: "doubtful" })])
      .catch((error: unknown) => error);
    await expect.poll(() => primary.query(WAITING)).toHaveLength(1);
    await primary.process.kill();
    expect(await doubtful).toMatchObject({ code: "ERR_DATABASE", mayHaveRun: true });
    const refused = postgres(primary.pool())
      .connect("failover")
      .rows.write([put("never")]);
    await expect(refused).rejects.toMatchObject({ code: "ERR_DATABASE", mayHaveRun: false });

    standby.process.resume();
    await standby.promote();
    await bouncer.pointAt(standby);
    await expect.poll(() => keysOf(services)).toEqual(["seen", "unseen"]);
    await services.rows.write([put("after")]);
    const { keys, isRestored } = await changes();
    expect([keys.filter((key) => key !== "a"), isRestored]).toEqual([["unseen", "after"], false]);
    expect(await claim(services, "second")).toBe(false);
  });
});
