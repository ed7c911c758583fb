/** A request that does not change its session never overwrites what a concurrent request has changed. */
import { promisify } from "node:util";
import type { HearsayNode } from "hearsay";
import { VirtualDatabase } from "hearsay/sim";
import type { VirtualCluster } from "hearsay/sim";
import { describe, expect, test } from "vitest";
import { createExpressSessionStore } from "../entry/express-session.ts";
import { createFastifySessionStore } from "../entry/fastify-session.ts";
import { inVirtualTime } from "../test/cluster.ts";

const MAX_AGE_MS = 100_000;

class Session {
  declare cart?: string;
  declare cookie: { originalMaxAge: number; expires: Date };
}

/** The calls that a framework makes for one request. */
interface Framework {
  ready(): Promise<void>;
  load(): Promise<Session | null>;
  save(session: object): Promise<unknown>;
  /** Ends a request that has changed nothing. */
  end(session: Session): Promise<unknown>;
}

function fastify(node: HearsayNode, isAtomic: boolean): Framework {
  const store = createFastifySessionStore(node);
  const save = (session: object) => {
    return isAtomic && session instanceof Session
      ? promisify(store.compareAndSet)("id", "id", session)
      : promisify(store.set)("id", session);
  };
  const load = async () => {
    const fields = await promisify(store.get)("id");
    return fields && Object.assign(new Session(), fields, { cookie: { ...fields.cookie } });
  };
  return { ready: store.ready, load, save, end: save };
}

function express(node: HearsayNode, end: "set" | "touch"): Framework {
  const store = createExpressSessionStore(node);
  const call = (method: "set" | "touch") => (session: object) =>
    promisify(store[method]).call(store, "id", session as never);
  const load = async () => {
    const session = await promisify(store.load).call(store, "id");
    if (session === undefined) return null;
    // The class Cookie would read the real clock.
    return Object.assign(session, { cookie: JSON.parse(JSON.stringify(session.cookie)) });
  };
  return { ready: () => store.ready(), load, save: call("set"), end: call(end) };
}

const FRAMEWORKS = {
  "@fastify/session 10": (node) => fastify(node, false),
  "@fastify/session 11.2": (node) => fastify(node, true),
  "express-session": (node) => express(node, "touch"),
  "express-session with resave": (node) => express(node, "set"),
} satisfies Record<string, (node: HearsayNode) => Framework>;

interface Site {
  readonly a: Framework;
  readonly b: Framework;
  readonly cluster: VirtualCluster;
  /** Loads the session and renews its cookie, as the frameworks do. */
  begin(framework: Framework, maxAgeMs?: number): Promise<Session>;
}

describe.each(
  Object.entries(FRAMEWORKS).flatMap(([name, open]) => [
    { name, open, place: "memory" },
    { name, open, place: "a database" },
  ]),
)("$name in $place", ({ open, place }) => {
  const withSite = (program: (site: Site) => Promise<void>) =>
    inVirtualTime(async (cluster) => {
      const options = place === "memory" ? {} : { database: new VirtualDatabase(cluster) };
      const nodes = await cluster.form(["a", "b"], options);
      const [a, b] = [open(nodes[0]), open(nodes[1])];
      await Promise.all([a.ready(), b.ready()]);
      const lifetime = (ms: number) => ({
        originalMaxAge: ms,
        expires: new Date(cluster.wallMs() + ms),
      });
      await a.save({
        cart: "empty",
        cookie: { path: "/", httpOnly: true, ...lifetime(MAX_AGE_MS) },
      });
      const begin = async (framework: Framework, maxAgeMs?: number): Promise<Session> => {
        const session = (await framework.load())!;
        Object.assign(session.cookie, lifetime(maxAgeMs ?? session.cookie.originalMaxAge));
        return session;
      };
      await program({ a, b, cluster, begin });
    });

  test("a slow reader keeps a change, and a later reader extends the session", () =>
    withSite(async ({ a, b, cluster, begin }) => {
      const reader = await begin(a);
      await b.save(Object.assign(await begin(b), { cart: "tea" }));
      await a.end(reader);
      await cluster.sleep("60s");
      await a.end(await begin(a));
      await cluster.sleep("60s");
      expect((await b.load())?.cart).toBe("tea");
      await cluster.sleep("41s");
      expect(await b.load()).toBeNull();
    }));

  test.each([
    { maxAgeMs: 1_000_000, cart: "empty" },
    { maxAgeMs: 20_000, cart: undefined },
  ])("a slow reader keeps a new lifetime of $maxAgeMs ms", ({ maxAgeMs, cart }) =>
    withSite(async ({ a, b, cluster, begin }) => {
      const reader = await begin(a);
      await b.end(await begin(b, maxAgeMs));
      await a.end(reader);
      await cluster.sleep(cart === undefined ? "30s" : "200s");
      expect((await b.load())?.cart).toBe(cart);
    }),
  );

  test("a reader that outlasts its cookie does not end a session that is in use", () =>
    withSite(async ({ a, b, cluster, begin }) => {
      const reader = await begin(a);
      await cluster.sleep("60s");
      await b.end(await begin(b));
      await cluster.sleep("60s");
      await a.end(reader);
      expect((await b.load())?.cart).toBe("empty");
    }));

  test("a request can save a change, and then restore what it has loaded", () =>
    withSite(async ({ a, b, begin }) => {
      const session = await begin(a);
      for (const cart of ["tea", "empty"]) {
        await a.save(Object.assign(session, { cart }));
        expect((await b.load())?.cart).toBe(cart);
      }
    }));
});
