/**
 * The memory pool of the log. A new batch reuses the record and the page of an evicted batch.
 *
 * A batch stays in the log long enough to survive two minor garbage collections. If each record
 * were allocated separately, the collector would copy it twice and then need a full collection to
 * free it.
 * @see docs/protocols/publish-subscribe.md#the-memory-of-the-log
 * @module
 */
import { PayloadPages } from "../../../gossip/broadcast/payload-pages.ts";
import type { KeptBatch, Batch, TopicStream } from "./stream.ts";

/**
 * The number of spare records that are kept. One batch can evict several smaller batches, whose
 * records are reused for the following batches.
 */
const SPARE_BATCHES = 64;

type Mutable<T> = { -readonly [Key in keyof T]: T[Key] };

export class BatchPool {
  private readonly spareBatches: Mutable<KeptBatch>[] = [];
  private readonly pages = new PayloadPages();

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
    kept.isHeld = batch.isHeld;
    kept.trace = batch.trace;
    this.pages.store(kept, payloads);
    return kept;
  }

  release(batch: KeptBatch): void {
    this.pages.release(batch);
  }

  /**
   * Returns the record of a released batch to the pool. There must be no remaining reference to the
   * record.
   */
  recycle(batch: KeptBatch): void {
    if (this.spareBatches.length < SPARE_BATCHES) this.spareBatches.push(batch);
  }
}
