/** A call of a session store that succeeds has had its effect, and no late save undoes a logout. */
import { IncomingMessage, ServerResponse } from "node:http";
import { Socket } from "node:net";
import { promisify } from "node:util";
import expressSession from "express-session";
import type { HearsayNode } from "hearsay";
import { around, VirtualCluster, VirtualDatabase } from "hearsay/sim";
import { describe, expect, test } from "vitest";
import { createExpressSessionStore } from "../entry/express-session.ts";
import type { ExpressSessionStore } from "../entry/express-session.ts";
import { createFastifySessionStore } from "../entry/fastify-session.ts";
import { inVirtualTime } from "../test/cluster.ts";
import { keyOf } from "./stored-session.ts";

const ID = "device 17";
const MAP = "hearsay.sessions sessions";
const GONE = { code: "ENOENT" };

/** One request of an application that derives the session's id from the client. */
interface Visit {
  save(user: unknown): Promise<unknown>;
  regenerate(): Promise<unknown>;
}

interface Instance {
  ready(): Promise<void>;
  visit(hasCookie?: boolean): Promise<Visit>;
  logOut(): Promise<unknown>;
  user(): Promise<unknown>;
}

function express(node: HearsayNode): Instance {
  const store = createExpressSessionStore(node);
  const options = { secret: "secret", resave: false, saveUninitialized: false };
  const middleware = expressSession({ store, genid: () => ID, ...options });
  return {
    ready: () => store.ready(),
    logOut: () => call(store, "destroy", ID),
    user: async () => (await call(store, "get", ID))?.user,
    async visit(hasCookie = false) {
      // The middleware also takes the id from cookie-parser.
      const signedCookies = hasCookie ? { "connect.sid": ID } : {};
      const request: any = Object.assign(new IncomingMessage(new Socket()), {
        url: "/",
        signedCookies,
      });
      await promisify(middleware)(request, new ServerResponse(request) as never);
      return {
        save: (user) => call(Object.assign(request.session, { user }), "save"),
        regenerate: () => call(request.session, "regenerate"),
      };
    },
  };
}

class Session {
  declare user?: unknown;
}

/** Makes the calls of `@fastify/session`. @param isAtomic as of 11.2 */
function fastify(node: HearsayNode, isAtomic: boolean): Instance {
  const store = createFastifySessionStore(node);
  return {
    ready: store.ready,
    logOut: () => call(store, "destroy", ID),
    user: async () => (await call(store, "get", ID))?.user,
    async visit(hasCookie = false) {
      const loaded = hasCookie ? await call(store, "get", ID) : null;
      let session: Session = Object.assign(new Session(), loaded);
      let isStored = loaded !== null;
      const save = async (): Promise<void> => {
        if (isAtomic && isStored) await call(store, "compareAndSet", ID, ID, session);
        else await call(store, "set", ID, session);
        isStored = true;
      };
      return {
        save: (user) => ((session.user = user), save()),
        async regenerate() {
          session = new Session();
          if (!isAtomic) await call(store, "destroy", ID);
          await save();
        },
      };
    },
  };
}

function call(target: object, method: string, ...values: unknown[]): Promise<any> {
  return promisify(Reflect.get(target, method)).call(target, ...values);
}

function withInstances<T extends { ready(): Promise<void> }>(
  place: string,
  open: (node: HearsayNode) => T,
  program: (instances: [T, T, T], cluster: VirtualCluster) => Promise<void>,
): Promise<void> {
  return inVirtualTime(async (cluster) => {
    const options = place === "memory" ? {} : { database: new VirtualDatabase(cluster) };
    const nodes = await cluster.form(["a", "b", "c"], options);
    for (const node of nodes) node.on("trouble", () => {});
    const instances = nodes.map(open) as [T, T, T];
    await Promise.all(instances.map((instance) => instance.ready()));
    await cluster.sleep("2s");
    await program(instances, cluster);
  });
}

/** The index of an instance that is not the leader. */
function followerOf(cluster: VirtualCluster): 0 | 1 {
  return cluster.node("a").rings()[0]!.coordinator === "a" ? 1 : 0;
}

const PLACES = ["memory", "a database"];

describe.each([
  { name: "express-session", open: express },
  { name: "@fastify/session 10", open: (node: HearsayNode) => fastify(node, false) },
])("$name", ({ open }) => {
  test.each(PLACES)("overlapping logouts succeed, and restore nothing, in %s", (place) =>
    withInstances(place, open, async ([a, b, c]) => {
      // Passport deletes a nested field.
      for (const removed of [undefined, null, { theme: "dark" }]) {
        await (await c.visit()).save({ id: 1, theme: "dark" });
        const [second, late] = [await a.visit(true), await a.visit(true)];
        await b.logOut();
        await second.save(removed);
        await late.save(removed);
        expect(await c.user()).toBeUndefined();
        await expect(late.save({ theme: "light" })).rejects.toMatchObject(GONE);
        await second.regenerate();
      }
    }),
  );
});

test.each(["set", "touch"])("%s saves a cookie that loses or gains its expiry", (method) =>
  withInstances("memory", createExpressSessionStore, async ([a, b], cluster) => {
    // The store gives a cookie without an expiry the same lifetime.
    const day = { originalMaxAge: 86_400_000, expires: new Date(cluster.wallMs() + 86_400_000) };
    await call(a, "set", ID, { user: "ann", cookie: day });
    for (const cookie of [{ originalMaxAge: null, expires: null }, day]) {
      await call(a, method, ID, { user: "ann", cookie });
      expect((await call(b, "get", ID)).cookie.originalMaxAge).toBe(cookie.originalMaxAge);
    }
  }),
);

describe.each([
  { name: "express-session", open: express },
  { name: "@fastify/session 10", open: (node: HearsayNode) => fastify(node, false) },
  { name: "@fastify/session 11.2", open: (node: HearsayNode) => fastify(node, true) },
])("$name with derived ids", ({ open }) => {
  test.each(PLACES)("each login holds, after regenerate() or a logout, in %s", (place) =>
    withInstances(place, open, async ([a, b, c]) => {
      for (const user of ["first", "second"]) {
        const visit = await a.visit(true);
        await visit.regenerate();
        await Promise.all([visit.save(user), visit.save(user)]);
        expect(await b.user()).toBe(user);
      }
      await b.logOut();
      const visit = await c.visit();
      await visit.save("third");
      await visit.save("fourth");
      await (await b.visit(true)).save("fifth");
      expect(await a.user()).toBe("fifth");
    }),
  );

  test.each(PLACES)("a late save fails, also after the next login, in %s", (place) =>
    withInstances(place, open, async ([a, b, c]) => {
      for (let round = 0; round < 2; round++) {
        const login = await a.visit();
        await login.save("ann");
        const regenerated = await a.visit(true);
        await regenerated.regenerate();
        await regenerated.save("ann");
        const late = [login, regenerated, await a.visit(true)];
        await b.logOut();
        for (const user of [undefined, "bob"]) {
          if (user !== undefined) await (await c.visit()).save(user);
          for (const visit of late) await expect(visit.save("ann 2")).rejects.toMatchObject(GONE);
          expect(await b.user()).toBe(user);
        }
      }
    }),
  );

  test("a first save that a partition has delayed does not undo a logout", () =>
    withInstances("memory", open, async (instances, cluster) => {
      const slow = followerOf(cluster);
      cluster.links.cut(around("ab"[slow]!));
      const saved = (await instances[slow].visit()).save("ann").catch((error: unknown) => error);
      await cluster.sleep(100);
      await instances[2].logOut();
      cluster.repair();
      expect(await saved).toMatchObject(GONE);
      expect(await instances[2].user()).toBeUndefined();
    }));
});

describe.each([
  { name: "express-session", open: createExpressSessionStore, reads: ["get", "load", "all"] },
  { name: "@fastify/session", open: createFastifySessionStore, reads: ["get"] },
])("the store of $name", ({ open, reads }) => {
  test.each(PLACES)(
    "set refuses what was read before a logout, and any copy of it, in %s",
    (place) =>
      withInstances<{ ready(): Promise<void> }>(place, open, async ([a, b]) => {
        const cookie = { path: "/" };
        for (const read of reads) {
          const id = `${ID} ${read}`;
          await call(a, "set", id, { cookie, user: "ann" });
          const loaded = read === "all" ? (await call(a, read))[0] : await call(a, read, id);
          const deepCopies = (): object[] => [
            structuredClone(loaded),
            JSON.parse(JSON.stringify(loaded)),
            Object.assign(Object.create(null), JSON.parse(JSON.stringify(loaded))),
          ];
          for (const [visits, copy] of [{ ...loaded }, ...deepCopies(), loaded].entries()) {
            await call(a, "set", id, Object.assign(copy, { visits }));
            expect(await call(b, "get", id)).toMatchObject({ user: "ann", visits });
          }
          await call(b, "destroy", id);
          for (const late of [loaded, { ...loaded }, ...deepCopies()])
            await expect(call(a, "set", id, late)).rejects.toMatchObject(GONE);
          expect(await call(b, "get", id)).toBeNull();
          // Under another id, a copy is a new login.
          await call(a, "set", `other ${read}`, { ...loaded });
          expect(await call(b, "get", `other ${read}`)).toMatchObject({ user: "ann" });
          await call(b, "destroy", `other ${read}`);
        }
      }),
  );

  test("set refuses an unchanged result of get that has no cookie after a logout", () =>
    withInstances<{ ready(): Promise<void> }>("memory", open, async ([a, b]) => {
      await call(a, "set", ID, { user: "ann" });
      const loaded = await call(a, "get", ID);
      await call(b, "destroy", ID);
      await expect(call(a, "set", ID, loaded)).rejects.toMatchObject(GONE);
      expect(await call(b, "get", ID)).toBeNull();
    }));
});

test("no copy of a session replaces the next login with the same id", () =>
  withInstances(
    "memory",
    (node) => createExpressSessionStore(node),
    async ([a, b]) => {
      await call(a, "set", ID, { cookie: { path: "/" }, user: "ann" });
      const loaded = await call(a, "get", ID);
      await call(b, "destroy", ID);
      // express-session assigns this function, and calls it for each new session.
      const store = b as unknown as { generate: (request: { session: object }) => void };
      store.generate = () => {};
      const session = new (class {
        cookie = { path: "/" };
        user = "bob";
      })();
      store.generate({ session });
      await call(b, "set", ID, session);
      for (const late of [loaded, { ...loaded }, structuredClone(loaded)])
        await expect(call(a, "set", ID, late)).rejects.toMatchObject(GONE);
      await call(a, "set", ID, { ...(await call(a, "get", ID)), visits: 1 });
      expect(await call(b, "get", ID)).toMatchObject({ user: "bob", visits: 1 });
    },
  ));

test("a session that express-session has generated before a logout is not stored", () =>
  withInstances("memory", express, async ([a, b]) => {
    const visit = await a.visit();
    await b.user();
    await b.logOut();
    await expect(visit.save("ann")).rejects.toMatchObject(GONE);
  }));

describe.each(PLACES)("in %s", (place) => {
  const withStores = (program: Parameters<typeof withInstances<ExpressSessionStore>>[2]) =>
    withInstances(place, (node) => createExpressSessionStore(node), program);

  test("all and destroy log a user out everywhere", () =>
    withStores(async ([a, b, c], cluster) => {
      await call(a, "set", "laptop", { user: "ann", id: 7 });
      await call(a, "set", "tablet", { user: "bob" });
      // As 0.6 has stored it.
      const stored = { session: { user: "ann" }, until: cluster.wallMs() + 60_000 };
      await cluster
        .node("a")
        .map(MAP)
        .update(keyOf("phone"), () => stored);
      const listed = await call(b, "all");
      expect(listed).toHaveLength(3);
      expect(JSON.stringify(listed)).not.toMatch(/laptop|tablet|phone/u);
      for (const { user, id } of listed) if (user === "ann") await call(c, "destroy", id);
      const left = ["laptop", "phone", "tablet"].map((id) => call(a, "get", id));
      expect(await Promise.all(left)).toEqual([null, null, { user: "bob" }]);
    }));

  test("only destroy accepts a listed id", () =>
    withStores(async ([a]) => {
      await call(a, "set", ID, { user: "ann" });
      const [{ id }] = await call(a, "all");
      for (const refused of [call(a, "get", id), call(a, "set", id, {}), call(a, "touch", id, {})])
        await expect(refused).rejects.toMatchObject({ code: "ERR_OPTION" });
      expect(await call(a, "all")).toEqual([{ user: "ann", id }]);
    }));

  test("a saved change of the cookie can be reverted, and fails after a logout", () =>
    withStores(async ([a, b]) => {
      await call(a, "set", ID, { cookie: new expressSession.Cookie() });
      const [reader, writer] = [await call(a, "load", ID), await call(a, "load", ID)];
      for (const path of ["/admin", "/"]) {
        writer.cookie.path = path;
        await call(writer, "save");
        expect(await call(b, "get", ID)).toMatchObject({ cookie: { path } });
      }
      await call(b, "destroy", ID);
      await expect(call(writer, "save")).rejects.toMatchObject(GONE);
      await call(reader, "save");
      expect(await call(b, "get", ID)).toBeNull();
    }));
});

test.each(["all", "length", "clear"])(
  "%s includes the logins that a partition has withheld",
  async (method) => {
    const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [1, 10] } });
    await cluster.run(async () => {
      const names = ["a", "b", "c"];
      const nodes = await cluster.form(names);
      for (const node of nodes) node.on("trouble", () => {});
      const stores = nodes.map((node) => createExpressSessionStore(node));
      await Promise.all(stores.map((store) => store.ready()));
      await cluster.sleep("2s");
      const leader = names.indexOf(nodes[0]!.rings()[0]!.coordinator!);
      const lagging = (leader + 2) % 3;
      cluster.partition([names[lagging]!], names.toSpliced(lagging, 1));
      await cluster.sleep("30s");
      const session = { user: "x".repeat(500) };
      await Promise.all(
        Array.from({ length: 200 }, (_, i) => call(stores[leader]!, "set", `id ${i}`, session)),
      );
      cluster.repair();
      let result;
      while ((result = await call(stores[lagging]!, method).catch(() => "failed")) === "failed")
        await cluster.sleep(5);
      if (method === "clear") expect(await call(stores[leader]!, "length")).toBe(0);
      else expect(result.length ?? result).toBe(200);
    });
  },
);

test.each(["all", "majority", "oldest", "none"] as const)(
  "listing works with the policy %s",
  (policy) =>
    withInstances(
      "memory",
      (node) => createExpressSessionStore(node, { policy }),
      async (stores) => {
        for (const [count, store] of stores.entries()) {
          expect(await call(store, "length")).toBe(count);
          await call(store, "set", `id ${count}`, {});
        }
      },
    ),
);

test("listing does not wait for a follower that has crashed", () =>
  withInstances(
    "memory",
    (node) => createExpressSessionStore(node),
    async (stores, cluster) => {
      await call(stores[2], "set", ID, { user: "ann" });
      await cluster.kill("ab"[followerOf(cluster)]!);
      const began = cluster.now();
      expect(await call(stores[2], "length")).toBe(1);
      expect(cluster.now() - began).toBeLessThan(100);
    },
  ));
