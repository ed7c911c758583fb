/** What needs no database. `interop/postgres-database.test.ts` has the rest. */
import { expect, test } from "vitest";
import { postgresSchema } from "./postgres-schema.ts";
import { postgres } from "./postgres.ts";

const WRITE = { map: "m", key: "k", writer: "w", value: undefined, ttlMs: undefined };

test.each([
  ["schema", () => postgres(async () => [], { schema: "a'b" })],
  ["schema", () => postgresSchema({ schema: "$function$" })],
  ["role", () => postgresSchema({ role: "" })],
  ["cluster", () => postgres(async () => [], { arbiter: { cluster: "x".repeat(129) } })],
  ["database", () => postgres("postgres://127.0.0.1/db" as never)],
])("the option %s is checked", (option, make) => {
  expect(make).toThrow(expect.objectContaining({ code: "ERR_OPTION", option }));
});

test.each([
  ["ECONNREFUSED", false],
  ["42501", false],
  ["57P03", false],
  ["57P01", true],
  ["08P01", true],
  ["ECONNRESET", true],
  ["EPIPE", true],
  [undefined, true],
])("after the error %s, mayHaveRun of a write is %s", async (code, mayHaveRun) => {
  const error = Object.assign(new Error("failed"), { code });
  const { rows } = postgres(() => Promise.reject(error)).connect(undefined);
  await expect(rows.write([WRITE])).rejects.toMatchObject({ code: "ERR_DATABASE", mayHaveRun });
  await expect(rows.read([WRITE])).rejects.toMatchObject({ mayHaveRun: false });
});

test("each call is one statement, which has its strings only as parameters", async () => {
  const texts: string[] = [];
  const { rows, claimTick } = postgres(async (text) => {
    texts.push(text);
    return [{ result: "0" }];
  }).connect("secret");
  const write = { ...WRITE, map: "secret", key: "secret", writer: "secret" };
  await rows.write([write, { ...write, key: "another secret" }]);
  await rows.read([write]);
  await rows.load("secret", "secret", 1);
  await rows.changes("secret", 1);
  await rows.cleanUp(1);
  await claimTick({ ring: "secret", key: "secret", claimant: "secret", keepMs: 1 });
  // Six calls, one check that the tables exist, and one statement that protects the views.
  expect(texts).toEqual(Array.from({ length: 8 }, () => expect.not.stringContaining("secret")));
});
