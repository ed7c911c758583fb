/**
 * The latest messages of a gossip node, and a record of each publisher that it remembers.
 *
 *     ─────────── forgotten ───────────┬──────────────── remembered ────────────────▶ stamp
 *       one tally of all their messages  horizon     a record each, and the log of the latest messages
 *
 * The node forgets the publishers with the oldest last message first, so all nodes forget the same
 * publishers. An unknown publisher's message from before the horizon may be a duplicate, and is never
 * delivered.
 * @module
 */
import { Deadlines, OUTAGE_MS } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import { storedSizeOf } from "../broadcast/publication.ts";
import type { PublicationId } from "../broadcast/publication.ts";
import type { RecentLogLimits } from "../repair/recent-log.ts";
import type { EvictionMarks } from "./eviction-marks.ts";
import type { Ranges } from "./number-ranges.ts";
import { publisherKey, PublisherRecord } from "./publisher-record.ts";
import type { LogEntry, Progress, PublisherId } from "./publisher-record.ts";
import { addHashes, minus, NO_TALLY, plus } from "./tally.ts";
import type { Tally } from "./tally.ts";

/** The fingerprints of all that a node has settled, split at a horizon. */
export interface LogSummary {
  /** Counts the publishers after the horizon. */
  readonly recent: Tally;
  /** Counts the messages of all other publishers. It is unknown for a moment when an old publisher resumes. */
  readonly old: Tally | undefined;
}

/**
 * Publishers beyond `repair.maxOrigins` that a gossip node remembers because they have published in
 * the last minute. Beyond the limit, the node forgets such publishers too, and may report a possible loss.
 */
const MAX_EXTRA_ORIGINS = 4096;
/**
 * Earlier fingerprints of the forgotten messages, by which a gossip node recognizes a peer that is
 * only behind. If a peer is further behind, all nodes report a possible loss.
 */
const MAX_EARLIER_TALLIES = 4096;

export class MessageLog {
  /** The latest stamp of any forgotten message. */
  horizon = 0;
  /** The record of this node, which is never forgotten. */
  readonly own: PublisherRecord;
  /** This node's messages after this number are evicted only if they alone exceed the limits. */
  confirmed = 0;
  /** The bytes that the retained unconfirmed messages count towards `maxBytes`. */
  unconfirmedBytes = 0;
  readonly #limits: RecentLogLimits;
  private readonly records = new Map<string, PublisherRecord>();
  /** The records that keep messages, by the rank of their oldest entry. */
  private readonly byRank = new Deadlines<PublisherRecord>();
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

  find(origin: string, epoch: number): PublisherRecord | undefined {
    return this.records.get(publisherKey(origin, epoch));
  }

  open(publisher: PublisherId, now: Instant): PublisherRecord {
    const key = publisherKey(publisher.origin, publisher.epoch);
    let record = this.records.get(key);
    if (record !== undefined) return record;
    const { maxOrigins } = this.#limits;
    // A sixteenth at once, because each call sorts the records.
    if (this.size > maxOrigins + MAX_EXTRA_ORIGINS) {
      this.#forgetOldest(MAX_EXTRA_ORIGINS / 16, Infinity);
    }
    this.records.set(key, (record = new PublisherRecord(publisher, this.horizon, now)));
    return record;
  }

  get({ origin, epoch, number }: PublicationId): LogEntry | undefined {
    return this.find(origin, epoch)?.get(number);
  }

  /** Adds a message that is not settled, and evicts messages beyond the limits. */
  add(record: PublisherRecord, entry: LogEntry, now: Instant): void {
    record.add(entry, now);
    this.count++;
    this.bytes += storedSizeOf(entry.payload);
    if (record === this.own) this.unconfirmedBytes += storedSizeOf(entry.payload);
    if (record.oldest === entry) this.#rank(record);
    const { maxCount, maxBytes } = this.#limits;
    while (this.count > maxCount || this.bytes > maxBytes) {
      const victim = this.byRank.takeDue(Infinity as Instant) ?? this.own;
      this.#shift(victim);
      this.#rank(victim);
    }
  }

  /** A peer has this node's messages up to this number. */
  confirm(number: number): void {
    for (const { payload } of this.own.entries([this.confirmed + 1, number])) {
      this.unconfirmedBytes -= storedSizeOf(payload);
    }
    this.confirmed = number;
    this.#rank(this.own);
  }

  /** Settles messages from before the record's horizon, which `forgotten` counts if the node had them. */
  recall(record: PublisherRecord, numbers: Ranges, marks: EvictionMarks, now: Instant): void {
    record.skip(numbers, marks, now);
    this.#setForgotten(minus(this.forgotten, record.tallyOf(numbers)));
  }

  /** Forgets the publishers beyond `maxOrigins`, once all peers have had time to get their messages. */
  trim(now: Instant): void {
    const excess = this.size - 1 - this.#limits.maxOrigins;
    if (excess > 0) this.#forgetOldest(excess, now - OUTAGE_MS);
  }

  /** The publishers whose last message up to `cutoff` is after `horizon`, in the order of a comparison. */
  progress(horizon: number, cutoff: number): Progress[] {
    const all: Progress[] = [];
    for (const record of this.records.values()) {
      const progress = record.progressAt(cutoff);
      if (progress !== undefined && progress.stamp > horizon) all.push(progress);
    }
    return all.sort((a, b) => a.position - b.position);
  }

  /** @param horizon this node's horizon, or a later one */
  summary(horizon: number, cutoff: number): LogSummary {
    let [count, hash, old, isKnown] = [0, 0, this.forgotten, true];
    for (const record of this.records.values()) {
      const progress = record.progressAt(cutoff);
      if (progress !== undefined && progress.stamp > horizon) {
        count++;
        hash = addHashes(hash, progress.hash);
        continue;
      }
      // Marks do not tell exactly which evicted messages precede the cutoff.
      if (record.stamp > cutoff && record.marks.length > 0) isKnown = false;
      if (progress !== undefined) old = plus(old, record.tallyOf(progress.settled));
    }
    return { recent: { count, hash }, old: isKnown ? old : undefined };
  }

  /** Gives up on the messages up to a peer's horizon, and counts those that only the peer has had. */
  adopt(horizon: number, missing: Tally): void {
    for (const record of this.#byStamp()) {
      if (record.stamp <= horizon) this.#forget(record);
      else record.horizon = Math.max(record.horizon, horizon);
    }
    this.horizon = Math.max(this.horizon, horizon);
    this.#setForgotten(plus(this.forgotten, missing));
  }

  /**
   * Whether this node's old messages ever had this tally, which means that it has received all of
   * them.
   */
  hadOld({ count, hash }: Tally): boolean {
    // `recall` subtracts messages that a node may never have had, so a count of 0 need not be empty.
    return (count === 0 && hash === 0) || this.earlierHashes.includes(hash);
  }

  /** Call this if the current tally may not include the earlier ones. */
  dropEarlierTallies(): void {
    this.earlierHashes.length = 0;
  }

  #byStamp(): PublisherRecord[] {
    const others = [...this.records.values()].filter((record) => record !== this.own);
    return others.sort((a, b) => a.stamp - b.stamp);
  }

  #forgetOldest(count: number, changedBefore: number): void {
    for (const record of this.#byStamp().slice(0, count)) {
      if (record.changedAt > changedBefore) return;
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
    this.bytes -= storedSizeOf(entry.payload);
    if (this.#isPinned(record, entry)) this.unconfirmedBytes -= storedSizeOf(entry.payload);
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
