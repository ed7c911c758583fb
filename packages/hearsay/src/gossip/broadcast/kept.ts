/**
 * A cache of the publications that peers may request, limited by count and by bytes. The oldest
 * publication is evicted first.
 * @module
 */
import { Fifo } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import { storedSizeOf } from "./publication.ts";
import type { PublicationId } from "./publication.ts";

interface Kept extends PublicationId {
  readonly payload: Uint8Array | undefined;
}

/** A publication, and the approximate time at which it was published. */
export interface KeptPublication<P> {
  readonly publication: P;
  readonly since: Instant;
}

export class KeptPublications<P extends Kept> {
  readonly #maxCount: number;
  readonly #maxBytes: number;
  /**
   * The publications in order of arrival. The queue is allocated on first use, because most nodes
   * of a large experiment never store a publication.
   */
  private order: Fifo<KeptPublication<P>> | undefined;
  /** The publications, indexed by origin and then by sequence number. */
  private byOrigin: Map<string, Map<number, KeptPublication<P>>> | undefined;
  private bytes = 0;

  constructor(maxCount: number, maxBytes: number) {
    this.#maxCount = maxCount;
    this.#maxBytes = maxBytes;
  }

  get({ origin, epoch, number }: PublicationId): KeptPublication<P> | undefined {
    const kept = this.byOrigin?.get(origin)?.get(number);
    return kept?.publication.epoch === epoch ? kept : undefined;
  }

  /** Stores a publication, and evicts the oldest publications beyond the limits. */
  add(publication: P, since: Instant): void {
    const { origin, number } = publication;
    const byOrigin = (this.byOrigin ??= new Map<string, Map<number, KeptPublication<P>>>());
    const order = (this.order ??= new Fifo<KeptPublication<P>>());
    let byNumber = byOrigin.get(origin);
    if (byNumber === undefined)
      byOrigin.set(origin, (byNumber = new Map<number, KeptPublication<P>>()));
    const kept: KeptPublication<P> = { publication, since };
    byNumber.set(number, kept);
    order.push(kept);
    this.bytes += storedSizeOf(publication.payload);
    while (order.size > this.#maxCount || this.bytes > this.#maxBytes) {
      const oldest = order.shift();
      if (oldest === undefined) return;
      this.bytes -= storedSizeOf(oldest.publication.payload);
      this.#forget(byOrigin, oldest);
    }
  }

  #forget(byOrigin: Map<string, Map<number, KeptPublication<P>>>, kept: KeptPublication<P>): void {
    const { origin, number } = kept.publication;
    const byNumber = byOrigin.get(origin);
    // The origin may have reused the sequence number after a restart.
    if (byNumber?.get(number) !== kept) return;
    byNumber.delete(number);
    if (byNumber.size === 0) byOrigin.delete(origin);
  }
}
