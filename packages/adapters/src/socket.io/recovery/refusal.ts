/**
 * Rejects clients while a server shuts down. An accepted client would get a new session, and would
 * forget the id of the session that another server keeps for it.
 * @module
 */
import type { Transport } from "./recovery.ts";

/** `run` is the private method with which socket.io runs the middlewares. */
export interface MiddlewareRunner {
  run(socket: { readonly conn: Transport }, done: (error?: unknown) => void): void;
}

/**
 * Closes the connection before any middleware runs, because a client retries after a lost
 * connection but not after a middleware error.
 */
export function refuseClients(namespace: MiddlewareRunner, isRefusing: () => boolean): void {
  const run = namespace.run.bind(namespace);
  namespace.run = (socket, done) => {
    if (!isRefusing()) return run(socket, done);
    socket.conn.close();
    // socket.io discards a socket whose connection is not open.
    done();
  };
}
