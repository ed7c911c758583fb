/** A node renews its leases together, on a real PostgreSQL. */
import { once } from "node:events";
import { createNode } from "hearsay";
import { postgres, postgresSchema } from "hearsay/postgres";
import type { Pool, PoolConfig } from "pg";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { previousPostgres } from "../checks/promises/simulated.mjs";
import { isNightly, LOOPBACK, sized } from "../scripts/gate.mjs";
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

const eightOf = (names: string[]): string[] => names.filter((_, i) => i % 13 === 0);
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

  const rejectRows = async (names: string[], action: string): Promise<void> => {
    onTestFinished(() => admin.query("DROP FUNCTION reject CASCADE").then(() => {}));
    await admin.query(
      `CREATE FUNCTION reject() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN ${action}; RETURN NEW; END$$;
      CREATE TRIGGER reject BEFORE INSERT OR UPDATE ON hearsay.arbiter
      FOR EACH ROW WHEN (NEW.name IN ('${names.join("', '")}')) EXECUTE FUNCTION reject()`,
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
      // The update runs twice if it is late.
      expect([4, 5]).toContain(statements);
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

    test.each(["insert", "update"])(
      "eight rejected rows of an %s fail only their own swaps, without a search",
      async (kind) => {
        const pool = poolWith(optionsOf());
        const sent = new Set<string>();
        const arbiter = await connect((text, values) => {
          sent.add(text + values.join());
          return pool.query(text, values);
        });
        const names = freshNames(100);
        const bad = eightOf(names);
        if (kind === "update") await renewAll(arbiter, names);
        await rejectRows(bad, "RAISE 'no'");
        sent.clear();
        const failure = { mayHaveRun: false, message: expect.stringContaining('"no" (P0001)') };
        expect(await renewAll(arbiter, names)).toMatchObject(
          names.map((name) => (bad.includes(name) ? failure : "stored")),
        );
        // The read, the write, the test of each row, and the write without the rejected rows.
        expect(sent.size).toBe(4);
      },
    );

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
    await rejectRows([bad], action);
    expect(await renewAll(arbiter, [bad, ...others])).toMatchObject([
      { code: "ERR_DATABASE", mayHaveRun: false, message: expect.stringContaining(code) },
      ...allStored(others),
    ]);
  });

  test("a locked table costs at most three statements, however many swaps time out", async () => {
    const pool = poolWith({ statement_timeout: 1000 });
    const arbiter = await connect(pool);
    await inTransaction("LOCK hearsay.arbiter");
    let statements = 0;
    pool.on("acquire", () => statements++);
    const swaps = freshNames(50).map((name) => arbiter.swap(name, "v", "").catch(() => "failed"));
    expect(new Set(await Promise.all(swaps))).toEqual(new Set(["failed"]));
    expect(statements).toBeLessThanOrEqual(3);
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

  test.each(["the statement", "the answer"])(
    "if a silent connection loses %s, another connection stores all swaps",
    async (lost) => {
      const pool = poolWith();
      const sizes: number[] = [];
      let first: Promise<unknown> = Promise.resolve();
      const arbiter = await connect(async (text, values) => {
        if (!text.includes("SKIP LOCKED")) return pool.query(text, values);
        if (sizes.push(JSON.parse(values[0]!).length) > 1)
          return first.then(() => pool.query(text, values));
        if (lost === "the answer") first = pool.query(text, values);
        return new Promise(() => {});
      });
      const names = freshNames(100);
      await renewAll(arbiter, names);
      const versions = await Promise.all(names.map((name) => renew(arbiter, name, "new")));
      expect(await Promise.all(names.map((name) => arbiter.read(name)))).toEqual(
        versions.map((version) => ({ version, value: "new" })),
      );
      expect(sizes).toEqual([100, 100]);
    },
  );

  test.each(sized([200], [0, 200]))(
    "under serializable, nodes that renew their own rows at once all succeed: %i other rows",
    async (idleRows) => {
      // Slow commits make the transactions overlap.
      const slow = await PostgresServer.create({
        default_transaction_isolation: "serializable",
        fsync: "on",
        commit_delay: "20000",
        commit_siblings: "0",
      });
      onTestFinished(() => slow.remove());
      const nodes: { arbiter: Arbiter; names: string[] }[] = [];
      for (let i = 0; i < (idleRows === 0 ? 6 : sized(10, 20)); i++) {
        const [arbiter, names] = [
          await connect(slow.pool({ max: MANUAL_POOL.max })),
          freshNames(5),
        ];
        await renewAll(arbiter, names);
        nodes.push({ arbiter, names });
      }
      await Promise.all(
        freshNames(idleRows).map((name) => renew(nodes[0]!.arbiter, name, "x".repeat(300))),
      );
      // With statistics, a combined statement scans the small table, and so conflicts with all others.
      await slow.query("ANALYZE");
      await Promise.all(
        nodes.map(async ({ arbiter, names }) => {
          for (let round = 0; round < sized(4, 20); round++)
            expect(await renewAll(arbiter, names)).toEqual(allStored(names));
        }),
      );
    },
  );

  /** Runs 100 jobs on a database that is 160 ms away. `silenceOne` kills the next renewal. */
  const distantJobs = async () => {
    const pool = poolWith();
    const counts = { statements: 0 };
    let isSilent = false;
    // Each statement holds one of the pool's connections for a round trip of 160 ms.
    const database = postgres(async (text, values) => {
      const client = await pool.connect();
      counts.statements++;
      if (isSilent && text.includes("SKIP LOCKED")) {
        isSilent = false;
        // Real time: the connection stays silent until the pool's `query_timeout`.
        await new Promise((resolve) => setTimeout(resolve, MANUAL_POOL.query_timeout));
        client.release(true);
        throw new Error("Query read timeout");
      }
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
    return { names, runs: new Map(signals), counts, silenceOne: () => (isSilent = true) };
  };

  const roundOf = async (name: string): Promise<number> => {
    const { rows } = await admin.query("SELECT value FROM hearsay_arbiter WHERE name = $1", [name]);
    return JSON.parse(rows[0].value).round;
  };

  test.runIf(isNightly)(
    "of 100 jobs, a silent connection aborts none, and eight rejected rows abort eight",
    async () => {
      const { names, runs, silenceOne } = await distantJobs();
      const bad = eightOf(names);
      const abortedAfterALease = async (): Promise<string[]> => {
        const round = await roundOf(names[1]!);
        await expect.poll(() => roundOf(names[1]!), TIMEOUT).toBeGreaterThan(round + 14);
        return names.filter((name) => runs.get(name)?.aborted);
      };
      expect(await abortedAfterALease()).toEqual([]);
      silenceOne();
      expect(await abortedAfterALease()).toEqual([]);
      await rejectRows(bad, "RAISE 'no'");
      expect(await abortedAfterALease()).toEqual(bad);
    },
  );

  test("100 jobs run with a distant database, and a locked row stops only its job", async () => {
    const { names, runs, counts } = await distantJobs();
    const [locked = "", other = ""] = names;
    const [roundBefore, statementsBefore] = [await roundOf(other), counts.statements];
    await inTransaction("SELECT FROM hearsay_arbiter WHERE name = $1 FOR UPDATE", [locked]);
    await expect.poll(() => runs.get(locked)?.aborted, TIMEOUT).toBe(true);
    expect(names.filter((name) => runs.get(name)?.aborted)).toEqual([locked]);
    const rounds = (await roundOf(other)) - roundBefore;
    expect((counts.statements - statementsBefore) / rounds).toBeLessThan(20);
  });
});
