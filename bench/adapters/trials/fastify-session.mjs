/**
 * The trial of the `@fastify/session` store, compared with connect-redis. It uses the exchanges of
 * the express-session trial. Fastify saves the session at each request.
 * @module
 */
import { openSessions } from "./express-session.mjs";

export { exchange, verify } from "./express-session.mjs";

export async function open(place) {
  const { createFastifySessionStore } = await import("@hearsay/adapters/fastify-session");
  return openSessions(place, createFastifySessionStore, "set");
}
