/** When a client goes back to its pool. `interop/postgres-pool.test.ts` runs the calls on a real server. */
import { EventEmitter } from "node:events";
import { setImmediate as nextIteration } from "node:timers/promises";
import { expect, test } from "vitest";
import { functionCall } from "./pg-call.ts";
import { PgPool } from "./pg-pool.ts";

const CALL = functionCall("SELECT f($1) AS result");

/** A pool whose clients answer ordinary statements, and refuse submittables with `refusal`. */
function poolOf(idleCount: number, properties: object = {}, refusal?: Error) {
  const clients: EventEmitter[] = [];
  const released: unknown[] = [];
  const query = (text: unknown, values: string[], done: (...outcome: unknown[]) => void): void => {
    if (typeof text !== "string") throw refusal;
    done(undefined, { rows: [{ result: values[0] }] });
  };
  const source = {
    Client: Object,
    idleCount,
    connect(take: (...given: unknown[]) => void) {
      const client = Object.assign(new EventEmitter(), properties, { query });
      clients.push(client);
      take(undefined, client, (error: unknown) => released.push(error));
    },
  };
  const pool = PgPool.of(source) as PgPool;
  return {
    call: () => new Promise((resolve, reject) => pool.call(CALL, ["a"], { resolve, reject })),
    clients,
    released,
  };
}

test("a client of pg-native gets an ordinary statement", async () => {
  expect(await poolOf(0).call()).toEqual({ rows: [{ result: "a" }] });
});

test("a client that throws is released with the error, so that the pool discards it", async () => {
  const refusal = new Error("closed");
  const { call, released } = poolOf(1, { connection: {} }, refusal);
  await expect(call()).rejects.toBe(refusal);
  expect(released).toEqual([refusal]);
});

test("without another idle connection, a client is released before its call resolves", async () => {
  const { call, released } = poolOf(0);
  await call();
  expect(released).toEqual([undefined]);
});

test("back-to-back calls share a client for 64 calls, or until they end", async () => {
  const { call, clients, released } = poolOf(1);
  for (let i = 0; i < 65; i++) await call();
  expect([clients.length, released.length]).toEqual([2, 1]);
  await nextIteration();
  expect(released).toEqual([undefined, undefined]);
  expect(clients.map((client) => client.listenerCount("error"))).toEqual([0, 0]);
});

test("a client that fails between two calls is discarded, and the next call gets another", async () => {
  const { call, clients, released } = poolOf(1);
  const error = new Error("terminated");
  await call();
  clients[0]?.emit("error", error);
  await call();
  await nextIteration();
  expect(released).toEqual([error, undefined]);
});

test.each([
  ["P0001", "keeps"],
  ["40001", "keeps"],
  ["57P01", "discards"],
])("after %s in an ordinary statement, the pool %s the connection", async (code, fate) => {
  const error = Object.assign(new Error("scripted"), { code });
  const query = (_: string, __: string[], done: (error: unknown) => void): void => done(error);
  const released: unknown[] = [];
  const connect = (take: (...given: unknown[]) => void): void =>
    take(undefined, Object.assign(new EventEmitter(), { query }), (e: unknown) => released.push(e));
  const pool = PgPool.of({ Client: Object, idleCount: 0, connect }) as PgPool;
  const call = new Promise((resolve, reject) => pool.call("SELECT", [], { resolve, reject }));
  await expect(call).rejects.toBe(error);
  expect(released).toEqual([fate === "keeps" ? undefined : error]);
});
