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
import type { NodeOrOptions } from "../node/program-node.ts";
import { requireVersion } from "../node/versions.ts";
import type { SharedHits } from "../rate-limit/shared-hits.ts";
import { sharedHits } from "../rate-limit/store-options.ts";
import type { StoreOptions } from "../rate-limit/store-options.ts";

export type { NodeOrOptions } from "../node/program-node.ts";
export type { StoreOptions } from "../rate-limit/store-options.ts";

/** A client's hits, in the format of express-rate-limit. */
export interface ClientHits {
  readonly totalHits: number;
  readonly resetTime: Date;
}

/** The limiter options that the store receives. */
export interface LimiterOptions {
  readonly windowMs: number;
  /** The store ignores the limit, because the limiter itself compares the hits with it. */
  readonly limit?: unknown;
}

/** The value for the option `store`. */
export class HearsayStore {
  /** Tells express-rate-limit that the counts are shared by all instances. */
  readonly localKeys = false;
  /** Tells express-rate-limit that the stores of two limiters have different counts. */
  readonly prefix: string;
  readonly #hits: SharedHits;
  // The window length. express-rate-limit's default applies until `init` sets the configured value.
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

  /** Returns a client's hits without counting a new hit. */
  async get(key: string): Promise<ClientHits | undefined> {
    const hits = await this.#hits.get(key);
    return hits && clientHits(hits.total, hits.leftMs);
  }

  /** Counts a hit. */
  async increment(key: string): Promise<ClientHits> {
    const { total, leftMs } = await this.#hits.add(key, this.#windowMs);
    return clientHits(total, leftMs);
  }

  /** Refunds a hit, whichever instance counted it. */
  async decrement(key: string): Promise<void> {
    await this.#hits.refund(key);
  }

  /** Resets a client's hits. Resolves when the reset applies on all instances. */
  resetKey(key: string): Promise<void> {
    return this.#hits.reset(key);
  }

  /** Resets all hits. Resolves when all instances have done so, or after a second. */
  resetAll(): Promise<void> {
    return this.#hits.resetAll();
  }

  /** Closes the store. Also closes the node if the adapter created it. */
  close(): Promise<void> {
    return this.#hits.close();
  }

  /** An alias of `close`, which express-rate-limit calls. */
  shutdown(): Promise<void> {
    return this.close();
  }

  /** @internal Only express-rate-limit 5 and earlier call this method. */
  incr(): void {
    requireVersion("express-rate-limit", "5 or earlier", "6.0.0");
  }
}

function clientHits(totalHits: number, leftMs: number): ClientHits {
  return { totalHits, resetTime: new Date(Date.now() + leftMs) };
}

/**
 * Creates a store for one limiter.
 * @param node your node, or options for a node that the adapter starts and closes; by default,
 * `sharedNode()`
 * @throws HearsayError `ERR_OPTION`
 */
export function createExpressStore(node?: NodeOrOptions, options: StoreOptions = {}): HearsayStore {
  return new HearsayStore(sharedHits(node, options));
}
