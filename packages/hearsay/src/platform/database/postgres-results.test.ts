/** What `postgres(pool)` sends, and how it decodes results. `interop/` runs the SQL itself. */
import { expect, test } from "vitest";
import { queryOf } from "../test/discovery-query.ts";
import { postgresSchema } from "./postgres-schema.ts";
import { postgres } from "./postgres.ts";

/** The server's clock, a value, an empty value, a deletion, and another value. */
const RESULT = [
  "1000",
  "m%00e4p\tk%0009ey\t11\tw%0025\t5000\t=AQID",
  "m\tempty\t12\tw\t\t=",
  "m\tdeleted\t13\tw\t900\t",
  "m\tlast\t14\tw\t\t=BA\n==",
].join("\u001E");

const ROWS = [
  {
    map: "mäp",
    key: "k\tey",
    stamp: 11,
    writer: "w%",
    value: Uint8Array.of(1, 2, 3),
    expiresAt: 5000,
  },
  { map: "m", key: "empty", stamp: 12, writer: "w", value: Uint8Array.of() },
  { map: "m", key: "deleted", stamp: 13, writer: "w" },
  { map: "m", key: "last", stamp: 14, writer: "w", value: Uint8Array.of(4) },
];

test("rows that are read have a buffer for each value", async () => {
  const { rows } = postgres(async () => [{ result: RESULT }]).connect("shop");
  const answer = await rows.read(ROWS);
  expect(answer).toEqual({ nowMs: 1000, items: ROWS });
  expect(answer.items.map(({ value }) => value?.buffer.byteLength)).toEqual([3, 0, undefined, 1]);
});

test("the rows of a loaded page share one buffer", async () => {
  const { rows } = postgres(async () => [{ result: RESULT }]).connect("shop");
  const answer = await rows.load("m", undefined, 10);
  expect(answer).toEqual({ nowMs: 1000, items: ROWS });
  expect(answer.items[3]?.value?.buffer).toBe(answer.items[0]?.value?.buffer);
});

test("the arbiter refuses a function that returns no rows, and repeats no insert", async () => {
  const swapWith = (query: (text: string) => Promise<unknown>): Promise<unknown> =>
    postgres(query).connect("shop").arbiter.swap("ring", undefined, "1");
  await expect(swapWith(async () => [])).rejects.toMatchObject({ code: "ERR_DATABASE" });
  let inserts = 0;
  const losing = async (text: string): Promise<unknown> => {
    if (!text.startsWith("INSERT")) return [{ cluster: null }];
    if (++inserts > 1) throw new Error("repeated");
    return [];
  };
  expect(await swapWith(losing)).toBeUndefined();
});

test("a write has not run if the pool has given no connection", async () => {
  const cause = new Error("the pool has ended");
  const query = async (): Promise<never> => Promise.reject(cause);
  const refusing = (done: (error: Error) => void): void => done(cause);
  const throwing = (): never => {
    throw cause;
  };
  for (const connect of [refusing, throwing]) {
    const pool = { Client: Object, idleCount: 0, query, connect };
    const write = { map: "m", key: "k", writer: "w", value: undefined, ttlMs: undefined };
    await expect(postgres(pool).connect("shop").rows.write([write])).rejects.toMatchObject({
      mayHaveRun: false,
      cause,
    });
  }
});

test("discovery uses the cluster of the connection, whatever the query names", async () => {
  const statements: unknown[] = [];
  const { discovery } = postgres(async (text, values) => {
    if (text.includes('"hearsay_nodes"')) statements.push([text.split(" ")[0], ...values]);
    return [{ address: "192.0.2.2:7946" }];
  }).connect("shop");
  const query = queryOf({ cluster: "other" });
  expect(await discovery.find(query)).toEqual(["192.0.2.2:7946"]);
  expect(await discovery.peek?.(query)).toEqual(["192.0.2.2:7946"]);
  await discovery.withdraw?.(query);
  expect(statements).toEqual([
    ["INSERT", "shop", query.address, "a", "60000"],
    ["SELECT", "shop"],
    ["SELECT", "shop"],
    ["DELETE", "shop", query.address, "a"],
  ]);
});

test("after a lost connection, only the writes of discovery and the arbiter may have run", async () => {
  const error = Object.assign(new Error("failed"), { code: "ECONNRESET" });
  const { discovery, arbiter } = postgres(() => Promise.reject(error)).connect("shop");
  const outcomes = await Promise.allSettled([
    discovery.find(queryOf()),
    discovery.peek?.(queryOf()),
    discovery.withdraw?.(queryOf()),
    arbiter.read("job"),
    arbiter.swap("job", "v1", "new"),
  ]);
  expect(outcomes).toMatchObject(
    [true, false, true, false, true].map((mayHaveRun) => {
      return { reason: { code: "ERR_DATABASE", mayHaveRun } };
    }),
  );
});

test("the SQL for migrations encloses the body of each function in dollar quotes", () => {
  const definitions = postgresSchema({ schema: "app" }).split("CREATE OR REPLACE FUNCTION ");
  const quoted = /^"app"\.(\w+)\([^$]+AS \$function\$[^$]*BEGIN[^$]+END \$function\$;/u;
  expect(definitions.slice(1).map((definition) => quoted.exec(definition)?.[1])).toEqual([
    "write_row",
    "write_rows",
    "read_row",
    "read_rows",
    "load_rows",
    "changed_rows",
    "clean_up",
    "claim_tick",
    "adopt_row",
  ]);
});
