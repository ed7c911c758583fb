/** The compiler checks the types in this file. */
import assert from "node:assert";
import { promisify } from "node:util";
import type { SessionData, Store } from "express-session";
import { expectTypeOf, test } from "vitest";
import type { ExpressSessionStore } from "../entry/express-session.ts";

test("a strict program passes the id of a listed session to destroy", () => {
  const logOutAll = async (store: ExpressSessionStore): Promise<string[]> => {
    const sessions = await promisify(store.all).call(store);
    assert(Array.isArray(sessions));
    for (const session of sessions) await promisify(store.destroy).call(store, session.id);
    // @ts-expect-error Other fields must still be declared.
    void sessions[0]?.undeclared;
    return sessions.map((session) => session.id);
  };
  expectTypeOf(logOutAll).toBeFunction();
});

test("`all` is interchangeable with that of express-session's `Store`", () => {
  expectTypeOf<NonNullable<Store["all"]>>().toExtend<ExpressSessionStore["all"]>();
  expectTypeOf<ExpressSessionStore>().toExtend<Store>();
  const paths = async (store: ExpressSessionStore, data: SessionData): Promise<unknown[]> => {
    store.all = (callback) => callback(null, [data]);
    const result = await promisify(store.all).call(store);
    const sessions = Array.isArray(result) ? result : Object.values(result ?? {});
    return sessions.map((session) => session.cookie.path);
  };
  expectTypeOf(paths).toBeFunction();
});
