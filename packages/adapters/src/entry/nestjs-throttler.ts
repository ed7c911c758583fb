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
import type { NodeOrOptions } from "../node/program-node.ts";
import { BESIDE } from "../rate-limit/counting-instances.ts";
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

  /** @internal */
  constructor(hits: SharedHits) {
    this.#hits = hits;
  }

  /** Counts a hit. A blocked client stays blocked for `blockMs` at all instances, and its hits do not prolong that. */
  async increment(
    key: string,
    ttlMs: number,
    limit: number,
    blockMs: number,
    throttler: string,
  ): Promise<ThrottledClient> {
    const counted = `${throttler} ${key}`;
    const blocked = `${counted}${BESIDE}blocked`;
    const known = this.#hits.known(blocked);
    if (known !== undefined) return blockedClient(limit, known.leftMs);
    const [block, { total, leftMs }] = await Promise.all([
      this.#hits.get(blocked),
      this.#hits.add(counted, ttlMs),
    ]);
    if (block !== undefined) {
      void this.#hits.add(counted, ttlMs, { change: -1 });
      return blockedClient(limit, block.leftMs);
    }
    const isBlocked = total > limit;
    const blockLeftMs = isBlocked ? await this.#block(counted, blocked, blockMs) : 0;
    return {
      totalHits: total,
      timeToExpire: Math.ceil(leftMs / 1000),
      isBlocked,
      timeToBlockExpire: Math.ceil(blockLeftMs / 1000),
    };
  }

  /** Called by Nest when the application ends. */
  onApplicationShutdown(): Promise<void> {
    return this.#hits.close();
  }

  /** The client counts anew when it is let in again. */
  async #block(counted: string, blocked: string, blockMs: number): Promise<number> {
    if (blockMs <= 0) return 0;
    const { leftMs } = await this.#hits.add(blocked, blockMs);
    this.#hits.reset(counted);
    return leftMs;
  }
}

function blockedClient(limit: number, leftMs: number): ThrottledClient {
  const seconds = Math.ceil(leftMs / 1000);
  return {
    totalHits: limit + 1,
    timeToExpire: seconds,
    isBlocked: true,
    timeToBlockExpire: seconds,
  };
}

/**
 * Makes the storage for a module.
 * @param node by default `sharedNode()`; or a node that your program has made, or options of one that the storage makes
 */
export function createStorage(node?: NodeOrOptions, options: StoreOptions = {}): HearsayStorage {
  return new HearsayStorage(sharedHits(node, options));
}
