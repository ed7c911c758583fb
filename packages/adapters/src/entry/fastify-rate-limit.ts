/**
 * `@hearsay/adapters/fastify-rate-limit`: one limit for all instances, without Redis.
 *
 * @example
 * ```ts
 * import rateLimit from "@fastify/rate-limit";
 * import { createFastifyStore } from "@hearsay/adapters/fastify-rate-limit";
 *
 * await app.register(rateLimit, { max: 100, store: createFastifyStore() });
 * ```
 * @module
 */
import type { NodeOrOptions } from "../node/program-node.ts";
import { windowAndLimit } from "../rate-limit/fastify-arguments.ts";
import type { Hits } from "../rate-limit/hit-window.ts";
import { sharedHits } from "../rate-limit/store-options.ts";
import type { StoreOptions } from "../rate-limit/store-options.ts";

export type { NodeOrOptions } from "../node/program-node.ts";
export type { StoreOptions } from "../rate-limit/store-options.ts";

/** Receives the hits of a client. */
export type HitsCallback = (
  error: Error | null,
  hits?: { readonly current: number; readonly ttl: number },
) => void;

/** The options of @fastify/rate-limit that the store uses. */
export interface LimitOptions {
  /** The window in milliseconds, or a function that returns it for each request. */
  readonly timeWindow?: unknown;
  /** The limit, or a function that returns it for each request. */
  readonly max?: unknown;
  /**
   * Whether each hit above the limit restarts the window. Takes precedence over
   * `exponentialBackoff`.
   */
  readonly continueExceeding?: boolean;
  /** Whether each hit above the limit doubles the window, starting with the second such hit. */
  readonly exponentialBackoff?: boolean;
}

/** The options of a route with its own limit. */
export interface RouteOptions extends LimitOptions {
  /**
   * The method and URL of the route. The object is empty for a limiter that belongs to no route.
   */
  readonly routeInfo: { readonly method?: string | readonly string[]; readonly url?: string };
}

/** A store, as @fastify/rate-limit uses it. */
export interface FastifyStore {
  /**
   * Counts a hit. Version 9 of the plugin passes different arguments, and supplies the window in
   * the options.
   */
  incr(key: string, callback: HitsCallback, timeWindow?: number, max?: number): void;
  /** Reports the hits without counting a new hit, for `{ increment: false }`. */
  read(key: string, callback: HitsCallback): void;
  /** Refunds a hit, for `{ refund: true }`. */
  decr(key: string, callback: HitsCallback, timeWindow?: number): void;
  /**
   * Returns the store for a route with its own limit. The plugin's types declare the argument as
   * the route itself.
   */
  child(options: RouteOptions | { readonly url: string }): FastifyStore;
}

/**
 * Creates a store class for the option `store` of @fastify/rate-limit.
 * @param node your node, or options for a node that the adapter starts and closes; by default,
 * `sharedNode()`
 * @throws HearsayError `ERR_OPTION`
 */
export function createFastifyStore(
  node?: NodeOrOptions,
  options: StoreOptions = {},
): (new (options?: LimitOptions) => FastifyStore) & { close(): Promise<void> } {
  const hits = sharedHits(node, options);
  return class Store implements FastifyStore {
    /** The key prefix that identifies the route. */
    #prefix = "";
    readonly #options: LimitOptions;

    constructor(limit: LimitOptions = {}) {
      this.#options = limit;
    }

    static close(): Promise<void> {
      return hits.close();
    }

    incr(key: string, callback: HitsCallback, third?: number, fourth?: number): void {
      const [windowMs, limit] = windowAndLimit(this.#options, third, fourth);
      const type = penaltyOf(this.#options);
      answer(hits.add(`${this.#prefix}${key}`, windowMs, type && { type, limit }), callback);
    }

    read(key: string, callback: HitsCallback): void {
      answer(hits.get(`${this.#prefix}${key}`), callback);
    }

    decr(key: string, callback: HitsCallback): void {
      answer(hits.refund(`${this.#prefix}${key}`), callback);
    }

    child(limit: RouteOptions): FastifyStore {
      const store = new Store(limit);
      store.#prefix = `${this.#prefix}${nameOf(limit)} `;
      return store;
    }
  };
}

function answer(counted: Promise<Hits | undefined>, callback: HitsCallback): void {
  counted.then((hits) => {
    return callback(null, { current: hits?.total ?? 0, ttl: hits?.leftMs ?? 0 });
  }, callback);
}

/**
 * A limiter without a route is identified by its limit and window, because a program may create it
 * for each request.
 */
function nameOf({ routeInfo: { method, url }, max, timeWindow }: RouteOptions): string {
  if (url !== undefined) return `${String(method)} ${url}`;
  return [max, timeWindow].map((value) => (typeof value === "number" ? value : "*")).join(" in ");
}

function penaltyOf(limit: LimitOptions): "renew" | "double" | undefined {
  if (limit.continueExceeding === true) return "renew";
  return limit.exponentialBackoff === true ? "double" : undefined;
}
