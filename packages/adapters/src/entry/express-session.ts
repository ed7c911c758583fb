/**
 * `@hearsay/adapters/express-session`: sessions that all instances share, without Redis.
 *
 * @example
 * ```ts
 * import { createExpressSessionStore } from "@hearsay/adapters/express-session";
 * import session from "express-session";
 *
 * const store = createExpressSessionStore();
 * app.use(session({ secret, resave: false, saveUninitialized: false, store }));
 * ```
 * @module
 */
import session from "express-session";
import type { SessionData } from "express-session";
import type { ReadyOptions } from "hearsay";
import { programNode } from "../node/program-node.ts";
import type { NodeOrOptions } from "../node/program-node.ts";
import { callBack } from "../sessions/callbacks.ts";
import type { Callback } from "../sessions/callbacks.ts";
import { SESSION_OPTIONS, Sessions } from "../sessions/sessions.ts";
import type { SessionOptions } from "../sessions/sessions.ts";
import type { SessionJson } from "../sessions/stored-session.ts";

export type { NodeOrOptions } from "../node/program-node.ts";
export type { SessionOptions } from "../sessions/sessions.ts";

/**
 * An express-session store with all optional methods. `all` returns an array. Session ids are not
 * stored, so the `id` of a listed session is an opaque handle that only `destroy` accepts.
 */
export interface ExpressSessionStore
  extends Omit<session.Store, Optional>, Required<Pick<session.Store, Optional>> {
  /**
   * Calls back with an array of sessions. The declared type also includes the other results that
   * express-session allows, so narrow it with `Array.isArray`.
   */
  all(
    callback: (
      error: any,
      sessions?: ListedSession[] | { [id: string]: SessionData } | null,
    ) => void,
  ): void;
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

type Optional = "all" | "length" | "clear" | "touch";

type ListedSession = SessionData & {
  /**
   * The handle for `destroy`, which is always a string. The type is loose so that your own
   * implementation of the store can omit the handle.
   */
  id?: any;
};

type Generate = (request: { session: object }) => void;

class Store extends session.Store {
  readonly #sessions: Sessions;
  #generate: Generate | undefined;

  constructor(sessions: Sessions) {
    super();
    this.#sessions = sessions;
  }

  get generate(): Generate | undefined {
    return this.#generate;
  }

  /**
   * express-session assigns the function that creates each new session, including those from
   * `regenerate`. The setter wraps the function to learn of new sessions.
   */
  set generate(generate: Generate) {
    this.#generate = (request) => {
      generate(request);
      this.#sessions.created(request.session);
    };
  }

  get(id: string, callback: Callback<SessionData | null>): void {
    callBack(this.#sessions.get(id) as Promise<SessionData | null>, callback);
  }

  /** express-session calls this method with each session that it has loaded. */
  override createSession(
    ...[request, data]: Parameters<session.Store["createSession"]>
  ): session.Session & SessionData {
    const json = data as object as SessionJson;
    const loaded = this.#sessions.loaded(request.sessionID, json);
    const created = super.createSession(request, data);
    this.#sessions.noteCookie(json);
    return loaded.attachTo(created, false);
  }

  set(id: string, data: SessionData, callback?: Callback): void {
    callBack(this.#sessions.set(id, data), callback);
  }

  override touch(id: string, data: SessionData, callback?: Callback): void {
    callBack(this.#sessions.touch(id, data), callback);
  }

  destroy(id: string, callback?: Callback): void {
    callBack(this.#sessions.destroy(id), callback);
  }

  override all(callback: Callback<SessionData[]>): void {
    callBack(this.#sessions.all() as Promise<unknown> as Promise<SessionData[]>, callback);
  }

  override length(callback: Callback<number>): void {
    callBack(this.#sessions.length(), callback);
  }

  override clear(callback?: Callback): void {
    callBack(this.#sessions.clear(), callback);
  }

  ready(options?: ReadyOptions): Promise<void> {
    return this.#sessions.ready(options);
  }

  close(): Promise<void> {
    return this.#sessions.close();
  }
}

/**
 * Creates a store for the option `store` of express-session.
 * @param node your node, or options for a node that the adapter starts and closes; by default,
 * `sharedNode()`
 * @throws HearsayError `ERR_OPTION`
 */
export function createExpressSessionStore(
  node?: NodeOrOptions,
  options: SessionOptions = {},
): ExpressSessionStore {
  const checked = SESSION_OPTIONS.resolve(options);
  return new Store(new Sessions(programNode(node), checked));
}
