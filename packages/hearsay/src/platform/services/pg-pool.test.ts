/** Which pools get submittables. `interop/postgres-pool.test.ts` runs them on a real server. */
import { expect, test } from "vitest";
import { functionCall, PgPool } from "./pg-pool.ts";

const CALL = functionCall("SELECT f($1) AS result");

/** A pool with one client, which answers text and refuses submittables with this error. */
function poolOf(client: object, refusal: Error) {
  const released: unknown[] = [];
  const query = (text: unknown, values: string[], done: (...outcome: unknown[]) => void): void => {
    if (typeof text !== "string") throw refusal;
    done(undefined, { rows: [{ result: values[0] }] });
  };
  const source = {
    Client: Object,
    waitingCount: 0,
    connect(take: (...given: unknown[]) => void) {
      const methods = { query, on() {}, removeListener() {} };
      take(undefined, { ...client, ...methods }, (error: unknown) => released.push(error));
    },
  };
  return { pool: PgPool.of(source), released };
}

test.each([
  ["pg-native", {}],
  ["pg 8.1", { connection: { writer: {} } }],
])("a client of %s gets an ordinary statement", async (_, client) => {
  const { pool, released } = poolOf(client, new Error("a submittable"));
  expect(await pool?.call(CALL, ["a"])).toEqual({ rows: [{ result: "a" }] });
  expect(released).toEqual([undefined]);
});

test("a client that throws is released with the error, so that the pool discards it", async () => {
  const refusal = new Error("closed");
  const { pool, released } = poolOf({ connection: {} }, refusal);
  await expect(pool?.call(CALL, ["a"])).rejects.toBe(refusal);
  expect(released).toEqual([refusal]);
});
