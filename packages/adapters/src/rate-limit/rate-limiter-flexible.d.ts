/**
 * The parts of rate-limiter-flexible that the adapter builds on, so that its build does not need
 * the package.
 */
declare module "rate-limiter-flexible" {
  export interface IRateLimiterStoreOptions {
    storeClient: unknown;
    points: number;
    duration: number;
  }

  export class RateLimiterRes {
    constructor(remaining: number, msBeforeNext: number, consumed: number, isFirst: boolean);
    readonly remainingPoints: number;
  }

  /** Only the package's types export this class. Its index file does not. */
  export class RateLimiterStoreAbstract {
    constructor(options: IRateLimiterStoreOptions);
    points: number;
    insuranceLimiter: unknown;
  }

  export class RateLimiterRedis extends RateLimiterStoreAbstract {}
}
