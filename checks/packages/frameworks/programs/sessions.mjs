/** Tests logins with express-session and @fastify/session on three instances. */
import assert from "node:assert/strict";
import { once } from "node:events";
import fastifyCookie from "@fastify/cookie";
import fastifySession from "@fastify/session";
import { createExpressSessionStore } from "@hearsay/adapters/express-session";
import { createFastifySessionStore } from "@hearsay/adapters/fastify-session";
import express from "express";
import expressSession from "express-session";
import fastify from "fastify";
import { createNode } from "hearsay";

const secret = "a secret that has more than thirty-two characters";
const cookie = { maxAge: 36_000_000, secure: false };
const timeoutMs = 120_000;

/** Controls a slow request, which reads its session and then waits until the test releases it. */
const slow = { begun() {}, held: undefined };

async function changeSlowly(session) {
  slow.begun();
  await slow.held;
  session.changed = true;
}

const save = (session) => new Promise((resolve) => session.save(resolve));

/** Routes that are the same in both frameworks. Each returns the body of its response. */
const ROUTES = {
  "/read": async ({ user }) => {
    slow.begun();
    await slow.held;
    return user;
  },
  "/buy": async (session) => (session.cart = "tea"),
  "/cart": async (session) => session.cart ?? "empty",
  "/buy-and-return": async (session) => {
    session.cart = "coffee";
    await save(session);
    return (session.cart = "tea");
  },
  "/remember": async ({ cookie: own }) => {
    own.expires = new Date(Date.now() + 10 * cookie.maxAge);
    own.originalMaxAge = 10 * cookie.maxAge;
    return "remembered";
  },
  "/json": async (session) => JSON.stringify(session),
};

/**
 * Extracts the session ID that the store uses from a cookie. Since 11.2, Fastify's plugin encodes
 * the ID together with the generation.
 */
function idIn(jar) {
  const value = decodeURIComponent(jar.split("=")[1]);
  const [, pair] = /^@fastify\/session:v1\.([^.]+)/u.exec(value) ?? [];
  if (pair !== undefined) return JSON.parse(Buffer.from(pair, "base64url").toString())[0];
  return value.replace(/^s:/u, "").split(".")[0];
}

const FRAMEWORKS = {
  resave: (node) => FRAMEWORKS.express(node, "resave"),
  async express(node, name = "express") {
    const store = createExpressSessionStore(node, { name, timeoutMs });
    const app = express();
    const resave = name === "resave";
    app.use(expressSession({ secret, store, cookie, resave, saveUninitialized: false }));
    for (const [path, route] of Object.entries(ROUTES)) {
      app.get(
        path,
        (request, response) => void route(request.session).then((body) => response.send(body)),
      );
    }
    app.get("/login", (request, response) => response.send((request.session.user = "ann")));
    app.get("/me", (request, response) => response.send(request.session.user ?? "nobody"));
    app.get("/slow", (request, response) => {
      void changeSlowly(request.session).then(() => response.send("changed"));
    });
    app.get("/regenerate", (request, response) => {
      request.session.regenerate(() => response.send((request.session.user = "bob")));
    });
    app.get("/logout", (request, response) => request.session.destroy(() => response.send("bye")));
    // express-session reports a failed save after it has sent the response.
    app.use((error, _request, _response, next) =>
      error.code === "ENOENT" ? undefined : next(error),
    );
    const server = app.listen(0, "127.0.0.1");
    await once(server, "listening");
    return { store, server };
  },
  async fastify(node) {
    const store = createFastifySessionStore(node, { name: "fastify", timeoutMs });
    const app = fastify();
    // Before 11.2, the plugin fails a request if the store refuses to save its session.
    app.setErrorHandler((error, request, reply) => {
      request.session = null;
      void reply.send(error.code === "ENOENT" ? "changed" : error);
    });
    app.register(fastifyCookie);
    app.register(fastifySession, { secret, store, cookie, saveUninitialized: false });
    for (const [path, route] of Object.entries(ROUTES))
      app.get(path, ({ session }) => route(session));
    app.get("/login", (request, reply) => void reply.send((request.session.user = "ann")));
    app.get("/me", (request, reply) => void reply.send(request.session.user ?? "nobody"));
    app.get("/slow", (request) => changeSlowly(request.session).then(() => "changed"));
    app.get("/regenerate", (request, reply) => {
      request.session.regenerate(() => reply.send((request.session.user = "bob")));
    });
    app.get("/logout", (request, reply) => void request.session.destroy(() => reply.send("bye")));
    await app.listen({ port: 0, host: "127.0.0.1" });
    return { store, server: app.server };
  },
};

const nodes = [];
for (const name of ["a", "b", "c"]) {
  const seeds = nodes.map(({ address }) => address);
  nodes.push(createNode({ name, bind: "127.0.0.1:0", seeds }));
  await nodes.at(-1).start();
}

for (const [name, serve] of Object.entries(FRAMEWORKS)) {
  const instances = await Promise.all(nodes.map((node) => serve(node)));
  await Promise.all(instances.map(({ store }) => store.ready()));
  let jar = "";
  const get = async (index, path) => {
    const url = `http://127.0.0.1:${instances[index].server.address().port}${path}`;
    const response = await fetch(url, { headers: { cookie: jar } });
    const isLogin = path === "/login" || path === "/regenerate";
    if (isLogin) jar = response.headers.get("set-cookie").split(";")[0];
    return response.text();
  };
  await get(0, "/login");
  assert.equal(await get(1, "/me"), "ann", name);

  const map = nodes[0].map(`hearsay.sessions ${name}`);
  const stored = () => Promise.all([...map.keys()].map((key) => map.latest(key, { timeoutMs })));
  // Fastify fills in the remaining fields of the cookie on the first request.
  for (const index of [0, 1, 2]) await get(index, "/me");
  const before = await stored();
  for (let i = 0; i < 12; i++) assert.equal(await get(i % 3, "/me"), "ann", name);
  assert.equal(before.length, 1, name);
  assert.deepEqual(await stored(), before, `${name}: requests write nothing`);
  const id = idIn(jar);
  assert.ok(id.length > 20 && !JSON.stringify([...map]).includes(id), `${name}: the id is hidden`);

  const duringSlowRequest = async (action, path = "/slow", answer = "changed") => {
    let release;
    slow.held = new Promise((resolve) => (release = resolve));
    const begun = new Promise((resolve) => (slow.begun = resolve));
    const slowAnswer = get(2, path);
    await begun;
    await action();
    release();
    assert.equal(await slowAnswer, answer, name);
  };
  await duringSlowRequest(() => get(1, "/buy"), "/read", "ann");
  assert.equal(await get(0, "/cart"), "tea", `${name}: a read-only request does not undo a change`);
  await get(1, "/buy-and-return");
  assert.equal(await get(0, "/cart"), "tea", `${name}: a request can undo its own change`);
  assert.doesNotMatch(await get(0, "/json"), /hearsay/u, name);

  // Log in again, so that the slow request is the first to load the session.
  jar = "";
  await get(0, "/login");
  await duringSlowRequest(() => get(1, "/remember"), "/read", "ann");
  const longest = Math.max(...(await stored()).map(({ until }) => until));
  assert.ok(longest > Date.now() + 5 * cookie.maxAge, `${name}: a longer lifetime stays`);

  await duringSlowRequest(async () => assert.equal(await get(1, "/regenerate"), "bob", name));
  assert.equal(await get(0, "/me"), "bob", `${name}: a slow request does not undo the new login`);
  assert.ok(!JSON.stringify([...map]).includes(idIn(jar)), `${name}: the id stays hidden`);

  await duringSlowRequest(async () => {
    assert.equal(await get(1, "/logout"), "bye", name);
    assert.equal(await get(0, "/me"), "nobody", name);
  });
  assert.equal(await get(0, "/me"), "nobody", `${name}: a slow request does not undo the logout`);

  for (const { server, store } of instances) {
    server.close().closeAllConnections();
    await store.close();
  }
}
await Promise.all(nodes.map((node) => node.close()));
