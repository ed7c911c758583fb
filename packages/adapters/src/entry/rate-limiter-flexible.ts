/**
 * `@hearsay/adapters/rate-limiter-flexible`: one limit for all instances, without Redis.
 *
 * @example
 * ```ts
 * import { RateLimiterHearsay } from "@hearsay/adapters/rate-limiter-flexible";
 *
 * const limiter = new RateLimiterHearsay({ points: 100, duration: 60 });
 * await limiter.consume("203.0.113.7");
 * ```
 * @module
 */
/* oxlint-disable no-underscore-dangle -- rate-limiter-flexible names the methods that a store implements. */
import { HearsayError } from "hearsay";
import type { HearsayNode } from "hearsay";
import * as library from "rate-limiter-flexible";
import type { IRateLimiterStoreOptions, RateLimiterRes } from "rate-limiter-flexible";
import { BaseLimiter } from "../rate-limit/base-limiter.ts";
import { LONGEST_MS } from "../rate-limit/hit-window.ts";
import type { Hits } from "../rate-limit/hit-window.ts";
import { pointsOf } from "../rate-limit/node-points.ts";
import type { SharedHits } from "../rate-limit/shared-hits.ts";
import type { PointsStep } from "../rate-limit/window-steps.ts";

/**
 * The options of rate-limiter-flexible's store limiters, with a node in place of the store's
 * client.
 */
export interface RateLimiterHearsayOptions extends Omit<IRateLimiterStoreOptions, "storeClient"> {
  /**
   * The node through which the instances share their counts.
   * @default sharedNode()
   */
  storeClient?: HearsayNode | undefined;
}

/**
 * Replaces `RateLimiterRedis`. Limiters with the same `keyPrefix` share their counts across all
 * instances.
 */
export class RateLimiterHearsay extends BaseLimiter {
  readonly #counters: SharedHits;

  /** @throws HearsayError `ERR_OPTION` if `storeClient` is not a node */
  constructor(options: RateLimiterHearsayOptions) {
    super(options as IRateLimiterStoreOptions);
    this.#counters = pointsOf(options.storeClient);
  }

  /**
   * @internal Adds points, or sets them if `replaces` is true. A key with a duration of 0 never
   * expires.
   */
  async _upsert(key: string, given: unknown, ms: number, replaces = false): Promise<unknown> {
    const points = typeof given === "string" ? Number(given) : given;
    if (typeof points !== "number" || !Number.isFinite(points)) {
      const expected = "a finite number";
      const message = `points of a rate limiter: expected ${expected}, got ${String(given)}`;
      throw new HearsayError("ERR_OPTION", message, { expected, received: given });
    }
    const windowMs = ms > 0 ? ms : LONGEST_MS;
    return this.#apply(key, { type: replaces ? "set" : "add", points, windowMs });
  }

  /** @internal */
  async _get(key: string): Promise<unknown> {
    return (await this.#apply(key, { type: "balance" })) ?? null;
  }

  /** @internal */
  async _delete(key: string): Promise<boolean> {
    return (await this.#apply(key, { type: "delete" })) !== undefined;
  }

  /**
   * @internal Returns the same values as `RateLimiterRedis`, including -1 ms for a key that never
   * expires.
   */
  _getRateLimiterRes(_: string, changed: unknown, { total, leftMs }: Hits): RateLimiterRes {
    const remaining = Math.max(0, this.points - total);
    const msBeforeNext = leftMs > LONGEST_MS / 2 ? -1 : leftMs;
    return new library.RateLimiterRes(remaining, msBeforeNext, total, total === Number(changed));
  }

  /** The base class falls back to the `insuranceLimiter` when this method rejects. */
  #apply(key: string, step: PointsStep): Promise<Hits | undefined> {
    return this.#counters.points(key, step, this.insuranceLimiter === undefined);
  }
}
