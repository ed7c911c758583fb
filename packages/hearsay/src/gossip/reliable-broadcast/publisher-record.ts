/**
 * What a node knows about one publisher. Each restart of a process counts as a new publisher.
 *
 *     number     1  2  3  4  5  6  7  8
 *     settled    ■  ■  ■  ■  ■  □  ■  ■     delivered, reported as lost, or irrelevant
 *     kept                ■  ■     ■  ■     still in the log
 *     marks      └─ evicted ─┘
 * @module
 */
import type { Instant } from "../../core/kernel/index.ts";
import { NO_MARKS, latestStampOf, withEviction, withMarksOf } from "./eviction-marks.ts";
import type { EvictionMarks } from "./eviction-marks.ts";
import type { LogEntry } from "./log-entry.ts";
import { clipped, countOf, eachRange, highestOf, includes, union } from "./number-ranges.ts";
import type { Ranges } from "./number-ranges.ts";
import { addHashes, hashOfPair, hashOfText, subtractHashes } from "./tally.ts";
import type { Tally } from "./tally.ts";

/** Identifies one process of a publisher. */
export interface PublisherId {
  readonly origin: string;
  readonly epoch: number;
}

/** The messages of a publisher that a node has settled up to some time. */
export interface Progress {
  readonly record: PublisherRecord;
  readonly settled: Ranges;
  /** The stamp of the settled message with the highest sequence number. */
  readonly stamp: number;
  /** The sort key that comparisons use: first the stamp, and then a hash of the publisher. */
  readonly position: number;
  readonly hash: number;
}

/** The number of distinct `position` values for publishers with the same stamp. */
export const POSITIONS_PER_STAMP = 4096;

/** All gossip nodes use the same epoch, because their origin ids are already unique per process. */
export const PROCESS_EPOCH = 1;

export function publisherKey(origin: string, epoch: number): string {
  return epoch === PROCESS_EPOCH ? origin : `${epoch}\n${origin}`;
}

export class PublisherRecord implements PublisherId {
  readonly origin: string;
  readonly epoch: number;
  /** Messages up to this stamp may have been forgotten before the record was created. */
  horizon: number;
  /** The stamp of the settled message with the highest sequence number. */
  stamp = 0;
  /** The time at which `settled` last grew. */
  changedAt: Instant;
  marks: EvictionMarks = NO_MARKS;
  /** The highest sequence number among the received messages published before this node started. */
  lastOfHistory = 0;
  /** The lowest sequence number among the received messages published after this node started. */
  firstAfterStart: number = Infinity;
  #settled: number[] = [];
  /** The entries in the log, sorted by sequence number. The slots before `#head` are free. */
  #kept: (LogEntry | undefined)[] = [];
  #head = 0;
  readonly #hash: number;
  #progress: Progress | undefined;

  constructor({ origin, epoch }: PublisherId, horizon: number, now: Instant) {
    this.origin = origin;
    this.epoch = epoch;
    this.horizon = horizon;
    this.changedAt = now;
    this.#hash = hashOfText(publisherKey(origin, epoch));
  }

  get settled(): Ranges {
    return this.#settled;
  }

  /** The kept entry with the lowest number. */
  get oldest(): LogEntry | undefined {
    return this.#kept[this.#head];
  }

  has(number: number): boolean {
    return includes(this.#settled, number);
  }

  /** Settles messages that this node will never deliver. The marks must cover them. */
  skip(numbers: Ranges, marks: EvictionMarks, now: Instant): void {
    this.marks = withMarksOf(this.marks, marks, numbers);
    this.#settle(numbers, latestStampOf(marks, highestOf(numbers)), now);
  }

  raiseStamp(stamp: number): void {
    this.stamp = Math.max(this.stamp, stamp);
    this.#progress = undefined;
  }

  /** Shifts all stamps forward. Use it only for messages that no other node has seen. */
  postpone(ticks: number): void {
    if (ticks === 0 || this.stamp === 0) return;
    for (const entry of this.entries()) entry.stamp += ticks;
    this.marks = this.marks.map(({ first, last, firstStamp, lastStamp }) => {
      return { first, last, firstStamp: firstStamp + ticks, lastStamp: lastStamp + ticks };
    });
    this.raiseStamp(this.stamp + ticks);
  }

  /** Settles and keeps a new message. */
  add(entry: LogEntry, now: Instant): void {
    const { number, stamp } = entry;
    const settled = this.#settled;
    const highest = highestOf(settled);
    if (highest > 0 && number === highest + 1) {
      settled[settled.length - 1] = number;
      this.changedAt = now;
      this.raiseStamp(stamp);
    } else this.#settle([number, number], stamp, now);
    // An array literal allocates no spare capacity, and most processes publish only once.
    if (this.#kept.length === 0) this.#kept = [entry];
    else if (number > highest) this.#kept.push(entry);
    else this.#kept.splice(this.#indexOf(number), 0, entry);
  }

  /** Evicts `oldest`. */
  shift(): void {
    const { number, stamp } = this.oldest as LogEntry;
    this.marks = withEviction(this.marks, number, stamp);
    this.#kept[this.#head++] = undefined;
    if (2 * this.#head < this.#kept.length) return;
    this.#kept = this.#kept.slice(this.#head);
    this.#head = 0;
  }

  get(number: number): LogEntry | undefined {
    const entry = this.#kept[this.#indexOf(number)];
    return entry?.number === number ? entry : undefined;
  }

  /** Returns the kept entries with these sequence numbers, or all kept entries by default. */
  entries(numbers: Ranges = this.#settled): LogEntry[] {
    const entries: LogEntry[] = [];
    eachRange(numbers, (first, last) => {
      const end = this.#indexOf(last + 1);
      for (let i = this.#indexOf(first); i < end; i++) entries.push(this.#kept[i] as LogEntry);
    });
    return entries;
  }

  /**
   * Returns the settled messages that were published up to `cutoff`, or `undefined` if there are
   * none.
   */
  progressAt(cutoff: number): Progress | undefined {
    if (this.stamp <= cutoff) {
      return (this.#progress ??= this.#progressOf(this.#settled, this.stamp));
    }
    let index = this.#kept.length - 1;
    while (index >= this.#head && (this.#kept[index] as LogEntry).stamp > cutoff) index--;
    const { number = 0, stamp = 0 } = this.#kept[index] ?? {};
    const { last = 0, lastStamp = 0 } = this.marks.findLast((one) => one.lastStamp <= cutoff) ?? {};
    const settled = clipped(this.#settled, 1, Math.max(number, last));
    return this.#progressOf(settled, Math.max(stamp, lastStamp));
  }

  /** The fingerprint of some of this publisher's messages. Fingerprints of disjoint sets add up. */
  tallyOf(numbers: Ranges): Tally {
    let hash = 0;
    eachRange(numbers, (first, last) => {
      const range = subtractHashes(hashOfPair(this.#hash, last), hashOfPair(this.#hash, first - 1));
      hash = addHashes(hash, range);
    });
    return { count: countOf(numbers), hash };
  }

  #settle(numbers: Ranges, stamp: number, now: Instant): void {
    // `slice` makes a copy without spare capacity, which saves memory.
    this.#settled = union(this.#settled, numbers).slice();
    this.changedAt = now;
    this.raiseStamp(stamp);
  }

  #progressOf(settled: Ranges, stamp: number): Progress | undefined {
    if (settled.length === 0) return undefined;
    const position = stamp * POSITIONS_PER_STAMP + (this.#hash % POSITIONS_PER_STAMP);
    const hash = hashOfPair(this.tallyOf(settled).hash, stamp);
    return { record: this, settled, stamp, position, hash };
  }

  /** The index of the first kept entry with this number or a higher one. */
  #indexOf(number: number): number {
    let [low, high] = [this.#head, this.#kept.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#kept[middle] as LogEntry).number < number) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
