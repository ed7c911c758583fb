/** The stored samples of sessions. Each has one session, and the tombstone of a logout. */
import { promisify } from "node:util";
import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { createExpressSessionStore } from "../../packages/adapters/src/entry/express-session.ts";
import { jsonSample } from "./samples.mjs";

test.each(["numbered", "logout-times"])("the sessions in %s.json continue", async (name) => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    // The samples were written in the first second of the same virtual clock.
    await cluster.sleep("1s");
    const [node] = await cluster.form(["a"]);
    const store = createExpressSessionStore(node);
    await store.ready();
    for (const [key, stored] of Object.entries(jsonSample(`sessions/${name}.json`))) {
      await node.map("hearsay.sessions sessions").update(key, () => stored);
    }
    const [get, set] = [promisify(store.get.bind(store)), promisify(store.set.bind(store))];
    const session = await get("kept");
    expect([session, await get("logged out")]).toEqual([{ cookie: {}, user: "Zoë" }, null]);
    await set("kept", Object.assign(session!, { user: "cy" }));
    expect(await get("kept")).toMatchObject({ user: "cy" });
    const late = set("logged out", { cookie: {}, user: "bob" } as never);
    await expect(late, "the tombstone").rejects.toMatchObject({ code: "ENOENT" });
    // express-session assigns `generate`, and calls it for each new session.
    const login = new (class {
      cookie = {};
      user = "bob";
    })();
    Object.assign(store, { generate: (_request: object) => {} }).generate({ session: login });
    await set("logged out", login as never);
    expect(await get("logged out"), "a new login").toMatchObject({ user: "bob" });
  });
});
