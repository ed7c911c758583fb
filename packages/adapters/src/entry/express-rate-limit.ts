/**
 * `@hearsay/adapters/express-rate-limit`: one limit for all instances, without Redis.
 *
 * @example
 * ```ts
 * import { createExpressStore } from "@hearsay/adapters/express-rate-limit";
 * import { rateLimit } from "express-rate-limit";
 *
 * app.use(rateLimit({ limit: 100, store: createExpressStore() }));
 * ```
 * @module
 */
import { PROCESS } from "../node/platform.ts";
import type { NodeOrOptions } from "../node/program-node.ts";
import type { SharedHits } from "../rate-limit/shared-hits.ts";
import { sharedHits } from "../rate-limit/store-options.ts";
import type { StoreOptions } from "../rate-limit/store-options.ts";

export type { NodeOrOptions } from "../node/program-node.ts";
export type { StoreOptions } from "../rate-limit/store-options.ts";

/** Hits of a client, as express-rate-limit wants them. */
export interface ClientHits {
  readonly totalHits: number;
  readonly resetTime: Date;
}

/** What the store needs of the limiter's options. */
export interface LimiterOptions {
  readonly windowMs: number;
  /** A number, or a function that gives one for each request. */
  readonly limit?: unknown;
}

/** The value for the option `store`. */
export class HearsayStore {
  /** Keys are counted by all instances. */
  readonly localKeys = false;
  readonly #hits: SharedHits;
  #windowMs = 60_000;
  #limit: number | undefined;

  /** @internal */
  constructor(hits: SharedHits) {
    this.#hits = hits;
  }

  /** Called by express-rate-limit with the options of the limiter. */
  init({ windowMs, limit }: LimiterOptions): void {
    this.#windowMs = windowMs;
    this.#limit = typeof limit === "number" ? limit : undefined;
  }

  /** The hits of a client, without a new one. */
  async get(key: string): Promise<ClientHits | undefined> {
    const hits = await this.#hits.get(key);
    return hits && clientHits(hits.total, hits.leftMs);
  }

  /** Counts a hit. */
  async increment(key: string): Promise<ClientHits> {
    const { total, leftMs } = await this.#hits.add(key, this.#windowMs, { limit: this.#limit });
    return clientHits(total, leftMs);
  }

  /** Takes a hit back. */
  async decrement(key: string): Promise<void> {
    await this.#hits.add(key, this.#windowMs, { change: -1 });
  }

  /** Forgets the hits of a client. */
  resetKey(key: string): void {
    this.#hits.reset(key);
  }

  /** Forgets all hits. */
  resetAll(): void {
    this.#hits.resetAll();
  }

  /** Ends the store, and its node if it is the store's own. */
  shutdown(): Promise<void> {
    return this.#hits.close();
  }
}

function clientHits(totalHits: number, leftMs: number): ClientHits {
  return { totalHits, resetTime: new Date(PROCESS.wallMs() + leftMs) };
}

/**
 * Makes a store for one limiter.
 * @param node by default `sharedNode()`; or a node that your program has made, or options of one that the store makes
 */
export function createExpressStore(node?: NodeOrOptions, options: StoreOptions = {}): HearsayStore {
  return new HearsayStore(sharedHits(node, options));
}
