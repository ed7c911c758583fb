/** `postgres(pool)` on one real PostgreSQL. `postgres-failover.test.ts` has the tests with several servers. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { createNode } from "hearsay";
import { postgresArbiter } from "hearsay/arbiters";
import { databaseConformance } from "../packages/simulator/src/conformance/test/database.ts";
import { postgresDiscovery } from "hearsay/discovery";
import { postgres, postgresSchema } from "hearsay/postgres";
import type { Pool, PoolConfig } from "pg";
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from "vitest";
import { claim, follow, keysOf, put } from "./test/database-calls.ts";
import { Holders } from "./test/holders.ts";
import { violations } from "./test/overlaps.ts";
import { lacksPgBouncer, PgBouncer } from "./test/pgbouncer.mjs";
import { PostgresServer } from "./test/postgres-server.mjs";

const failure = (words: string): object => ({
  code: "ERR_DATABASE",
  mayHaveRun: false,
  message: expect.stringContaining(words),
});

const registration = (address: string) => {
  const { signal } = new AbortController();
  return { name: address, address, cluster: "shop", ttlMs: 3_600_000, signal };
};

const stored = (path: string): string =>
  readFileSync(new URL(`../checks/promises/samples/${path}`, import.meta.url), "utf8");

describe.skipIf(lacksPgBouncer())("postgres(pool)", () => {
  let server: PostgresServer;
  let bouncer: PgBouncer;
  let admin: Pool;
  const connect = (cluster = "shop") => postgres(admin).connect(cluster);
  const column = async (text: string): Promise<unknown[]> =>
    (await admin.query({ text, rowMode: "array" })).rows.flat();

  beforeAll(async () => {
    server = await PostgresServer.create();
    bouncer = await PgBouncer.create(server);
    admin = server.pool();
  });
  beforeEach(() =>
    admin.query("DROP SCHEMA IF EXISTS hearsay, public CASCADE; CREATE SCHEMA public"),
  );
  afterAll(() => Promise.all([bouncer?.remove(), server?.remove()]));

  async function backUp(...flags: string[]): Promise<() => Promise<unknown>> {
    const url = `postgres://postgres@127.0.0.1:${server.connection.port}/postgres`;
    const input = execFileSync("pg_dump", ["--format=custom", url]);
    return async () => execFileSync("pg_restore", [...flags, "--dbname", url], { input });
  }

  async function holdCommit(write: (database: ReturnType<typeof postgres>) => Promise<unknown>) {
    const client = await admin.connect();
    await client.query("BEGIN");
    await write(postgres(client));
    return () => client.query("COMMIT").finally(() => client.release());
  }

  describe.each<[string, () => PoolConfig]>([
    ["behind PgBouncer", () => bouncer.connection],
    ["serializable", () => ({ options: "-c default_transaction_isolation=serializable" })],
  ])("%s", (_, options) => {
    let pool: Pool;
    beforeAll(() => void (pool = server.pool(options())));
    const cases = databaseConformance({
      make: () => {
        let current = pool;
        const switchable = new Proxy(pool, {
          get(_target, name) {
            const property = Reflect.get(current, name);
            return typeof property === "function" ? property.bind(current) : property;
          },
        });
        return {
          connect: () => postgres(switchable),
          fail: () => void (current = server.pool({ database: "missing" })),
          holdCommit,
          backup: () => backUp("--clean"),
        };
      },
    });
    test.each(cases)("$name", ({ run }) => run());
  });

  describe("the schema", () => {
    test("ten nodes that start at once all succeed, and create tables only in their schema", async () => {
      const claims = await Promise.all(
        Array.from({ length: 10 }, (_, i) => claim(connect(), `${i}`)),
      );
      expect(claims.filter(Boolean)).toHaveLength(1);
      const schemas = "SELECT DISTINCT schemaname FROM pg_stat_user_tables";
      expect(await column(schemas)).toEqual(["hearsay"]);
    });

    test("a role without privileges learns what to run, and then works", async () => {
      await admin.query('CREATE ROLE "my app" LOGIN; GRANT USAGE ON SCHEMA public TO "my app"');
      const options = { schema: "Own-1" };
      const services = postgres(server.pool({ user: "my app" }), options).connect("shop");
      await expect(claim(services, "a")).rejects.toMatchObject(failure("postgresSchema({ role })"));
      await admin.query(postgresSchema(options));
      await admin.query('REVOKE EXECUTE ON ALL FUNCTIONS IN SCHEMA "Own-1" FROM PUBLIC');
      await expect(claim(services, "a")).rejects.toMatchObject(failure("postgresSchema({ role })"));
      await admin.query(postgresSchema({ ...options, role: "my app" }));
      const changes = await follow(services);
      await services.rows.write([put("a")]);
      await services.rows.cleanUp(0);
      expect([await claim(services, "a"), (await changes()).keys]).toEqual([true, ["a"]]);
      expect(await services.arbiter.swap("a", undefined, "1")).toBeDefined();
      expect(await services.discovery.find(registration("a:1"))).toEqual(["a:1"]);
      await admin.query('DROP SCHEMA "Own-1" CASCADE');
    });

    test("a node reports leases in the schema of another application", async () => {
      const pool = server.pool();
      const reportsOf = async (options: Parameters<typeof postgres>[1]): Promise<unknown[]> => {
        const database = postgres(pool, options);
        const secret = "q0Xn3P+8yVdKz1mJb7RfT2wLs9HcE4gA";
        const node = createNode({ name: "a", bind: "127.0.0.1:0", secret, database });
        const errors: unknown[] = [];
        node.on("trouble", ({ error }) => errors.push(error));
        await node.start();
        await node.map("m", { durable: true }).ready();
        await vi.waitUntil(() => pool.idleCount === pool.totalCount, { timeout: 30_000 });
        await node.close();
        return errors;
      };
      await postgresArbiter(admin).read("a");
      expect(await reportsOf({ schema: "two" })).toEqual([]);
      expect(await reportsOf({})).toEqual([]);
      expect(await reportsOf({ schema: "two" })).toMatchObject([
        { code: "ERR_OPTION", expected: "two", received: "hearsay" },
      ]);
      const arbiter = { schema: "two", table: "leases" };
      expect(await reportsOf({ schema: "two", arbiter })).toEqual([]);
      await admin.query("DROP SCHEMA two CASCADE");
    });

    test("a newer version that does not serve this node is neither used nor changed", async () => {
      await connect().rows.write([put("a")]);
      await admin.query(postgresSchema().replaceAll("known < 1", "known < 1000"));
      await admin.query("INSERT INTO hearsay.migrations VALUES (1000)");
      const refusal = failure("upgrade this node");
      await expect(connect().rows.write([put("b")])).rejects.toMatchObject(refusal);
      await expect(keysOf(connect())).rejects.toMatchObject(refusal);
      await expect(claim(connect(), "a")).rejects.toMatchObject(refusal);
      await expect(admin.query(postgresSchema())).rejects.toThrow("newer than version");
      expect(await column("SELECT key FROM hearsay.rows")).toEqual(["a"]);
    });

    test.each([1, 2])("the stored sample of version %i opens", async (version) => {
      await admin.query(stored(`schemas/postgres-${version}.sql`));
      const services = connect("naïve 鍵");
      const { items } = await services.rows.load("m", undefined, 10);
      expect(items.map(({ key, value, stamp }) => [key, value && [...value], stamp])).toEqual([
        ["long ".repeat(200), [], 3],
        ["a\0\uD800", [0, 255], 1],
        ["deleted", undefined, 2],
      ]);
      expect((await services.rows.read(items)).items).toEqual(items);
      expect([await claim(services, "new"), await claim(services, "old")]).toEqual([false, true]);
      expect(await services.arbiter.read("job")).toMatchObject({ value: "1" });
    });

    test("views that a migration tool has dropped return with their records", async () => {
      const { arbiter } = connect();
      const version = await arbiter.swap("job", undefined, "1");
      await admin.query("DROP VIEW hearsay_arbiter, hearsay_nodes");
      expect(await arbiter.read("job")).toEqual({ version, value: "1" });
    });
  });

  describe("where default privileges open the schema public", () => {
    const rolesWithAccess = () =>
      column(`SELECT rolname::text FROM pg_roles WHERE rolname IN ('anon', 'worker', 'chosen') AND (
        has_table_privilege(oid, 'hearsay_arbiter', 'SELECT, UPDATE') OR
        has_table_privilege(oid, 'hearsay_nodes', 'SELECT, UPDATE')) ORDER BY 1`);
    const installOld = () => admin.query(stored("schemas/postgres-1.sql"));
    const ways: [string, () => Promise<unknown>][] = [
      ["postgres(pool)", () => connect().arbiter.read("a")],
      ["postgresSchema()", () => admin.query(postgresSchema())],
      [
        "the separate providers",
        () =>
          Promise.all([
            postgresArbiter(admin).read("a"),
            postgresDiscovery(admin).find(registration("a:1")),
          ]),
      ],
    ];

    // PostgREST logs in as `authenticator`, and switches to `anon`.
    beforeAll(() =>
      admin.query(`CREATE ROLE anon; CREATE ROLE authenticator LOGIN NOINHERIT IN ROLE anon;
        CREATE ROLE chosen; CREATE ROLE "the workers"; CREATE ROLE worker LOGIN IN ROLE "the workers"`),
    );
    beforeEach(() =>
      admin.query(`GRANT USAGE ON SCHEMA public TO PUBLIC;
        ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT ALL ON TABLES TO anon, "the workers"`),
    );

    test.each(ways)("new views of %s are private", async (_, use) => {
      await admin.query("ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT ALL ON TABLES TO PUBLIC");
      await use();
      expect(await rolesWithAccess()).toEqual([]);
    });

    test.each(ways)("%s closes the views of version 1, except to the nodes", async (_, use) => {
      await installOld();
      await admin.query(`GRANT SELECT, INSERT, UPDATE ON hearsay_arbiter TO chosen;
        ALTER DEFAULT PRIVILEGES IN SCHEMA public REVOKE ALL ON TABLES FROM anon`);
      expect(await rolesWithAccess()).toEqual(["anon", "chosen", "worker"]);
      await use();
      expect(await rolesWithAccess()).toEqual(["chosen", "worker"]);
    });

    test("views that return after a drop stay closed", async () => {
      const { arbiter } = connect();
      await arbiter.read("a");
      await admin.query("DROP VIEW hearsay_arbiter, hearsay_nodes");
      await arbiter.read("a");
      expect(await rolesWithAccess()).not.toContain("anon");
    });

    test("a node that does not own the views reports the statement that closes them", async () => {
      await installOld();
      await admin.query('GRANT USAGE ON SCHEMA hearsay TO "the workers"');
      const database = postgres(server.pool({ user: "worker" }));
      const node = createNode({ name: "a", bind: "127.0.0.1:0", database });
      const messages: string[] = [];
      node.on("trouble", ({ error }) => messages.push(error.message));
      await node.start();
      const statement = await vi
        .waitUntil(() => /REVOKE [^.]*/u.exec(messages.join())?.[0], { timeout: 30_000 })
        .finally(() => node.close());
      await admin.query(statement);
      expect(await rolesWithAccess()).toEqual(["worker"]);
    });
  });

  describe("a rollout from postgresArbiter(pool)", () => {
    test.each(["old", "new"])(
      "shares records and nodes if the %s node comes first",
      async (first) => {
        const old = { arbiter: postgresArbiter(admin), discovery: postgresDiscovery(admin) };
        const [a, b] = first === "old" ? [old, connect()] : [connect(), old];
        await a.discovery.find(registration("a:1"));
        expect((await b.discovery.find(registration("b:1"))).toSorted()).toEqual(["a:1", "b:1"]);
        const created = await a.arbiter.swap("job", undefined, "1");
        expect(await b.arbiter.swap("job", undefined, "2")).toBeUndefined();
        const version = await b.arbiter.swap("job", created, "2");
        expect(await a.arbiter.swap("job", created, "3")).toBeUndefined();
        expect(await a.arbiter.read("job")).toEqual({ version, value: "2" });
      },
    );

    test("continues from the tables of 0.3, with the arbiter's own cluster", async () => {
      const { dump } = JSON.parse(stored("arbiters/without-ticks/postgres.json")) as {
        dump: string[];
      };
      await admin.query(dump.join("\n"));
      const cluster = "naïve 鍵";
      const record = await postgresArbiter(admin, { cluster }).read("hearsay.locks");
      expect(record).toBeDefined();
      const renamed = postgres(admin, { arbiter: { cluster } }).connect("another");
      await renamed.rows.write([put("a")]);
      expect(await renamed.arbiter.read("hearsay.locks")).toEqual(record);
      expect(await connect(cluster).arbiter.read("hearsay.locks")).toEqual(record);
      expect(await column("SELECT to_regclass('hearsay.arbiter')")).toEqual([null]);
    });

    test("clusters that create a record at once each get their own", async () => {
      const clusters = [undefined, "a", "b", "%"];
      const arbiters = clusters.map((cluster) => postgres(admin).connect(cluster).arbiter);
      const created = await Promise.all(arbiters.map((it) => it.swap("job", undefined, "")));
      await Promise.all(arbiters.map((it, i) => it.swap("job", created[i], `${i}`)));
      const records = await Promise.all(arbiters.map((it) => it.read("job")));
      expect(records.map((record) => record?.value)).toEqual(["0", "1", "2", "3"]);
    });

    test("never has two leaders, through a rollback too, although the nodes never meet", async () => {
      const holders = new Holders({ postgres: server.connection });
      try {
        await holders.startInRollout("old", "arbiter");
        await holders.held("job", "old");
        for (const [name, before, setUp] of [
          ["new", "old", "database"],
          ["rolled back", "new", "arbiter"],
        ] as const) {
          await holders.startInRollout(name, setUp);
          const since = holders.runs.length;
          await holders.until(`${before} has kept working`, () => holders.runs.length > since + 12);
          holders.signal(before, "SIGKILL");
          await holders.held("job", name);
          await holders.held("lock", name);
        }
        expect(violations(holders.runs)).toEqual([]);
      } finally {
        holders.end();
      }
    });
  });

  test("keys that are too long for an index are written, read and paged", async () => {
    const units = Array.from({ length: 2000 }, (_, i) => 0x4e00 + ((i * 7919) % 20_000));
    const long = String.fromCharCode(...units);
    const keys = ["", "a", `${long}1`, `${long}2`];
    const services = connect();
    const changes = await follow(services);
    await services.rows.write(keys.map((key) => put(key)));
    const loaded: string[] = [];
    for (const _ of [...keys, "behind the last"]) {
      const { items } = await services.rows.load("m", loaded.at(-1), 1);
      loaded.push(...items.map(({ key }) => key));
    }
    expect(loaded.toSorted()).toEqual(keys);
    expect((await changes(1)).keys.toSorted()).toEqual(keys);
    expect(await services.claimTick({ ring: long, key: long, claimant: "a", keepMs: 1 })).toBe(
      true,
    );
  });

  test.each([
    ["rows", "(cluster, map, key, stamp, writer, expires_at) SELECT 'shop', 'm', i, 1, 'a', i"],
    ["ticks", "SELECT 'shop', 'r', i, 'a', i"],
  ])("a clean-up reports a backlog of %s, unless they are locked", async (table, values) => {
    const { rows } = connect();
    const hasBacklog = async (): Promise<boolean> => {
      let isReported = false;
      await rows.cleanUp(0, { onBacklog: () => void (isReported = true) });
      return isReported;
    };
    expect(await hasBacklog()).toBe(false);
    await admin.query(`INSERT INTO hearsay.${table} ${values} FROM generate_series(1, 5002) i`);
    const client = await admin.connect();
    await client.query(`BEGIN; SELECT FROM hearsay.${table} WHERE key = '1' FOR UPDATE`);
    const reports = [await hasBacklog(), await hasBacklog()];
    await client.query("COMMIT").finally(() => client.release());
    expect(reports).toEqual([true, false]);
    expect(await column(`SELECT key FROM hearsay.${table}`)).toEqual(["1"]);
  });

  test("no call reads the whole table, despite a long transaction and plans for an empty table", async () => {
    const single = server.pool({ max: 1 });
    const services = postgres(single).connect("shop");
    const changes = await follow(services);
    await admin.query("ANALYZE hearsay.rows");
    const everyCall = async (): Promise<void> => {
      const { items } = await services.rows.write([put("a"), put("b", { ifStamp: 0 })]);
      await services.rows.write([put("a", { ifStamp: items[0]?.row?.stamp })]);
      await services.rows.read([put("a")]);
      await services.rows.read([put("a"), put("b")]);
      await services.rows.load("m", "a", 2);
      await services.rows.cleanUp(3_600_000);
      await changes();
    };
    // After five executions, PostgreSQL may keep a generic plan.
    for (let i = 0; i < 7; i++) await everyCall();
    const commit = await holdCommit((database) =>
      database.connect("shop").rows.write([put("late")]),
    );
    for (let batch = 0; batch < 40; batch++) {
      await services.rows.write(
        Array.from({ length: 50 }, (_, i) => put(`key ${batch} ${i}`, { ttlMs: 1e9 })),
      );
    }
    const examined = async (): Promise<number> => {
      const { rows } = await single.query(
        "SELECT sum(pg_stat_get_xact_tuples_returned(oid))::int FROM pg_class WHERE relname LIKE 'rows%'",
      );
      return rows[0].sum;
    };
    const costOf = async (calls: () => Promise<void>): Promise<number> => {
      await single.query("BEGIN");
      const before = await examined();
      await calls();
      const count = (await examined()) - before;
      await single.query("COMMIT");
      return count;
    };
    const ofBacklog = await costOf(async () =>
      expect((await changes(100)).keys).toHaveLength(2000),
    );
    const ofCalls = await costOf(everyCall);
    await commit();
    expect(ofBacklog).toBeGreaterThan(2000);
    expect(ofBacklog).toBeLessThan(6000);
    expect(ofCalls).toBeLessThan(200);
    expect((await changes()).keys).toContain("late");
  });

  test("an idle poll writes nothing", async () => {
    const changes = await follow(connect());
    for (let i = 0; i < 5; i++) {
      await connect("another").rows.write([put("a")]);
      await changes();
    }
    expect(await column("SELECT count(*)::int FROM hearsay.rows")).toEqual([2]);
  });

  test("between a drop and the end of a restore, nothing is read or written", async () => {
    const services = connect();
    const changes = await follow(services);
    await services.rows.write([put("a")]);
    const sections = ["pre-data", "data", "post-data"].map((name) => backUp(`--section=${name}`));
    const restores = await Promise.all(sections);
    await admin.query("DROP SCHEMA hearsay CASCADE");
    const refusal = failure("finish the restore");
    for (const [i, restore] of restores.entries()) {
      for (const each of i === 0 ? [services] : [services, connect()]) {
        await expect(each.rows.write([put("b")])).rejects.toMatchObject(refusal);
        await expect(keysOf(each)).rejects.toMatchObject(refusal);
      }
      await restore();
    }
    expect([(await changes()).isRestored, await keysOf(services)]).toEqual([true, ["a"]]);
  });

  test("a poll finds rows that are restored into a live table", async () => {
    await connect().rows.write([put("a")]);
    const restore = await backUp("--data-only", "--table=rows");
    await admin.query("TRUNCATE hearsay.rows");
    const changes = await follow(connect());
    await restore();
    expect((await changes()).keys).toEqual(["a"]);
  });

  test.each<[string, boolean, () => Promise<unknown>]>([
    ["a dump with all rows is restored", true, async () => (await backUp("--clean"))()],
    [
      "the schema is replaced",
      true,
      () => admin.query(`DROP SCHEMA hearsay CASCADE; ${postgresSchema()}`),
    ],
    [
      "the table is replaced",
      true,
      () => admin.query(`DROP TABLE hearsay.rows; ${postgresSchema()}`),
    ],
    ["the table is truncated", true, () => admin.query("TRUNCATE hearsay.rows")],
    ["the table is rewritten", false, () => admin.query("VACUUM (FULL, FREEZE) hearsay.rows")],
    ["the server crashes", false, () => server.process.kill().then(() => server.process.start())],
  ])("when %s, isRestored is %s", async (_, isRestored, event) => {
    const services = postgres(server.pool({ maxUses: 1 })).connect("shop");
    const changes = await follow(services);
    await services.rows.write([put("before")]);
    await changes();
    await event();
    expect(await changes()).toEqual({ keys: [], isRestored });
    await services.rows.write([put("after")]);
    expect(await changes()).toEqual({ keys: ["after"], isRestored: false });
  });
});
