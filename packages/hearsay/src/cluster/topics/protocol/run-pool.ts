/**
 * The memory pool of the log. A new batch reuses the record and the page of an evicted batch.
 *
 * A batch stays in the log long enough to survive two minor garbage collections. If each batch were
 * allocated separately, the collector would copy it twice and then need a full collection to free
 * it. Those pauses would determine the tail latency of a busy topic.
 * @see docs/protocols/publish-subscribe.md#the-memory-of-the-log
 * @module
 */
import type { KeptBatch, Batch, BatchPage, TopicStream } from "./stream.ts";

/** Pages grow with the log up to this size, so that a short log takes little memory. */
const PAGE_BYTES = 256 << 10;
/**
 * A batch takes at most 1 / `PAGE_PARTS` of a shared page, which limits the unused space at the end
 * of the page.
 */
const PAGE_PARTS = 8;
/**
 * The number of spare records that are kept. One batch can evict several smaller batches, whose
 * records are reused for the following batches.
 */
const SPARE_BATCHES = 64;
/**
 * The number of spare pages that are kept. Pages differ in size, so two pages can become empty
 * while one page fills.
 */
const SPARE_PAGES = 2;

type Mutable<T> = { -readonly [Key in keyof T]: T[Key] };

export class BatchPool {
  private readonly spareBatches: Mutable<KeptBatch>[] = [];
  private readonly sparePages: BatchPage[] = [];
  /** The page to which the next payloads are written. */
  private page: BatchPage | undefined = undefined;
  private storedBytes = 0;

  /** Copies a batch into the pool. */
  keep(stream: TopicStream, batch: Batch): KeptBatch {
    const { position, count, number, hops, publishedAt, cameAt, payloads } = batch;
    const kept = this.spareBatches.pop() ?? ({} as Mutable<KeptBatch>);
    kept.stream = stream;
    kept.position = position;
    kept.count = count;
    kept.number = number;
    kept.hops = hops;
    kept.publishedAt = publishedAt;
    kept.cameAt = cameAt;
    kept.trace = batch.trace;
    kept.length = payloads?.length ?? 0;
    kept.page = payloads && this.#store(payloads);
    kept.offset = (kept.page?.used ?? 0) - kept.length;
    return kept;
  }

  /** Frees the payloads of a batch. */
  release(batch: KeptBatch): void {
    const { page } = batch;
    if (page === undefined) return;
    (batch as Mutable<KeptBatch>).page = undefined;
    this.storedBytes -= batch.length;
    if (--page.batches > 0 || isLarge(batch.length)) return;
    page.used = 0;
    if (page !== this.page && this.sparePages.length < SPARE_PAGES) this.sparePages.push(page);
  }

  /**
   * Returns the record of a released batch to the pool. There must be no remaining reference to the
   * record.
   */
  recycle(batch: KeptBatch): void {
    if (this.spareBatches.length < SPARE_BATCHES) this.spareBatches.push(batch);
  }

  #store(payloads: Uint8Array): BatchPage {
    const { length } = payloads;
    this.storedBytes += length;
    if (isLarge(length)) return { bytes: payloads, used: length, batches: 1 };
    let { page } = this;
    if (page === undefined || page.used + length > page.bytes.length) {
      page = this.page = this.#emptyPage(length);
    }
    page.bytes.set(payloads, page.used);
    page.used += length;
    page.batches++;
    return page;
  }

  #emptyPage(length: number): BatchPage {
    const spare = this.sparePages.pop();
    const min = length * PAGE_PARTS;
    if (spare !== undefined && spare.bytes.length >= min) return spare;
    const size = Math.min(PAGE_BYTES, Math.max(min, Math.floor(this.storedBytes / PAGE_PARTS)));
    return { bytes: new Uint8Array(size), used: 0, batches: 0 };
  }
}

/**
 * Returns whether payloads are too large to be copied into a shared page. Subscribers may have
 * views of such payloads, so they are never overwritten.
 */
function isLarge(length: number): boolean {
  return length * PAGE_PARTS > PAGE_BYTES;
}
