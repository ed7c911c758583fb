/**
 * The interface that Next.js expects of a handler in its option `cacheHandlers`.
 * @module
 */

/** A cached value of `"use cache"`. Times are in seconds, the timestamp in milliseconds. */
export interface CacheEntry {
  value: ReadableStream<Uint8Array>;
  tags: string[];
  stale: number;
  timestamp: number;
  expire: number;
  revalidate: number;
}

/**
 * The durations of a revalidation. With `expire`, stale entries may be served for that many seconds
 * while they are recomputed. Without `expire`, entries expire immediately.
 */
export interface TagDurations {
  expire?: number;
}

/**
 * The times that Next.js records for a revalidated tag, in milliseconds since 1970. Each
 * revalidation overwrites the times that it sets.
 */
export interface TagTimes {
  /** Entries older than this time are served while they are recomputed. */
  readonly stale?: number;
  /** From this time on, older entries are not served. */
  readonly expired?: number;
}

export interface CacheHandler {
  get(cacheKey: string, softTags: string[]): Promise<CacheEntry | undefined>;
  set(cacheKey: string, pendingEntry: Promise<CacheEntry>): Promise<void>;
  refreshTags(): Promise<void>;
  getExpiration(tags: string[]): Promise<number>;
  updateTags(tags: string[], durations?: TagDurations): Promise<void>;
}
