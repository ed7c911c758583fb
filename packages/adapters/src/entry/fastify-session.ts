/**
 * `@hearsay/adapters/fastify-session`: sessions that all instances share, without Redis.
 *
 * @example
 * ```ts
 * import session from "@fastify/session";
 * import { createFastifySessionStore } from "@hearsay/adapters/fastify-session";
 *
 * const store = createFastifySessionStore();
 * await app.register(session, { secret, saveUninitialized: false, store });
 * ```
 * @module
 */
import type { ReadyOptions } from "hearsay";
import { programNode } from "../node/program-node.ts";
import type { NodeOrOptions } from "../node/program-node.ts";
import { callBack } from "../sessions/callbacks.ts";
import { SESSION_OPTIONS, Sessions } from "../sessions/sessions.ts";
import type { SessionOptions } from "../sessions/sessions.ts";
import { LOADED } from "../sessions/stored-session.ts";

export type { NodeOrOptions } from "../node/program-node.ts";
export type { SessionOptions } from "../sessions/sessions.ts";

/** A store of `@fastify/session`. */
export interface FastifySessionStore {
  /**
   * Calls back with the session, or with `null`. The session has the type that your program
   * declares to Fastify.
   */
  get(id: string, callback: (error: unknown, session?: any) => void): void;
  /**
   * Calls back when every instance can read the session, or with an `ENOENT` error if a logout has
   * ended the session.
   */
  set(id: string, session: object, callback: (error?: unknown) => void): void;
  /**
   * Replaces a session atomically, if it exists and has the expected generation. Otherwise the
   * callback gets an error with the code `ENOENT`. `@fastify/session` 11.2 and later use it for
   * every session that was saved before.
   */
  compareAndSet(
    id: string,
    expectedGeneration: string,
    session: object,
    callback: (error?: unknown) => void,
  ): void;
  /** Calls back when no instance accepts the session any more. */
  destroy(id: string, callback: (error?: unknown) => void): void;
  /**
   * Resolves when this instance can serve requests and, without a database, has a copy of all
   * sessions.
   */
  ready(options?: ReadyOptions): Promise<void>;
  /**
   * Transfers the sessions to the other instances and closes the store. Also closes the node if the
   * adapter created it.
   */
  close(): Promise<void>;
}

/**
 * Creates a store for the option `store` of `@fastify/session`.
 * @param node your node, or options for a node that the adapter starts and closes; by default,
 * `sharedNode()`
 * @throws HearsayError `ERR_OPTION`
 */
export function createFastifySessionStore(
  node?: NodeOrOptions,
  options: SessionOptions = {},
): FastifySessionStore {
  const checked = SESSION_OPTIONS.resolve(options);
  const sessions = new Sessions(programNode(node), checked);
  const load = async (id: string): Promise<object | null> => {
    const session = await sessions.get(id);
    // Fastify builds its own session object from the enumerable fields, and offers no hook for
    // that.
    return session && sessions.loaded(id, session).attachTo({ ...session }, true);
  };
  const save = async (id: string, session: object): Promise<void> => {
    // Fastify does not tell the store when it creates a session.
    if (!(LOADED in session)) sessions.created(session);
    await sessions.set(id, session);
  };
  return {
    get: (id, callback) => callBack(load(id), callback),
    set: (id, session, callback) => callBack(save(id, session), callback),
    compareAndSet: (id, expectedGeneration, session, callback) => {
      callBack(sessions.compareAndSet(id, expectedGeneration, session), callback);
    },
    destroy: (id, callback) => callBack(sessions.destroy(id), callback),
    ready: (asked) => sessions.ready(asked),
    close: () => sessions.close(),
  };
}
