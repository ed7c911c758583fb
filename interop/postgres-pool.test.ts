/** Prepared statements on a pool of `pg`, and the pools on which they are not possible. */
import { postgres } from "hearsay/postgres";
import { Pool } from "pg";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { put } from "./test/database-calls.ts";
import { lacksPgBouncer, PgBouncer } from "./test/pgbouncer.mjs";
import { PostgresServer } from "./test/postgres-server.mjs";

/** Each call of the result is a compare-and-swap, which is refused if a statement runs twice. */
function swapper(pool: Pool, key: string): () => Promise<void> {
  const { rows } = postgres(pool).connect("shop");
  let ifStamp = 0;
  return async () => {
    const [outcome] = (await rows.write([put(key, { ifStamp })])).items;
    expect(outcome?.isWritten).toBe(true);
    ifStamp = outcome?.row?.stamp ?? 0;
  };
}

async function preparedOn(pool: Pool): Promise<number> {
  return (await pool.query("SELECT FROM pg_prepared_statements")).rowCount ?? 0;
}

describe.skipIf(lacksPgBouncer())("a pool of pg", () => {
  let server: PostgresServer;
  let bouncer: PgBouncer;
  let admin: Pool;

  beforeAll(async () => {
    server = await PostgresServer.create();
    bouncer = await PgBouncer.create(server);
    admin = server.pool();
    await swapper(admin, "creates the schema")();
  });
  afterAll(() => Promise.all([bouncer?.remove(), server?.remove()]));

  test("prepares a statement once, also for two nodes, and holds no connection", async () => {
    const pool = server.pool({ max: 1 });
    const swaps = [swapper(pool, "a"), swapper(pool, "b")];
    for (const swap of [...swaps, ...swaps]) await swap();
    expect([pool.idleCount, await preparedOn(pool)]).toEqual([1, 1]);
  });

  test("a burst leaves the program an idle connection, and ends with the pool", async () => {
    const pool = new Pool({ ...server.connection, max: 2 });
    const swap = swapper(pool, "burst");
    await Promise.all([preparedOn(pool), preparedOn(pool)]);
    for (let i = 0; i < 100; i++) {
      await swap();
      expect(pool.idleCount).toBeGreaterThan(0);
    }
    await pool.end();
    expect(pool.totalCount).toBe(0);
  });

  test("stops preparing when the connection has lost a statement", async () => {
    const pool = server.pool({ max: 1 });
    const swap = swapper(pool, "c");
    await swap();
    await pool.query("DISCARD ALL");
    await swap();
    await swap();
    expect(await preparedOn(pool)).toBe(0);
  });

  test("behind a pooler, every write of several programs runs exactly once", async () => {
    const programs = ["d", "e", "f"].map(async (name) => {
      const pool = server.pool(bouncer.connection);
      const keys = [1, 2, 3].map(async (i) => {
        const swap = swapper(pool, `${name}${i}`);
        for (let round = 0; round < 20; round++) await swap();
      });
      await Promise.all(keys);
    });
    await Promise.all(programs);
    expect.assertions(3 * 3 * 20);
  });

  test("in pipeline mode, sends ordinary statements", async () => {
    const pool = server.pool({ max: 1, pipeline: true });
    await swapper(pool, "g")();
    expect(await preparedOn(pool)).toBe(0);
  });

  test.each([
    ["query_timeout", { query_timeout: 1000 }, undefined, "timeout"],
    ["a terminated backend", {}, "SELECT pg_terminate_backend($1)", "terminating"],
  ])(
    "after %s, a write may have run, and its connection is replaced",
    async (key, options, end, words) => {
      const pool = server.pool({ max: 1, ...options });
      const { rows } = postgres(pool).connect("shop");
      const blocker = await admin.connect();
      await blocker.query("BEGIN; LOCK hearsay.rows");
      const failed = rows.write([put(key)]).catch((error: unknown) => error);
      if (end !== undefined) {
        const waiting = "SELECT pid FROM pg_locks WHERE NOT granted";
        const { pid } = await vi.waitUntil(
          async () => (await admin.query(waiting)).rows[0],
          30_000,
        );
        await admin.query(end, [pid]);
      }
      expect(await failed).toMatchObject({
        mayHaveRun: true,
        message: expect.stringContaining(words),
      });
      await blocker.query("ROLLBACK").finally(() => blocker.release());
      expect(pool.totalCount).toBe(0);
      await swapper(pool, `after ${key}`)();
    },
  );
});
