/**
 * The memory for the payloads of a log. A new payload is copied into the pages of evicted payloads.
 *
 * A payload stays in a log long enough to survive two minor garbage collections. If each payload
 * had its own buffer, the collector would need a full collection to free it. Those pauses would
 * determine the tail latency of a busy topic.
 * @see docs/protocols/publish-subscribe.md#the-memory-of-the-log
 * @module
 */

/** Pages grow with the log up to this size, so that a short log takes little memory. */
const PAGE_BYTES = 512 << 10;
/**
 * A payload takes at most 1 / `PAGE_PARTS` of a shared page, which limits the unused space at the
 * end of the page.
 */
const PAGE_PARTS = 8;
/**
 * The number of spare pages that are kept. Pages differ in size, so two pages can become empty
 * while one page fills.
 */
const SPARE_PAGES = 2;

interface Page {
  readonly bytes: Uint8Array;
  used: number;
  /** The number of stored payloads in the page. */
  payloads: number;
}

/** The fields of a log's record that locate its payload. Only `PayloadPages` writes them. */
export interface StoredPayload {
  page: Page | undefined;
  offset: number;
  length: number;
}

/** Returns a view of a payload, which is valid until the payload is released. */
export function viewOfStored({ page, offset, length }: StoredPayload): Uint8Array | undefined {
  return page?.bytes.subarray(offset, offset + length);
}

export class PayloadPages {
  private readonly sparePages: Page[] = [];
  /** Pages that have held a single large payload. */
  private readonly spareLargePages: Page[] = [];
  /** The page to which the next payload is written, unless it is large. */
  private page: Page | undefined = undefined;
  private storedBytes = 0;

  /** Copies a payload into a page, and writes its location to `record`. */
  store(record: StoredPayload, payload: Uint8Array | undefined): void {
    const length = payload?.length ?? 0;
    this.storedBytes += length;
    const page = payload && this.#pageFor(length);
    record.page = page;
    record.offset = page?.used ?? 0;
    record.length = length;
    if (page === undefined) return;
    page.bytes.set(payload as Uint8Array, page.used);
    page.used += length;
    page.payloads++;
  }

  /** Frees the payload of a record. The record keeps its `length`. */
  release(record: StoredPayload): void {
    const { page, length } = record;
    if (page === undefined) return;
    record.page = undefined;
    this.storedBytes -= length;
    if (--page.payloads > 0) return;
    page.used = 0;
    if (isLarge(length)) {
      // Keep the latest pages, because the size of a topic's messages can change.
      if (this.spareLargePages.push(page) > SPARE_PAGES) this.spareLargePages.shift();
    } else if (page !== this.page && this.sparePages.length < SPARE_PAGES) {
      this.sparePages.push(page);
    }
  }

  #pageFor(length: number): Page {
    if (isLarge(length)) return this.#largePage(length);
    const { page } = this;
    if (page !== undefined && page.used + length <= page.bytes.length) return page;
    return (this.page = this.#sharedPage(length));
  }

  #largePage(length: number): Page {
    const max = length + length / PAGE_PARTS;
    const spares = this.spareLargePages;
    const at = spares.findIndex(({ bytes }) => bytes.length >= length && bytes.length <= max);
    // With some spare room, a new page also fits a later payload of a similar size.
    return at >= 0 ? (spares.splice(at, 1)[0] as Page) : newPage(length + (length >> 5));
  }

  #sharedPage(length: number): Page {
    const spare = this.sparePages.pop();
    const min = length * PAGE_PARTS;
    if (spare !== undefined && spare.bytes.length >= min) return spare;
    return newPage(Math.min(PAGE_BYTES, Math.max(min, Math.floor(this.storedBytes / PAGE_PARTS))));
  }
}

function newPage(size: number): Page {
  return { bytes: new Uint8Array(size), used: 0, payloads: 0 };
}

/** Returns whether a payload is so large that it gets a page of its own. */
function isLarge(length: number): boolean {
  return length * PAGE_PARTS > PAGE_BYTES;
}
