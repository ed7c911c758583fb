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
import { requireVersion } from "../node/versions.ts";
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
  /** Not used: the limiter compares the hits with it. */
  readonly limit?: unknown;
}

/** The value for the option `store`. */
export class HearsayStore {
  /** Keys are counted by all instances. */
  readonly localKeys = false;
  /** Tells express-rate-limit that the stores of two limiters have different counts. */
  readonly prefix: string;
  readonly #hits: SharedHits;
  // The default of express-rate-limit, until `init` gives the real one.
  #windowMs = 60_000;

  /** @internal */
  constructor(hits: SharedHits) {
    this.#hits = hits;
    this.prefix = `${JSON.stringify(hits.name)}:`;
  }

  /** Called by express-rate-limit with the options of the limiter. */
  init({ windowMs }: LimiterOptions): void {
    this.#windowMs = windowMs;
  }

  /** The hits of a client, without a new one. */
  async get(key: string): Promise<ClientHits | undefined> {
    const hits = await this.#hits.get(key);
    return hits && clientHits(hits.total, hits.leftMs);
  }

  /** Counts a hit. */
  async increment(key: string): Promise<ClientHits> {
    const { total, leftMs } = await this.#hits.add(key, this.#windowMs);
    return clientHits(total, leftMs);
  }

  /** Takes a hit back, whichever instance has counted it. */
  async decrement(key: string): Promise<void> {
    await this.#hits.refund(key);
  }

  /** Forgets the hits of a client. When it resolves, that holds at all instances. */
  resetKey(key: string): Promise<void> {
    return this.#hits.reset(key);
  }

  /** Forgets all hits. Resolves when all instances have done so, or after a second. */
  resetAll(): Promise<void> {
    return this.#hits.resetAll();
  }

  /** Ends the store, and its node if it is the store's own. */
  close(): Promise<void> {
    return this.#hits.close();
  }

  /** The same as `close`, by the name that express-rate-limit uses. */
  shutdown(): Promise<void> {
    return this.close();
  }

  /** @internal Only versions before 6 call it. */
  incr(): void {
    requireVersion("express-rate-limit", "5 or earlier", "6.0.0");
  }
}

function clientHits(totalHits: number, leftMs: number): ClientHits {
  return { totalHits, resetTime: new Date(PROCESS.wallMs() + leftMs) };
}

/**
 * Makes a store for one limiter.
 * @param node by default `sharedNode()`; or a node that your program has made, or options of one that the store makes
 * @throws HearsayError `ERR_OPTION`
 */
export function createExpressStore(node?: NodeOrOptions, options: StoreOptions = {}): HearsayStore {
  return new HearsayStore(sharedHits(node, options));
}
