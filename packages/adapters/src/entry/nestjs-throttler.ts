/**
 * `@hearsay/adapters/nestjs-throttler`: one limit for all instances, without Redis.
 *
 * @example
 * ```ts
 * import { createStorage } from "@hearsay/adapters/nestjs-throttler";
 * import { ThrottlerModule } from "@nestjs/throttler";
 *
 * ThrottlerModule.forRoot({
 *   throttlers: [{ ttl: 60_000, limit: 100 }],
 *   storage: createStorage(),
 * });
 * ```
 * @module
 */
import { expectFrameworkExit } from "../node/framework-exit.ts";
import { installedVersion } from "../node/installed-version.ts";
import type { NodeOrOptions } from "../node/program-node.ts";
import { requireVersion } from "../node/versions.ts";
import { LONGEST_MS } from "../rate-limit/hit-window.ts";
import type { SharedHits } from "../rate-limit/shared-hits.ts";
import { sharedHits } from "../rate-limit/store-options.ts";
import type { StoreOptions } from "../rate-limit/store-options.ts";

export type { NodeOrOptions } from "../node/program-node.ts";
export type { StoreOptions } from "../rate-limit/store-options.ts";

/** What @nestjs/throttler wants to know of a client. Times are in seconds. */
export interface ThrottledClient {
  readonly totalHits: number;
  readonly timeToExpire: number;
  readonly isBlocked: boolean;
  readonly timeToBlockExpire: number;
}

/** The value for the option `storage` of `ThrottlerModule`. */
export class HearsayStorage {
  readonly #hits: SharedHits;
  #isVersionChecked = false;

  /** @internal */
  constructor(hits: SharedHits) {
    this.#hits = hits;
  }

  /**
   * Counts a hit. A client beyond the limit is blocked for `blockMs` at all instances, and its hits do not prolong that. With 0, it is
   * blocked until its window ends. Version 5 of the throttler passes only the first two arguments, and compares by itself.
   * @throws HearsayError `ERR_OPTION` with a version before 5
   */
  async increment(
    key: string,
    ttlMs: number,
    limit?: number,
    blockMs: number = 0,
    throttler: string = "default",
  ): Promise<ThrottledClient> {
    if (limit === undefined && !this.#isVersionChecked) {
      requireVersion("@nestjs/throttler", installedVersion("@nestjs/throttler"), "5.0.0");
      this.#isVersionChecked = true;
    }
    const block = {
      type: "block",
      limit: limit ?? Infinity,
      blockMs: Math.min(LONGEST_MS, Math.ceil(blockMs)),
    } as const;
    const { total, leftMs } = await this.#hits.add(`${throttler} ${key}`, ttlMs, block);
    const isBlocked = total > block.limit;
    const seconds = Math.max(1, Math.ceil(leftMs / 1000));
    return {
      totalHits: total,
      timeToExpire: seconds,
      isBlocked,
      timeToBlockExpire: isBlocked ? seconds : 0,
    };
  }

  /** Ends the storage, and its node if it is the storage's own. */
  close(): Promise<void> {
    return this.#hits.close();
  }

  /** The same as `close`. Called by Nest when the application ends. */
  onApplicationShutdown(): Promise<void> {
    return this.close();
  }

  /** @internal Only versions before 4 call it. */
  getRecord(): void {
    requireVersion("@nestjs/throttler", "3 or earlier", "5.0.0");
  }
}

/**
 * Makes the storage for a module.
 * @param node by default `sharedNode()`; or a node that your program has made, or options of one that the storage makes
 * @throws HearsayError `ERR_OPTION`
 */
export function createStorage(node?: NodeOrOptions, options: StoreOptions = {}): HearsayStorage {
  // With `enableShutdownHooks([], { useProcessExit: true })`.
  expectFrameworkExit();
  return new HearsayStorage(sharedHits(node, options));
}
