/** What hearsay leaves on a server that stalls, and how it recovers from stalls and from dead connections. */
import { once } from "node:events";
import net from "node:net";
import { postgres, postgresSchema } from "hearsay/postgres";
import type { Pool, PoolConfig } from "pg";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { keysOf, put } from "./test/database-calls.ts";
import type { Services } from "./test/database-calls.ts";
import { lacksPgBouncer, PgBouncer } from "./test/pgbouncer.mjs";
import { PostgresServer } from "./test/postgres-server.mjs";

const STALLED = "still runs them after their timeout";
const PATIENCE = { timeout: 60_000 };

/** Writes 10 keys at once, and resolves with the messages of the writes that fail. */
async function burst({ rows }: Services, timeoutMs = 400): Promise<string> {
  const signal = AbortSignal.timeout(timeoutMs);
  const writes = Array.from({ length: 10 }, () =>
    rows.write([put(crypto.randomUUID())], { signal }),
  );
  const outcomes = await Promise.allSettled(writes);
  return outcomes.flatMap((one) => (one.status === "rejected" ? `${one.reason}` : [])).join("\n");
}

function asFunction(pool: Pool) {
  return (text: string, values: string[]) => pool.query(text, values);
}

describe.skipIf(lacksPgBouncer())("PostgreSQL", () => {
  let server: PostgresServer;
  let bouncer: PgBouncer;
  let admin: Pool;

  beforeAll(async () => {
    server = await PostgresServer.create();
    bouncer = await PgBouncer.create(server);
    admin = server.pool();
    await keysOf(postgres(admin).connect("shop"));
    await admin.query("CREATE ROLE plain; CREATE ROLE app LOGIN IN ROLE plain");
    await admin.query(postgresSchema({ role: "plain" }));
  });
  afterAll(() => Promise.all([bouncer?.remove(), server?.remove()]));

  const waiting = async (): Promise<number> => {
    const isWaiting = "wait_event_type = 'Lock' OR wait_event = 'SyncRep'";
    return (await admin.query(`SELECT FROM pg_stat_activity WHERE ${isWaiting}`)).rows.length;
  };

  /** Each stall resolves with the function that ends it. */
  const stalls = {
    async "a locked table"() {
      const locker = await admin.connect();
      await locker.query("BEGIN; LOCK hearsay.rows");
      return () => locker.query("ROLLBACK").finally(() => locker.release());
    },
    async "an absent standby"() {
      const waitFor = async (names: string): Promise<void> => {
        await admin.query(`ALTER SYSTEM SET synchronous_standby_names = '${names}'`);
        await admin.query("SELECT pg_reload_conf()");
      };
      await waitFor("standby");
      // Commits begin to wait only when the checkpointer has read the setting.
      await admin.query("CHECKPOINT");
      return () => waitFor("");
    },
  };

  const large = (options?: PoolConfig): Pool => server.pool({ max: 50, ...options });
  const sources = {
    "a pool without query_timeout": () => large(),
    "a pool with query_timeout": () => large({ query_timeout: 300 }),
    "a query function": () => asFunction(large({ query_timeout: 300 })),
    "a pooler": () => large({ ...bouncer.connection, query_timeout: 300 }),
    "a switched role": () => {
      return large({ user: "app", options: "-c role=plain", query_timeout: 300 });
    },
  };

  test.each([
    ["a locked table", "a pool without query_timeout"],
    ["a locked table", "a pooler"],
    ["a locked table", "a switched role"],
    ["an absent standby", "a pool with query_timeout"],
    ["an absent standby", "a query function"],
  ] as const)("with %s, %s leaves few statements on the server", async (stall, source) => {
    const services = postgres(sources[source]()).connect("shop");
    await expect.poll(() => burst(services), PATIENCE).toBe("");
    const end = await stalls[stall]();
    try {
      await expect.poll(() => burst(services), PATIENCE).toContain(STALLED);
      const before = await waiting();
      expect(before).toBeGreaterThan(0);
      expect(before).toBeLessThanOrEqual(4);
      // Time does not matter: only the server's list lets further statements through.
      await expect.poll(() => burst(services), PATIENCE).toContain(STALLED);
      const refused = services.rows.write([put("refused")]);
      await expect(refused).rejects.toMatchObject({ code: "ERR_DATABASE", mayHaveRun: false });
      expect(await waiting()).toBe(before);

      const unaffected = (): Promise<unknown> =>
        stall === "a locked table"
          ? services.arbiter.swap(crypto.randomUUID(), undefined, "")
          : keysOf(services);
      await expect.poll(unaffected, PATIENCE).toBeDefined();
    } finally {
      await end();
    }
    await expect.poll(() => burst(services), PATIENCE).toBe("");
  });

  test.each(["a pool", "a query function"])(
    "%s replaces dead connections without a query_timeout",
    async (source) => {
      const sockets: net.Socket[] = [];
      const proxy = net.createServer((client) => {
        const backend = net.connect(server.connection.port, "127.0.0.1");
        for (const socket of [client, backend]) sockets.push(socket.on("error", () => {}));
        client.pipe(backend).pipe(client);
      });
      await once(proxy.listen(0, "127.0.0.1"), "listening");
      onTestFinished(() => {
        for (const socket of sockets) socket.destroy();
        proxy.close();
      });
      const pool = large({ port: (proxy.address() as net.AddressInfo).port });
      const services = postgres(source === "a pool" ? pool : asFunction(pool)).connect("shop");
      expect(await burst(services, PATIENCE.timeout)).toBe("");

      // The server keeps these connections open, but they carry no more data.
      for (const socket of sockets) socket.unpipe();
      expect(await burst(services)).toContain("timeout");
      await expect.poll(() => burst(services), PATIENCE).toBe("");
    },
  );
});
