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
import type { Hits } from "../rate-limit/hit-counts.ts";
import { sharedHits } from "../rate-limit/store-options.ts";
import type { StoreOptions } from "../rate-limit/store-options.ts";
import type { Growth } from "../rate-limit/window-growth.ts";

export type { NodeOrOptions } from "../node/program-node.ts";
export type { StoreOptions } from "../rate-limit/store-options.ts";

/** Receives the hits of a client. */
export type HitsCallback = (
  error: Error | null,
  hits?: { readonly current: number; readonly ttl: number },
) => void;

/** What the store needs of the options of @fastify/rate-limit. */
export interface LimitOptions {
  /** Whether each hit beyond the limit begins the window again. Goes before `exponentialBackoff`. */
  readonly continueExceeding?: boolean;
  /** Whether each hit beyond the limit doubles the window, from the second one on. */
  readonly exponentialBackoff?: boolean;
}

/** The same of a route, which has a count of its own. */
export interface RouteOptions extends LimitOptions {
  /** Empty for a limiter that belongs to no route. */
  readonly routeInfo: { readonly method?: string | readonly string[]; readonly url?: string };
}

/** A store, as @fastify/rate-limit uses it. */
export interface FastifyStore {
  /** Counts a hit. */
  incr(key: string, callback: HitsCallback, timeWindow: number, max: number): void;
  /** Reports the hits without a new one, for `{ increment: false }`. */
  read(key: string, callback: HitsCallback): void;
  /** Takes a hit back, for `{ refund: true }`. */
  decr(key: string, callback: HitsCallback, timeWindow: number): void;
  /** The store of a route with a limit of its own. */
  child(options: RouteOptions): FastifyStore;
}

/**
 * Makes the value for the option `store` of @fastify/rate-limit, which is a class.
 * @param node by default `sharedNode()`; or a node that your program has made, or options of one that the store makes; `close` ends that
 */
export function createFastifyStore(
  node?: NodeOrOptions,
  options: StoreOptions = {},
): (new (options?: LimitOptions) => FastifyStore) & { close(): Promise<void> } {
  const hits = sharedHits(node, options);
  return class Store implements FastifyStore {
    /** Of a route. */
    #prefix = "";
    readonly #growth: Growth | undefined;

    constructor(limit: LimitOptions = {}) {
      this.#growth = growthOf(limit);
    }

    static close(): Promise<void> {
      return hits.close();
    }

    incr(key: string, callback: HitsCallback, timeWindow: number, max: number): void {
      const hit = { limit: max, growth: this.#growth };
      void hits.add(`${this.#prefix}${key}`, timeWindow, hit).then(answering(callback));
    }

    read(key: string, callback: HitsCallback): void {
      void hits.get(`${this.#prefix}${key}`).then(answering(callback));
    }

    decr(key: string, callback: HitsCallback, timeWindow: number): void {
      void hits.add(`${this.#prefix}${key}`, timeWindow, { change: -1 }).then(answering(callback));
    }

    child(limit: RouteOptions): FastifyStore {
      const store = new Store(limit);
      const { method = "", url = "" } = limit.routeInfo;
      store.#prefix = `${this.#prefix}${String(method)} ${url} `;
      return store;
    }
  };
}

function answering(callback: HitsCallback): (hits: Hits | undefined) => void {
  return (hits) => callback(null, { current: hits?.total ?? 0, ttl: hits?.leftMs ?? 0 });
}

function growthOf({ continueExceeding, exponentialBackoff }: LimitOptions): Growth | undefined {
  if (continueExceeding === true) return "renew";
  return exponentialBackoff === true ? "double" : undefined;
}
