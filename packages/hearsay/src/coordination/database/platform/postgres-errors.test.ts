/** What a program is told when PostgreSQL refuses a statement. */
import { expect, test } from "vitest";
import { postgresArbiter } from "./postgres-arbiter.ts";

const NO_TABLE = "42P01";
const GRANT = 'GRANT SELECT, INSERT, UPDATE, DELETE ON "hearsay_arbiter" TO <your role>';

/** An arbiter whose statements fail with these codes, one after the other; `undefined` and all later ones succeed. */
function failing(...codes: (string | undefined)[]) {
  const texts: string[] = [];
  const arbiter = postgresArbiter(async (text) => {
    const code = codes[texts.push(text) - 1];
    if (code !== undefined) throw Object.assign(new Error("refused"), { code });
    return [{ version: "1", value: "v" }];
  });
  return { arbiter, texts };
}

test.each([
  ["42501", `give the role USAGE on the schema, and run: ${GRANT}`],
  ["25006", "connect to the primary server"],
  ["25P02", "give hearsay a pool"],
  ["42703", "this table has other columns"],
  ["ECONNREFUSED", "check that the database runs"],
])("the error %s comes with its remedy", async (code, remedy) => {
  await expect(failing(code).arbiter.read("a")).rejects.toMatchObject({
    code: "ERR_ARBITER",
    message: expect.stringContaining(`got "refused" (${code}); ${remedy}`),
  });
});

test.each([
  ["this process", undefined],
  ["another process at the same time", "23505"],
])("a statement runs again when %s has created the missing table", async (_, code) => {
  const { arbiter, texts } = failing(NO_TABLE, undefined, code);
  expect(await arbiter.read("a")).toEqual({ version: "1", value: "v" });
  expect(texts.slice(2, 4)).toEqual([expect.stringMatching(/^CREATE TABLE/u), texts[0]]);
});

test("a lost connection creates no plain table, which would hide the records", async () => {
  const { arbiter, texts } = failing(NO_TABLE, "ECONNRESET", NO_TABLE);
  await expect(arbiter.read("a")).rejects.toThrow("ECONNRESET");
  expect(texts).toEqual([texts[0], expect.stringMatching(/^DO /u), texts[0]]);
});

test("a role that may not create the table gets the statements for an administrator", async () => {
  const { arbiter, texts } = failing(NO_TABLE, "42501", "42501", NO_TABLE);
  const error = await arbiter.read("a").catch((cause: unknown) => cause);
  const remedy = `(42501); check the schema, and let an administrator run: ${texts[2]}; ${GRANT}`;
  expect(error).toMatchObject({ code: "ERR_ARBITER", message: expect.stringContaining(remedy) });
});

test("the record of a standby is not believed", async () => {
  const arbiter = postgresArbiter(async () => [{ standby: "true", version: "1", value: "v" }]);
  await expect(arbiter.read("a")).rejects.toMatchObject({
    code: "ERR_ARBITER",
    message: expect.stringContaining("expected the primary server, got a standby"),
  });
});

test("the template tag of postgres.js is called through its method unsafe", async () => {
  const sql = Object.assign(() => Promise.reject(new Error("NOT_TAGGED_CALL")), {
    unsafe: async (_: string, values: string[]) => [{ version: "1", value: values[1] }],
  });
  expect(await postgresArbiter(sql).read("a")).toEqual({ version: "1", value: "a" });
});

test("a client of postgres.js that pipelines is refused with the option to add", () => {
  const sql = Object.assign(async () => [], { unsafe: async () => [] });
  expect(() => postgresArbiter(Object.assign(sql, { options: { max_pipeline: 100 } }))).toThrow(
    expect.objectContaining({
      code: "ERR_OPTION",
      message: expect.stringContaining("postgres(url, { max: 4, max_pipeline: 1 })"),
    }),
  );
  expect(() => postgresArbiter(Object.assign(sql, { options: { max_pipeline: 1 } }))).not.toThrow();
});

const missing = Object.assign(new Error("no such table"), { code: NO_TABLE });

test.each([
  ["Bun", { code: "ERR_POSTGRES_SERVER_ERROR", errno: NO_TABLE }],
  ["Drizzle", { cause: missing }],
  ["Sequelize", { parent: missing, original: missing }],
  ["Prisma's engine", { code: "P2010", meta: { code: NO_TABLE } }],
  [
    "Prisma's adapter",
    { code: "P2010", meta: { driverAdapterError: { cause: { originalCode: NO_TABLE } } } },
  ],
])("the missing table is created although %s wraps the error", async (_, form) => {
  let exists = false;
  const arbiter = postgresArbiter(async (text) => {
    exists ||= text.startsWith("CREATE");
    if (!exists) throw Object.assign(new Error("the query has failed"), form);
    return [{ version: "1", value: "v" }];
  });
  expect(await arbiter.read("a")).toEqual({ version: "1", value: "v" });
});
