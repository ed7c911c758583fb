/**
 * Stores the latest messages of a gossip node, and a record of each publisher that it remembers.
 *
 *     ────────── forgotten ──────────┬────────────── remembered ──────────────▶ stamp
 *      one tally of all messages  horizon  a record per publisher, and the latest messages
 *
 * The node first forgets the publishers whose last message is oldest, so all nodes forget the same
 * publishers. If a message is older than the horizon and its publisher is unknown, it may be a
 * duplicate, and is never delivered.
 * @module
 */
import { Deadlines, OUTAGE_MS } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import { PayloadPages } from "../broadcast/payload-pages.ts";
import { storedSizeOf } from "../broadcast/publication.ts";
import type { PublicationId } from "../broadcast/publication.ts";
import type { RecentLogLimits } from "../repair/recent-log.ts";
import type { EvictionMarks } from "./eviction-marks.ts";
import { entryOf } from "./log-entry.ts";
import type { LogEntry, LoggedMessage } from "./log-entry.ts";
import type { Ranges } from "./number-ranges.ts";
import { publisherKey, PublisherRecord } from "./publisher-record.ts";
import type { Progress, PublisherId } from "./publisher-record.ts";
import { addHashes, minus, NO_TALLY, plus } from "./tally.ts";
import type { Tally } from "./tally.ts";

/** The fingerprints of all messages that a node has settled, split at a horizon. */
export interface LogSummary {
  /** The tally of the publishers whose last message is after the horizon. */
  readonly recent: Tally;
  /**
   * The tally of the messages of all other publishers. It is briefly `undefined` when one of these
   * publishers starts to publish again.
   */
  readonly old: Tally | undefined;
}

/**
 * The number of publishers beyond `repair.maxOrigins` that a gossip node remembers because they
 * have published in the last minute. Beyond the limit, the node forgets such publishers too, and
 * may report a possible loss.
 */
const MAX_EXTRA_ORIGINS = 4096;
/**
 * The number of earlier fingerprints of its forgotten messages that a gossip node keeps, in order
 * to recognize a peer that is merely lagging. If a peer lags further behind, all nodes report a
 * possible loss.
 */
const MAX_EARLIER_TALLIES = 4096;

export class MessageLog {
  /** The latest stamp of any forgotten message. */
  horizon = 0;
  /** The record of this node, which is never forgotten. */
  readonly own: PublisherRecord;
  /**
   * The highest sequence number of this node's messages that a peer has confirmed. Later messages
   * are evicted only if they alone exceed the limits.
   */
  confirmed = 0;
  /** The number of bytes that the unconfirmed messages in the log count towards `maxBytes`. */
  unconfirmedBytes = 0;
  readonly #limits: RecentLogLimits;
  private readonly records = new Map<string, PublisherRecord>();
  /** The records that have messages in the log, ordered by the rank of their oldest entry. */
  private readonly byRank = new Deadlines<PublisherRecord>();
  private readonly pages = new PayloadPages();
  /** Unconfirmed messages stay longer, so each of them would otherwise keep a page in memory. */
  private readonly ownPages = new PayloadPages();
  /** The latest evicted entry, which the next message reuses. */
  private spare: LogEntry | undefined = undefined;
  private count = 0;
  private bytes = 0;
  private forgotten = NO_TALLY;
  private readonly earlierHashes: number[] = [];

  constructor(self: PublisherId, limits: RecentLogLimits, now: Instant) {
    this.#limits = limits;
    this.own = this.open(self, now);
  }

  /** The number of remembered publishers. */
  get size(): number {
    return this.records.size;
  }

  get all(): Iterable<PublisherRecord> {
    return this.records.values();
  }

  /** The latest stamp of any settled message, or 0. */
  get latestStamp(): number {
    return this.records.values().reduce((max, { stamp }) => Math.max(max, stamp), this.horizon);
  }

  find(origin: string, epoch: number): PublisherRecord | undefined {
    return this.records.get(publisherKey(origin, epoch));
  }

  open(publisher: PublisherId, now: Instant): PublisherRecord {
    const key = publisherKey(publisher.origin, publisher.epoch);
    let record = this.records.get(key);
    if (record !== undefined) return record;
    const { maxOrigins } = this.#limits;
    // Forget many publishers at once, because each call sorts all records.
    if (this.size > maxOrigins + MAX_EXTRA_ORIGINS) {
      this.#forgetOldest(MAX_EXTRA_ORIGINS / 16, Infinity);
    }
    this.records.set(key, (record = new PublisherRecord(publisher, this.horizon, now)));
    return record;
  }

  get({ origin, epoch, number }: PublicationId): LogEntry | undefined {
    return this.find(origin, epoch)?.get(number);
  }

  /**
   * Copies a message that is not yet settled into the log, and evicts messages while the log
   * exceeds its limits.
   */
  add(record: PublisherRecord, message: LoggedMessage, rank: number, now: Instant): void {
    const entry = entryOf(message, rank, this.spare);
    this.spare = undefined;
    this.#pagesOf(record).store(entry, message.payload);
    record.add(entry, now);
    this.count++;
    this.bytes += storedSizeOf(entry);
    if (record === this.own) this.unconfirmedBytes += storedSizeOf(entry);
    if (record.oldest === entry) this.#rank(record);
    const { maxCount, maxBytes } = this.#limits;
    while (this.count > maxCount || this.bytes > maxBytes) {
      const victim = this.byRank.takeDue(Infinity as Instant) ?? this.own;
      this.#shift(victim);
      this.#rank(victim);
    }
  }

  /** Records that a peer has this node's messages up to this sequence number. */
  confirm(number: number): void {
    for (const entry of this.own.entries([this.confirmed + 1, number])) {
      this.unconfirmedBytes -= storedSizeOf(entry);
    }
    this.confirmed = number;
    this.#rank(this.own);
  }

  /**
   * Settles messages from before the record's horizon. They are subtracted from `forgotten`, which
   * already counts them if this node received them before it forgot the publisher.
   */
  recall(record: PublisherRecord, numbers: Ranges, marks: EvictionMarks, now: Instant): void {
    record.skip(numbers, marks, now);
    this.#setForgotten(minus(this.forgotten, record.tallyOf(numbers)));
  }

  /**
   * Forgets the publishers beyond `maxOrigins`, once all peers have had time to get their messages.
   * The horizon stays before every publisher that is still being repaired, because comparisons omit
   * all publishers up to the horizon, including those that still have a record.
   * @param pendingStamp The earliest stamp of a publisher whose loss is not yet reported.
   */
  trim(now: Instant, pendingStamp: number): void {
    const excess = this.size - 1 - this.#limits.maxOrigins;
    if (excess <= 0) return;
    let beforeStamp = pendingStamp;
    for (const record of this.records.values()) {
      const hasChanged = record !== this.own && record.changedAt > now - OUTAGE_MS;
      if (hasChanged) beforeStamp = Math.min(beforeStamp, record.stamp);
    }
    this.#forgetOldest(excess, beforeStamp);
  }

  /**
   * Returns the progress of each publisher whose last message up to `cutoff` is after `horizon`,
   * sorted by `position`.
   */
  progress(horizon: number, cutoff: number): Progress[] {
    const all: Progress[] = [];
    for (const record of this.records.values()) {
      const progress = record.progressAt(cutoff);
      if (progress !== undefined && progress.stamp > horizon) all.push(progress);
    }
    return all.sort((a, b) => a.position - b.position);
  }

  /** @param horizon This node's horizon, or a later stamp. */
  summary(horizon: number, cutoff: number): LogSummary {
    let [count, hash, old, isKnown] = [0, 0, this.forgotten, true];
    for (const record of this.records.values()) {
      const progress = record.progressAt(cutoff);
      if (progress !== undefined && progress.stamp > horizon) {
        count++;
        hash = addHashes(hash, progress.hash);
        continue;
      }
      // The marks do not show exactly which evicted messages precede the cutoff.
      if (record.stamp > cutoff && record.marks.length > 0) isKnown = false;
      if (progress !== undefined) old = plus(old, record.tallyOf(progress.settled));
    }
    return { recent: { count, hash }, old: isKnown ? old : undefined };
  }

  /**
   * Advances to a peer's horizon and forgets the publishers before it. `missing` is the tally of
   * the messages that only the peer has received, which is added to `forgotten`.
   */
  adopt(horizon: number, missing: Tally): void {
    for (const record of this.#byStamp()) {
      if (record.stamp <= horizon) this.#forget(record);
      else record.horizon = Math.max(record.horizon, horizon);
    }
    this.horizon = Math.max(this.horizon, horizon);
    this.#setForgotten(plus(this.forgotten, missing));
  }

  /**
   * Whether this node's forgotten messages had this tally at some earlier time. If so, the node has
   * received all messages in the tally.
   */
  hadOld({ count, hash }: Tally): boolean {
    // `recall` subtracts messages that a node may never have received, so a tally with a count of 0
    // is not necessarily empty.
    return (count === 0 && hash === 0) || this.earlierHashes.includes(hash);
  }

  /** Call this if the current tally may not include all messages of the earlier tallies. */
  dropEarlierTallies(): void {
    this.earlierHashes.length = 0;
  }

  #byStamp(): PublisherRecord[] {
    const others = [...this.records.values()].filter((record) => record !== this.own);
    return others.sort((a, b) => a.stamp - b.stamp);
  }

  #forgetOldest(count: number, beforeStamp: number): void {
    for (const record of this.#byStamp().slice(0, count)) {
      if (record.stamp >= beforeStamp) return;
      this.#forget(record);
    }
  }

  #forget(record: PublisherRecord): void {
    while (record.oldest !== undefined) this.#shift(record);
    this.byRank.delete(record);
    this.records.delete(publisherKey(record.origin, record.epoch));
    this.horizon = Math.max(this.horizon, record.stamp);
    this.#setForgotten(plus(this.forgotten, record.tallyOf(record.settled)));
  }

  #setForgotten(tally: Tally): void {
    this.earlierHashes.push(this.forgotten.hash);
    if (this.earlierHashes.length > MAX_EARLIER_TALLIES) this.earlierHashes.shift();
    this.forgotten = tally;
  }

  #shift(record: PublisherRecord): void {
    const entry = record.oldest as LogEntry;
    record.shift();
    this.count--;
    this.bytes -= storedSizeOf(entry);
    if (this.#isPinned(record, entry)) this.unconfirmedBytes -= storedSizeOf(entry);
    this.#pagesOf(record).release(entry);
    this.spare = entry;
  }

  #pagesOf(record: PublisherRecord): PayloadPages {
    return record === this.own ? this.ownPages : this.pages;
  }

  #rank(record: PublisherRecord): void {
    const { oldest } = record;
    if (oldest === undefined || this.#isPinned(record, oldest)) return;
    this.byRank.set(record, oldest.rank as Instant);
  }

  #isPinned(record: PublisherRecord, { number }: LogEntry): boolean {
    return record === this.own && number > this.confirmed;
  }
}
