/** A node renews its leases together, on a real PostgreSQL. */
import { once } from "node:events";
import { createNode } from "hearsay";
import { postgres, postgresSchema } from "hearsay/postgres";
import type { Pool, PoolConfig } from "pg";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { previousPostgres } from "../checks/promises/simulated.mjs";
import { LOOPBACK } from "../scripts/gate.mjs";
import type { Services } from "./test/database-calls.ts";
import { MANUAL_POOL } from "./test/manual-pool.ts";
import { lacksPgBouncer, PgBouncer } from "./test/pgbouncer.mjs";
import { PostgresServer } from "./test/postgres-server.mjs";

type Arbiter = Services["arbiter"];

const old = await previousPostgres();
const TIMEOUT = { timeout: 60_000 };

let prefixes = 0;
function freshNames(count: number): string[] {
  const prefix = ++prefixes;
  return Array.from({ length: count }, (_, i) => `${prefix} job ${i}`);
}

async function renew(arbiter: Arbiter, name: string, value = ""): Promise<string | undefined> {
  return arbiter.swap(name, (await arbiter.read(name))?.version, value);
}

/** Resolves with "stored", "refused" or the error, for each name. */
function renewAll(arbiter: Arbiter, names: string[]): Promise<unknown[]> {
  const outcomeOf = (name: string): Promise<unknown> =>
    renew(arbiter, name).then(
      (version) => (version === undefined ? "refused" : "stored"),
      (error: unknown) => error,
    );
  return Promise.all(names.map(outcomeOf));
}

const allStored = (names: string[]): string[] => names.map(() => "stored");

describe.skipIf(lacksPgBouncer())("PostgreSQL", () => {
  let server: PostgresServer;
  let bouncer: PgBouncer;
  let admin: Pool;

  beforeAll(async () => {
    server = await PostgresServer.create();
    bouncer = await PgBouncer.create(server);
    admin = server.pool();
    await admin.query("CREATE ROLE app LOGIN");
    await admin.query(postgresSchema({ role: "app" }));
  });
  afterAll(() => Promise.all([bouncer?.remove(), server?.remove()]));

  /** No timeout frees a connection, so a statement that waits for a lock would fail the test. */
  const poolWith = (options?: PoolConfig): Pool =>
    server.pool({ max: MANUAL_POOL.max, idleTimeoutMillis: 1000, ...options });

  /** An arbiter that has served several names, as that of a node with several jobs. */
  const connect = async (pool: Parameters<typeof postgres>[0]): Promise<Arbiter> => {
    const { arbiter } = postgres(pool).connect("shop");
    await Promise.all([arbiter.read("a"), arbiter.read("b")]);
    return arbiter;
  };

  /** Resolves with the function that ends the transaction. */
  const inTransaction = async (text: string, values: unknown[] = []) => {
    const session = await admin.connect();
    onTestFinished(() => session.release(true));
    await session.query("BEGIN");
    await session.query(text, values);
    return (command: string) => session.query(command);
  };

  const rejectRow = async (name: string, action: string): Promise<void> => {
    onTestFinished(() => admin.query("DROP FUNCTION reject CASCADE").then(() => {}));
    await admin.query(
      `CREATE FUNCTION reject() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN ${action}; RETURN NEW; END$$;
      CREATE TRIGGER reject BEFORE INSERT OR UPDATE ON hearsay.arbiter
      FOR EACH ROW WHEN (NEW.name = '${name}') EXECUTE FUNCTION reject()`,
    );
  };

  describe.each([
    ["with the grants of the manual", () => ({ user: "app" })],
    ["through PgBouncer", () => bouncer.connection],
  ])("%s", (_, optionsOf) => {
    test("100 records share statements, and each compares its own version", async () => {
      const pool = poolWith(optionsOf());
      const arbiter = await connect(pool);
      const texts = ["\0\uD800鍵", "'); --", '"\\u0000', "$1 ?", "%0025"];
      const names = freshNames(100).map((name, i) => name + texts[i % texts.length]);
      let statements = 0;
      pool.on("acquire", () => statements++);
      const first = await Promise.all(names.map((name) => arbiter.swap(name, undefined, "")));
      const second = await Promise.all(
        names.map((name, i) => arbiter.swap(name, first[i % 2 === 0 ? i : 0], name)),
      );
      expect(await Promise.all(names.map((name) => arbiter.read(name)))).toEqual(
        names.map((name, i) =>
          i % 2 === 0 ? { version: second[i], value: name } : { version: first[i], value: "" },
        ),
      );
      expect(second.filter(Boolean)).toHaveLength(50);
      expect(statements).toBe(4);
      expect((await pool.query("SHOW lock_timeout")).rows).toEqual([{ lock_timeout: "0" }]);
    });

    test.each([
      ["SELECT FROM hearsay_arbiter WHERE name = ANY ($1) FOR UPDATE", "COMMIT", "stored"],
      ["UPDATE hearsay_arbiter SET version = 'x' WHERE name = ANY ($1)", "ROLLBACK", "stored"],
      ["UPDATE hearsay_arbiter SET version = 'x' WHERE name = ANY ($1)", "COMMIT", "refused"],
      ["INSERT INTO hearsay_arbiter SELECT '', unnest($1::text[]), 'x', ''", "COMMIT", "refused"],
    ])("locked rows delay only their own swaps: %s; %s", async (text, command, outcome) => {
      const arbiter = await connect(poolWith(optionsOf()));
      const names = freshNames(30);
      // More rows than the pool has connections.
      const [locked, others] = [names.slice(0, 5), names.slice(5)];
      if (!text.startsWith("INSERT")) await renewAll(arbiter, names);
      const end = await inTransaction(text, [locked]);
      const waiting = renewAll(arbiter, locked);
      expect(await renewAll(arbiter, others)).toEqual(allStored(others));
      expect(await renewAll(arbiter, others)).toEqual(allStored(others));
      await end(command);
      // A slow machine may use up the attempts, but a lock must never look like a refusal.
      const outcomes = (await waiting).filter((one) => !`${one}`.includes("session has locked"));
      expect(outcomes).toEqual(outcomes.map(() => outcome));
    });

    test("of this release and the previous one, exactly one wins each swap", async () => {
      const pools = [poolWith(optionsOf()), poolWith(optionsOf())];
      const previous = old.postgres(poolWith(optionsOf())).connect("shop").arbiter;
      const arbiters = [...(await Promise.all(pools.map(connect))), previous];
      const names = freshNames(30);
      let versions = new Map<string, string>();
      for (let round = 0; round < 4; round++) {
        const swaps = arbiters.flatMap((arbiter, i) =>
          // Opposite orders would deadlock.
          (i === 1 ? names.toReversed() : names).map(async (name) => {
            const version = await arbiter.swap(name, versions.get(name), `${round}`);
            return version === undefined ? [] : [[name, version] as const];
          }),
        );
        const wins = (await Promise.all(swaps)).flat();
        expect(wins.map(([name]) => name).toSorted()).toEqual(names.toSorted());
        versions = new Map(wins);
      }
      for (const arbiter of arbiters) {
        const records = await Promise.all(names.map((name) => arbiter.read(name)));
        expect(records).toEqual(names.map((name) => ({ version: versions.get(name), value: "3" })));
      }
    });
  });

  test.each([
    ["RAISE 'no'", "P0001"],
    ["RAISE check_violation", "23514"],
    ["PERFORM pg_sleep(600)", "57014"],
  ])("a row that fails with %s fails only its own swaps", async (action, code) => {
    const arbiter = await connect(poolWith({ statement_timeout: 1000 }));
    const [bad = "", ...others] = freshNames(10);
    await renewAll(arbiter, others.slice(0, 5));
    await renew(arbiter, bad);
    await rejectRow(bad, action);
    expect(await renewAll(arbiter, [bad, ...others])).toMatchObject([
      { code: "ERR_DATABASE", mayHaveRun: false, message: expect.stringContaining(code) },
      ...allStored(others),
    ]);
  });

  test("a locked table costs two statements, however many swaps time out", async () => {
    const pool = poolWith({ statement_timeout: 1000 });
    const arbiter = await connect(pool);
    await inTransaction("LOCK hearsay.arbiter");
    let statements = 0;
    pool.on("acquire", () => statements++);
    const swaps = freshNames(50).map((name) => arbiter.swap(name, "v", "").catch(() => "failed"));
    expect([new Set(await Promise.all(swaps)), statements]).toEqual([new Set(["failed"]), 2]);
  });

  test("swaps whose answer is lost are neither refused nor repeated", async () => {
    const pool = poolWith();
    const arbiter = await connect(async (text, values) => {
      const result = await pool.query(text, values);
      if (!text.includes("SKIP LOCKED")) return result;
      throw Object.assign(new Error("read ECONNRESET"), { code: "ECONNRESET" });
    });
    const names = freshNames(3);
    await renewAll(arbiter, names);
    expect(await renewAll(arbiter, names)).toMatchObject(names.map(() => ({ mayHaveRun: true })));
  });

  test("100 jobs run with a distant database, and a locked row stops only its job", async () => {
    const pool = poolWith();
    let statements = 0;
    // Each statement holds one of the pool's connections for a round trip of 160 ms.
    const database = postgres(async (text, values) => {
      const client = await pool.connect();
      statements++;
      // Real time: the sleep is the network's latency, and the test waits only for conditions.
      await new Promise((resolve) => setTimeout(resolve, 160));
      return client.query(text, values).finally(() => client.release());
    });
    const { bind, membership } = LOOPBACK;
    const own = { cluster: "shop", bind, membership, closeOnSignals: false };
    const node = createNode({ ...own, secret: false, database });
    onTestFinished(() => node.stop());
    node.on("trouble", () => {});
    await node.start();
    const names = freshNames(100);
    const signals = new Map<string, AbortSignal>();
    for (const name of names) {
      node.single(name, ({ signal }) => (signals.set(name, signal), once(signal, "abort")));
    }
    await expect.poll(() => signals.size, TIMEOUT).toBe(100);
    const runs = new Map(signals);
    const [locked = "", other = ""] = names;
    const round = async (): Promise<number> =>
      JSON.parse(
        (await admin.query("SELECT value FROM hearsay_arbiter WHERE name = $1", [other])).rows[0]
          .value,
      ).round;
    const [roundBefore, statementsBefore] = [await round(), statements];
    await inTransaction("SELECT FROM hearsay_arbiter WHERE name = $1 FOR UPDATE", [locked]);
    await expect.poll(() => runs.get(locked)?.aborted, TIMEOUT).toBe(true);
    expect(names.filter((name) => runs.get(name)?.aborted)).toEqual([locked]);
    expect((statements - statementsBefore) / ((await round()) - roundBefore)).toBeLessThan(20);
  });
});
