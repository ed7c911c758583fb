/** What `postgres(pool)` sends, and how it decodes results. `interop/` runs the SQL itself. */
import { expect, test } from "vitest";
import { queryOf } from "../../../runtime/platform/test/discovery-query.ts";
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

test("the SQL for a role grants the functions that nodes call, by their signatures", () => {
  const sql = postgresSchema({ schema: "app", role: "web" });
  const defined = sql.match(/(?<=CREATE OR REPLACE FUNCTION )"app"\.(?!adopt_row)[^)]+\)/gu);
  expect(defined).toHaveLength(8);
  expect(sql).toContain(`GRANT EXECUTE ON FUNCTION\n  ${defined?.join(",\n  ")}\n  TO "web";`);
});

const WRITTEN = { map: "m", key: "k", writer: "w", value: Uint8Array.of(1) };

test.each([
  ["succeeds", "15\t1500", true, { ...WRITTEN, stamp: 15, expiresAt: 1500 }],
  ["finds another row", "m\tk\t14\tx\t\t=AQ==", false, { ...WRITTEN, stamp: 14, writer: "x" }],
  ["finds no row", "", false, undefined],
])("the outcome of a single write that %s", async (_, record, isWritten, row) => {
  const { rows } = postgres(async () => [{ result: `1000\u001E${record}` }]).connect("shop");
  const answer = await rows.write([{ ...WRITTEN, ttlMs: 500, ifStamp: 13 }]);
  expect(answer).toEqual({ nowMs: 1000, items: [{ isWritten, row }] });
});

test("changed keys come with their stamps and sizes, and with the next cursor", async () => {
  const result = ["1000\tfalse\ttrue\tnext\tcursor", "m%00e4p\tk%0009ey\t11\t40", "m\tk\t12\t9"];
  const sent: string[][] = [];
  const { rows } = postgres(async (_, values) => {
    sent.push(values);
    return [{ result: result.join("\u001E") }];
  }).connect("shop");
  expect(await rows.changedKeys?.("cursor", 2)).toEqual({
    nowMs: 1000,
    isRestored: false,
    hasMore: true,
    cursor: "next\tcursor",
    items: [
      { map: "mäp", key: "k\tey", stamp: 11, bytes: 40 },
      { map: "m", key: "k", stamp: 12, bytes: 9 },
    ],
  });
  expect(sent[0]).toEqual(["shop", "cursor", "2"]);
});

test("leases in another schema are a mistake, unless the option arbiter is set", async () => {
  const findWith = (options: object): Promise<unknown> | undefined =>
    postgres(async (_, [schema]) => (schema === "app" ? [{ other: "blog" }] : []), options)
      .connect("shop")
      .findMistake?.({});
  expect(await findWith({ schema: "app" })).toMatchObject({
    code: "ERR_OPTION",
    expected: "app",
    received: "blog",
  });
  expect(await findWith({ schema: "blog" })).toBeUndefined();
  expect(await findWith({ schema: "app", arbiter: { table: "leases" } })).toBeUndefined();
});

test("the report of views that outsiders can write names each role and view once", async () => {
  const grants = [
    { grantee: "guest", view: "hearsay_nodes", schema: "hearsay" },
    { grantee: "anon", view: "hearsay_nodes", schema: "hearsay" },
    { grantee: "anon", view: "hearsay_arbiter", schema: "hearsay" },
  ];
  const database = postgres(async (text) => (text.startsWith("SELECT DISTINCT") ? grants : []));
  expect(await database.connect("shop").findMistake?.({})).toMatchObject({
    code: "ERR_DATABASE",
    message: expect.stringContaining(
      "REVOKE ALL ON hearsay_arbiter, hearsay_nodes FROM anon, guest.",
    ),
  });
});
