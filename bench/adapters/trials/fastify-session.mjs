/**
 * The store of `@fastify/session`, compared with connect-redis, with the exchanges of express-session. Fastify saves at each request.
 * @module
 */
import { openSessions } from "./express-session.mjs";

export { exchange, verify } from "./express-session.mjs";

export async function open(place) {
  const { createFastifySessionStore } = await import("@hearsay/adapters/fastify-session");
  return openSessions(place, createFastifySessionStore, "set");
}
