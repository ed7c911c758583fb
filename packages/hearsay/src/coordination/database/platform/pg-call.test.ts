/** The protocol messages of a call. `interop/postgres-pool.test.ts` sends them to a real server. */
import { expect, test, vi } from "vitest";
import { Submittable } from "./pg-call.ts";
import type { Callback, PgConnection } from "./pg-call.ts";

/** Returns a function that submits a call with this name on one connection, and returns the bytes. */
function connect(): (name: string) => string {
  const written: string[] = [];
  const connection: PgConnection = { stream: { write: (bytes) => written.push(bytes) } };
  return (name) => {
    new Submittable(name, "SELECT $1", ["ab"], () => {}).submit(connection);
    return written.splice(0).join("");
  };
}

const PARSE = "P\0\0\0\u0012n\0SELECT $1\0\0\0";
const BIND = "B\0\0\0\u0013\0n\0\0\0\0\u0001\0\0\0\u0002ab\0\0";
const EXECUTE_AND_SYNC = "E\0\0\0\u0009\0\0\0\0\0S\0\0\0\u0004";

test("a named statement is parsed once on each connection", () => {
  for (const submit of [connect(), connect()]) {
    expect(submit("n")).toBe(PARSE + BIND + EXECUTE_AND_SYNC);
    expect(submit("other")).toMatch(/^P/u);
    expect(submit("n")).toBe(BIND + EXECUTE_AND_SYNC);
  }
});

test("the unnamed statement is parsed each time", () => {
  const submit = connect();
  expect([submit("")[0], submit("")[0]]).toEqual(["P", "P"]);
});

test.each(["succeeds", "fails"])("a call ends only when its commit %s", (outcome) => {
  const callback = vi.fn<Callback>();
  const error = new Error("could not serialize access");
  const call = new Submittable("n", "SELECT $1", ["ab"], callback);
  call.handleDataRow({ fields: ["ab"] });
  call.handleCommandComplete();
  if (outcome === "fails") call.handleError(error);
  else call.handleReadyForQuery();
  const expected = outcome === "fails" ? [error] : [undefined, [{ result: "ab" }]];
  expect(callback.mock.calls).toEqual([expected]);
});
