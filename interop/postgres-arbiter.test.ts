/** `postgresArbiter` on a real PostgreSQL. */
import { execFileSync } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { postgresArbiter } from "hearsay/arbiters";
import { arbiterConformance } from "hearsay/conformance";
import { postgresDiscovery } from "hearsay/discovery";
import { Client } from "pg";
import type { Pool } from "pg";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { NODE_STORIES, play, SERVER_STORIES } from "./test/arbitrated-stories.ts";
import { blockOfManual } from "./test/manual.ts";
import { lacksPostgres, PostgresServer } from "./test/postgres-server.mjs";
import { ADDRESSES, recordsOf, runToday, ticksAfter, SAMPLES } from "./test/stored-records.ts";

const failure = (words: string): object => ({
  code: "ERR_ARBITER",
  message: expect.stringContaining(words),
});

describe.skipIf(lacksPostgres())("PostgreSQL", () => {
  let postgres: PostgresServer;
  let admin: Pool;
  let tables = 0;

  beforeAll(async () => {
    // The slow writer keeps what `synchronous_commit = off` has acknowledged in memory.
    postgres = await PostgresServer.create({ wal_writer_delay: "10s" });
    admin = postgres.pool();
    await admin.query("CREATE DATABASE latin ENCODING 'LATIN1' TEMPLATE template0");
  });
  afterAll(() => postgres?.remove());

  describe.each([
    ["with the defaults", {}],
    ["serializable", { options: "-c default_transaction_isolation=serializable" }],
    ["in Latin-1", { database: "latin" }],
  ])("%s", (_, options) => {
    let pool: Pool;
    beforeAll(() => void (pool = postgres.pool(options)));
    const cases = arbiterConformance({
      make: () => {
        const table = `records_${++tables}`;
        return { connect: () => postgresArbiter(pool, { table }) };
      },
    });
    test.each(cases)("$name", ({ run }) => run());
  });

  test.each(SAMPLES)("continues from the sample %s", async (sample) => {
    const emptyDatabase = async (): Promise<typeof postgres.connection> => {
      const database = `baseline_${++tables}`;
      await admin.query(`CREATE DATABASE ${database}`);
      return { ...postgres.connection, database };
    };
    const { token, dump } = await recordsOf(sample, "postgres.json", async () => {
      const source = await emptyDatabase();
      const url = `postgres://${source.user}@${source.host}:${source.port}/${source.database}`;
      const read = async (): Promise<string[]> => {
        const sql = execFileSync("pg_dump", ["--column-inserts", "--no-owner", url]).toString();
        return sql.match(/^(?:CREATE|INSERT|ALTER) .*?;$/gmsu) ?? [];
      };
      return { server: { postgres: source }, dump: read };
    });
    const connection = await emptyDatabase();
    const pool = postgres.pool(connection);
    for (const statement of dump) await pool.query(statement);
    await pool.query("UPDATE hearsay_nodes SET expires = now() + interval '1 hour'");
    const today = await runToday({ postgres: connection });
    expect(today.token).toBeGreaterThan(token);
    expect(today.addresses).toEqual(ADDRESSES);
    expect(today.ran).toEqual(ticksAfter(sample));
  });

  test("ten connections that miss the table at once all go on, and one creates the record", async () => {
    const clients = Array.from({ length: 10 }, () => new Client(postgres.connection));
    await Promise.all(clients.map((client) => client.connect()));
    for (let round = 0; round < 10; round++) {
      const arbiters = clients.map((client) => postgresArbiter(client, { table: `new_${round}` }));
      const versions = await Promise.all(arbiters.map((each) => each.swap("a", undefined, "1")));
      expect(versions.filter(Boolean)).toHaveLength(1);
    }
    await Promise.all(clients.map((client) => client.end()));
  });

  test("a role without rights learns what it needs, and works with the SQL of the manual", async () => {
    await admin.query("CREATE ROLE my_app LOGIN; REVOKE CREATE ON SCHEMA public FROM PUBLIC");
    const arbiter = postgresArbiter(postgres.pool({ user: "my_app" }));
    await expect(arbiter.read("a")).rejects.toMatchObject(failure("run: CREATE TABLE"));
    const [create, grant] = blockOfManual("sql").split(";") as [string, string];
    await admin.query(create);
    await expect(arbiter.read("a")).rejects.toMatchObject(failure("GRANT SELECT, INSERT, UPDATE"));
    await admin.query(grant);
    const version = await arbiter.swap("a", await arbiter.swap("a", undefined, "1"), "2");
    expect(await arbiter.read("a")).toEqual({ version, value: "2" });
  });

  test("names of tables and schemas stay names", async () => {
    const [schema, table] = ["My.Schema", 'x" (a int); DROP TABLE y; -- $1'];
    await admin.query('CREATE SCHEMA "My.Schema"');
    const arbiter = postgresArbiter(admin, { schema, table });
    const version = await arbiter.swap("a", await arbiter.swap("a", undefined, "1"), "2");
    expect(await arbiter.read("a")).toEqual({ version, value: "2" });
    const listed = "SELECT tablename FROM pg_tables WHERE schemaname = $1";
    expect((await admin.query(listed, [schema])).rows).toEqual([{ tablename: table }]);
  });

  test("clusters in one table have records of their own", async () => {
    const clusters = ["", "a", "a\0", "\uD800".repeat(128)];
    const arbiters = clusters.map((cluster) => postgresArbiter(admin, { table: "all", cluster }));
    const name = "\0".repeat(256);
    for (const [i, arbiter] of arbiters.entries()) await arbiter.swap(name, undefined, `${i}`);
    const records = await Promise.all(arbiters.map((arbiter) => arbiter.read(name)));
    expect(records.map((record) => record?.value)).toEqual(["0", "1", "2", "3"]);
  });

  test("each statement may run on another connection, as behind a pooler", async () => {
    const pool = postgres.pool({ maxUses: 1 });
    const query = async (text: string, values: string[]) => (await pool.query(text, values)).rows;
    const arbiter = postgresArbiter(query, { table: "pooled" });
    const version = await arbiter.swap("a", await arbiter.swap("a", undefined, "1"), "2");
    expect(await arbiter.read("a")).toEqual({ version, value: "2" });
  });

  test("a version does not fit again after its table was dropped", async () => {
    const arbiter = postgresArbiter(admin, { table: "dropped" });
    const old = await arbiter.swap("a", undefined, "1");
    await admin.query("DROP TABLE dropped");
    expect(await arbiter.swap("a", undefined, "1")).toBeDefined();
    expect(await arbiter.swap("a", old, "2")).toBeUndefined();
  });

  test("the default tables survive a tool that empties the schema public", async () => {
    await admin.query("CREATE DATABASE pushed");
    const pool = postgres.pool({ database: "pushed" });
    const arbiters = Array.from({ length: 5 }, () => postgresArbiter(pool));
    const versions = await Promise.all(arbiters.map((one) => one.swap("a", undefined, "1")));
    const query = {
      name: "a",
      cluster: undefined,
      ttlMs: 600_000,
      signal: new AbortController().signal,
    };
    const find = (address: string) => postgresDiscovery(pool).find({ ...query, address });
    await find("192.0.2.1:1");
    await pool.query("DROP SCHEMA public CASCADE; CREATE SCHEMA public");
    const record = { version: versions.find((one) => one !== undefined), value: "1" };
    expect(await postgresArbiter(pool).read("a")).toEqual(record);
    expect(await find("192.0.2.2:1")).toHaveLength(2);
  });

  test("a role that may create no schema, and a program with its own, get a plain table", async () => {
    await admin.query("CREATE DATABASE plain");
    const owner = postgres.pool({ database: "plain" });
    await owner.query(
      "CREATE ROLE modest; GRANT CREATE ON SCHEMA public TO modest; CREATE SCHEMA own",
    );
    for (const options of ["-c role=modest", "-c search_path=own"]) {
      const arbiter = postgresArbiter(postgres.pool({ database: "plain", options }));
      expect(await arbiter.swap("a", undefined, "1")).toBeDefined();
    }
    const { rows } = await owner.query(
      "SELECT schemaname FROM pg_tables WHERE tablename ~ 'arbiter$' ORDER BY 1",
    );
    expect(rows).toEqual([{ schemaname: "own" }, { schemaname: "public" }]);
  });

  test("a table of another shape is named", async () => {
    await admin.query("CREATE TABLE users (id int)");
    const read = postgresArbiter(admin, { table: "users" }).read("a");
    await expect(read).rejects.toMatchObject(failure("other columns"));
  });

  test("a signal ends the wait for a paused server", async () => {
    const arbiter = postgresArbiter(admin, { table: "paused" });
    postgres.process.pause();
    const signal = AbortSignal.timeout(50);
    const outcome = await arbiter.read("a", { signal }).catch((error: unknown) => error);
    postgres.process.resume();
    expect(outcome).toBe(signal.reason);
    expect(await arbiter.read("a")).toBeUndefined();
  });

  test("a swap survives a crash, also with synchronous_commit off", async () => {
    const pool = postgres.pool({ options: "-c synchronous_commit=off", max: 1 });
    const arbiter = postgresArbiter(pool, { table: "crashed" });
    const version = await arbiter.swap("a", await arbiter.swap("a", undefined, "1"), "2");
    const { rows } = await pool.query("SHOW synchronous_commit");
    expect(rows).toEqual([{ synchronous_commit: "off" }]);
    await postgres.process.kill();
    await expect(arbiter.read("a")).rejects.toMatchObject(failure("check that the database runs"));
    await postgres.process.start();
    expect(await arbiter.read("a")).toEqual({ version, value: "2" });
  });

  test("a standby answers neither reads nor swaps", async () => {
    const version = await postgresArbiter(postgres.pool()).swap("copied", undefined, "1");
    const signal = join(postgres.directory, "standby.signal");
    await postgres.process.stop("SIGINT");
    writeFileSync(signal, "");
    await postgres.process.start();
    try {
      const arbiter = postgresArbiter(postgres.pool());
      await expect(arbiter.read("copied")).rejects.toMatchObject(failure("a standby"));
      await expect(arbiter.swap("copied", version, "2")).rejects.toMatchObject(failure("primary"));
    } finally {
      await postgres.process.stop("SIGINT");
      rmSync(signal);
      await postgres.process.start();
    }
  });

  describe("with real nodes", () => {
    const store = () => ({ postgres: postgres.connection });

    test.concurrent.for(NODE_STORIES)("%s", async ([, story]) => {
      expect(await play(story, store())).toEqual([]);
    });

    test.for(SERVER_STORIES)("%s", async ([, story]) => {
      expect(await play(story, store(), [postgres.process])).toEqual([]);
    });
  });
});
