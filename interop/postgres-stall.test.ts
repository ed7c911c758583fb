/** What hearsay leaves on a server that stalls, and how it recovers from stalls and from dead connections. */
import { once } from "node:events";
import net from "node:net";
import { createNode } from "hearsay";
import { postgres, postgresSchema } from "hearsay/postgres";
import type { Pool, PoolConfig } from "pg";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { LOOPBACK } from "../scripts/gate.mjs";
import { keysOf, put } from "./test/database-calls.ts";
import type { Services } from "./test/database-calls.ts";
import { MANUAL_POOL } from "./test/manual-pool.ts";
import { lacksPgBouncer, PgBouncer } from "./test/pgbouncer.mjs";
import { PostgresServer } from "./test/postgres-server.mjs";

const STALLED = "still runs them after their timeout";
const TIMEOUT = { timeout: 60_000 };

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

  const poolWith = (options?: PoolConfig): Pool => server.pool({ ...MANUAL_POOL, ...options });
  const sources = {
    "a pool without query_timeout": () => poolWith({ query_timeout: 0 }),
    "a pool with query_timeout": () => poolWith(),
    "a query function": () => asFunction(poolWith()),
    "a pooler": () => poolWith(bouncer.connection),
    "a switched role": () => poolWith({ user: "app", options: "-c role=plain" }),
  };

  test.each([
    ["a locked table", "a pool without query_timeout"],
    ["a locked table", "a pooler"],
    ["a locked table", "a switched role"],
    ["an absent standby", "a pool with query_timeout"],
    ["an absent standby", "a query function"],
  ] as const)("with %s, %s leaves few statements on the server", async (stall, source) => {
    const services = postgres(sources[source]()).connect("shop");
    await expect.poll(() => burst(services), TIMEOUT).toBe("");
    const end = await stalls[stall]();
    try {
      await expect.poll(() => burst(services), TIMEOUT).toContain(STALLED);
      const before = await waiting();
      expect(before).toBeGreaterThan(0);
      expect(before).toBeLessThanOrEqual(4);
      // Time does not matter: only the server's list lets further statements through.
      await expect.poll(() => burst(services), TIMEOUT).toContain(STALLED);
      const refused = services.rows.write([put("refused")]);
      await expect(refused).rejects.toMatchObject({ code: "ERR_DATABASE", mayHaveRun: false });
      expect(await waiting()).toBe(before);

      const unaffected = (): Promise<unknown> =>
        stall === "a locked table"
          ? services.arbiter.swap(crypto.randomUUID(), undefined, "")
          : keysOf(services);
      await expect.poll(unaffected, TIMEOUT).toBeDefined();
    } finally {
      await end();
    }
    await expect.poll(() => burst(services), TIMEOUT).toBe("");
  });

  test("a locked table of maps stops no job of two nodes that share a pool", async () => {
    const pool = poolWith();
    const { bind, membership } = LOOPBACK;
    const signals: AbortSignal[] = [];
    const maps = await Promise.all(
      ["one", "two"].map(async (name) => {
        const own = { name, cluster: name, bind, membership, closeOnSignals: false };
        const node = createNode({ ...own, secret: false, database: postgres(pool) });
        onTestFinished(() => node.stop());
        node.on("trouble", () => {});
        await node.start();
        node.single("job", ({ signal }) => (signals.push(signal), once(signal, "abort")));
        const map = node.map("flags", { durable: true });
        await map.ready();
        return map;
      }),
    );
    await expect.poll(() => signals, TIMEOUT).toHaveLength(2);
    const renewals = async (): Promise<number> => {
      const rounds = "substring(value FROM '\"round\":(\\d+)')::int";
      return (await admin.query(`SELECT min(${rounds}) FROM hearsay_arbiter WHERE name = 'job'`))
        .rows[0].min;
    };
    const end = await stalls["a locked table"]();
    const writer = setInterval(() => {
      for (const map of maps) map.set(crypto.randomUUID(), 1).catch(() => {});
    }, 100);
    try {
      // A lease lasts ten rounds.
      const before = await renewals();
      await expect.poll(renewals, TIMEOUT).toBeGreaterThan(before + 20);
      expect(await waiting()).toBeGreaterThan(0);
      expect(signals.map(({ aborted }) => aborted)).toEqual([false, false]);
    } finally {
      clearInterval(writer);
      await end();
    }
  });

  test.each([
    { max: 2, listeners: 0, ofMaps: 1 },
    { max: 4, listeners: 0, ofMaps: 3 },
    { max: 4, listeners: 1, ofMaps: 2 },
  ])(
    "maps leave the last of $max connections, of which the application holds $listeners",
    async ({ max, listeners, ofMaps }) => {
      // No timeout may free a connection.
      const pool = poolWith({ max, query_timeout: 0 });
      const [one, two] = [postgres(pool).connect("shop"), postgres(pool).connect("other")];
      await Promise.all([keysOf(one), keysOf(two)]);
      for (let i = 0; i < listeners; i++) {
        const listener = await pool.connect();
        onTestFinished(() => listener.release());
        await listener.query("LISTEN queue");
      }
      const end = await stalls["a locked table"]();
      const calls = [one, two, one, two].flatMap((each) => [
        keysOf(each),
        each.rows.write([put(crypto.randomUUID())]),
      ]);
      try {
        await expect.poll(waiting, TIMEOUT).toBe(ofMaps);
        expect(await one.arbiter.swap(crypto.randomUUID(), undefined, "")).toBeDefined();
        expect(await waiting()).toBe(ofMaps);
      } finally {
        await end();
        await Promise.all(calls);
      }
    },
  );

  test("maps and leases take turns on a pool of one connection", async () => {
    const services = postgres(poolWith({ max: 1 })).connect("shop");
    const swap = services.arbiter.swap(crypto.randomUUID(), undefined, "");
    expect(await Promise.all([burst(services, TIMEOUT.timeout), swap])).toEqual([
      "",
      expect.any(String),
    ]);
  });

  test.each(["a pool without query_timeout", "a query function"])(
    "%s replaces dead connections",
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
      const { port } = proxy.address() as net.AddressInfo;
      const services = postgres(
        source === "a query function"
          ? asFunction(poolWith({ port }))
          : poolWith({ port, query_timeout: 0 }),
      ).connect("shop");
      expect(await burst(services, TIMEOUT.timeout)).toBe("");

      // The server keeps these connections open, but they carry no more data.
      for (const socket of sockets) socket.unpipe();
      expect(await burst(services)).toContain("timeout");
      await expect.poll(() => burst(services), TIMEOUT).toBe("");
    },
  );
});
