/**
 * The trial of the express-session store, compared with connect-redis. An exchange logs in at one
 * instance and sends a request to another instance. Every second exchange also logs out.
 * @module
 */
import { once } from "node:events";
import { promisify } from "node:util";

async function storeOf(node, redisPort, create) {
  if (node !== undefined) {
    const store = create(node);
    await store.ready();
    return store;
  }
  const [{ RedisStore }, { createClient }] = await Promise.all([
    import("connect-redis"),
    import("redis"),
  ]);
  const client = await createClient({ url: `redis://127.0.0.1:${redisPort}` }).connect();
  return new RedisStore({ client });
}

/** Starts the application that `sessions.mjs` measures, and resolves with its port. */
async function listen(store) {
  const [{ default: express }, { default: sessions }] = await Promise.all([
    import("express"),
    import("express-session"),
  ]);
  const app = express();
  app.use(sessions({ secret: "benchmark", store, resave: false, saveUninitialized: false }));
  app.get("/:action", ({ params, session }, response) => {
    if (params.action === "login") session.user = "ann";
    if (params.action === "write") session.writes = (session.writes ?? 0) + 1;
    response
      .status(session.user ? 200 : 401)
      .set("Content-Length", "4")
      .end("done");
  });
  const server = app.listen(0, "127.0.0.1");
  await once(server, "listening");
  return server.address().port;
}

export async function open(place) {
  const { createExpressSessionStore } = await import("@hearsay/adapters/express-session");
  return openSessions(place, createExpressSessionStore, "touch");
}

/**
 * Opens the session store. `renew` names the store method that the framework calls at the end of
 * each request.
 */
export async function openSessions({ node, redisPort }, create, renew) {
  const store = await storeOf(node, redisPort, create);
  const call = (method, ...args) => promisify(store[method]).call(store, ...args);
  const sessionOf = (user) => ({ user, cookie: { expires: new Date(Date.now() + 3_600_000) } });
  return {
    listen: () => listen(store),
    login: (id) => call("set", id, sessionOf(id)).then(() => true),
    logout: (id) => call("destroy", id).then(() => true),
    async request(id) {
      const session = await call("get", id);
      if (session) await call(renew, id, sessionOf(id));
      return session?.user === id;
    },
  };
}

export async function exchange(from, to, number) {
  const id = `user ${number}`;
  await from("login", id);
  if (!(await to("request", id))) return "unknown";
  if (number % 2 === 0) return "ok";
  await to("logout", id);
  return (await from("request", id)) ? "still valid" : "ok";
}

export async function verify(instances, numbers) {
  const isRight = async (number) => {
    const isValid = await instances[number % instances.length]("request", `user ${number}`);
    return isValid === (number % 2 === 0);
  };
  return (await Promise.all(numbers.map(isRight))).filter((right) => !right).length;
}
