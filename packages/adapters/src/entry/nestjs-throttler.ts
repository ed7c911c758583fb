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

/** A client's state, in the format of @nestjs/throttler. Times are in seconds. */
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
   * Counts a hit. A client above the limit is blocked on all instances for `blockMs`, or until its
   * window ends if `blockMs` is 0. Further hits do not extend the block. Throttler 5 passes only
   * the first two arguments, and checks the limit itself.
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

  /** Closes the storage. Also closes the node if the adapter created it. */
  close(): Promise<void> {
    return this.#hits.close();
  }

  /** An alias of `close`, which Nest calls when the application shuts down. */
  onApplicationShutdown(): Promise<void> {
    return this.close();
  }

  /** @internal Only @nestjs/throttler 3 and earlier call this method. */
  getRecord(): void {
    requireVersion("@nestjs/throttler", "3 or earlier", "5.0.0");
  }
}

/**
 * Creates a storage for `ThrottlerModule`.
 * @param node your node, or options for a node that the adapter starts and closes; by default,
 * `sharedNode()`
 * @throws HearsayError `ERR_OPTION`
 */
export function createStorage(node?: NodeOrOptions, options: StoreOptions = {}): HearsayStorage {
  // Nest exits the process itself if the application uses `enableShutdownHooks([], {
  // useProcessExit: true })`.
  expectFrameworkExit();
  return new HearsayStorage(sharedHits(node, options));
}
