/**
 * Sessions beside connect-redis. An exchange is a login at one instance and a request at another; each second one also logs out.
 * The store for Fastify has the same code behind it.
 * @module
 */
import { promisify } from "node:util";

async function storeOf(node, redisPort) {
  if (node !== undefined) {
    const { createExpressSessionStore } = await import("@hearsay/adapters/express-session");
    const store = createExpressSessionStore(node);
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

export async function open({ node, redisPort }) {
  const store = await storeOf(node, redisPort);
  const call = (method, ...args) => promisify(store[method]).call(store, ...args);
  const sessionOf = (user) => ({ user, cookie: { expires: new Date(Date.now() + 3_600_000) } });
  return {
    login: (id) => call("set", id, sessionOf(id)).then(() => true),
    logout: (id) => call("destroy", id).then(() => true),
    async request(id) {
      const session = await call("get", id);
      if (session) await call("touch", id, sessionOf(id));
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
