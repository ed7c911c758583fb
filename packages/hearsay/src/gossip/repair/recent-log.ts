/**
 * A log of the latest delivered publications, from which other nodes get the publications that they
 * missed.
 *
 *     digest    a short list that has, for each origin, its floor and the numbers in the log
 *     delta     the publications that a node with that digest lacks, as many as are requested
 *
 * The log is bounded by count, bytes and origins. The _floor_ of an origin is the sequence number
 * up to which nothing is needed. An evicted publication is not requested again, because eviction
 * raises the floor to its number.
 * @module
 */
import { utf8Size } from "../../core/codec/index.ts";
import type { Instant, Saved } from "../../core/kernel/index.ts";
import { Fifo, LazyMap, restoreState, saveState, stateClass } from "../../core/kernel/index.ts";
import { NumberTable } from "../broadcast/number-table.ts";
import { storedSizeOf } from "../broadcast/publication.ts";
import type { Publication, PublicationId } from "../broadcast/publication.ts";

/**
 * The interface of anti-entropy. A digest summarises what a replica has, and a delta contains what
 * another replica lacks.
 */
export interface Reconcilable<D, P> {
  /** Returns a digest of at most `maxBytes`. */
  digest(maxBytes: number): D;
  /**
   * Calls `take` with each publication that arrived up to the time `until` and that a node with
   * this digest lacks. Newer publications may still be in flight. Returns false if `take` refuses a
   * publication.
   */
  delta(theirs: D, until: Instant, take: (part: P) => boolean): boolean;
  /** Whether a node with this digest has data that this replica lacks. */
  isBehind(theirs: D): boolean;
}

/** Limits of a `RecentLog`. */
export interface RecentLogLimits {
  /** The maximum number of publications in the log. */
  readonly maxCount: number;
  /** The maximum total size of the payloads in the log, in bytes. */
  readonly maxBytes: number;
  /** The maximum number of publishers that the log remembers. */
  readonly maxOrigins: number;
}

export interface Kept extends Publication {
  /** The number of hops that the publication had crossed when it arrived. */
  readonly hops: number;
  /**
   * `since` is the approximate time of publication, and `at` is the time of arrival at this node.
   */
  readonly since: Instant;
  readonly at: Instant;
}

export interface OriginDigest {
  readonly origin: string;
  readonly epoch: number;
  /** The sender of the digest needs no sequence numbers up to and including this number. */
  readonly floor: number;
  /**
   * The sequence numbers above the floor that the log holds, as `[first, last, first, last, …]`.
   */
  readonly ranges: readonly number[];
}

/** A compact description of the publications that a log holds. */
export interface LogDigest {
  /** Whether the digest lists all known origins. */
  readonly complete: boolean;
  readonly origins: readonly OriginDigest[];
}

/**
 * The number of ranges of one publisher's sequence numbers in a digest. Messages below these ranges
 * are not requested. A digest with more ranges is invalid (`tooMany`). The limit ensures that one
 * publisher fills at most a third of a packet.
 */
export const MAX_RUNS = 32;
/**
 * Upper bounds from the wire format for the size of a digest: the bytes of an origin without its
 * name and ranges, and the bytes of each range.
 */
const ORIGIN_BYTES = 16;
const RANGE_BYTES = 10;
/**
 * How many numbers above the floor `lowest` tries before it scans all entries. Most gaps are
 * shorter than this.
 */
const LINEAR_STEPS = 64;
/** Below this size, `order` is not compacted, because that would save little memory. */
const MIN_ORDER = 1024;

class OriginLog {
  static {
    stateClass("OriginLog", this);
  }

  readonly epoch: number;
  floor = 0;
  readonly kept = new NumberTable<Kept>();

  constructor(epoch: number) {
    this.epoch = epoch;
  }

  wants(number: number): boolean {
    return number > this.floor && this.kept.get(number) === undefined;
  }

  lowest(): Kept | undefined {
    // If there are few gaps, the lowest number is just above the floor.
    for (let number = this.floor + 1; number <= this.floor + LINEAR_STEPS; number++) {
      const kept = this.kept.get(number);
      if (kept !== undefined) return kept;
    }
    let lowest = Infinity;
    for (const { number } of this.kept.values()) lowest = Math.min(lowest, number);
    return this.kept.get(lowest);
  }

  ranges(): number[] {
    const numbers = this.kept.values().map(({ number }) => number);
    numbers.sort((a, b) => a - b);
    const ranges: number[] = [];
    for (const number of numbers) {
      if (ranges.at(-1) === number - 1) ranges[ranges.length - 1] = number;
      else ranges.push(number, number);
    }
    return ranges.slice(-2 * MAX_RUNS);
  }
}

export class RecentLog implements Reconcilable<LogDigest, Kept> {
  readonly #limits: RecentLogLimits;
  /** The log of each origin, ordered from the least recently to the most recently active origin. */
  private readonly origins = new LazyMap<string, OriginLog>();
  /**
   * The log of each origin's previous process. An origin may restart while peers still lack its
   * last publications.
   */
  private readonly former = new LazyMap<string, OriginLog>();
  /** The publications in order of arrival. Some of the entries may already be evicted. */
  private readonly order = new Fifo<Kept>();
  private count = 0;
  private byteCount = 0;
  /** The last entry of `origins`, if it is known. */
  private latest: OriginLog | undefined;
  /** The index of the origin with which the next digest begins, if not all origins fit into one. */
  private next = 0;

  constructor(limits: RecentLogLimits) {
    this.#limits = limits;
  }

  /** The number of publications in the log. */
  get size(): number {
    return this.count;
  }

  /** The total size of the payloads in the log, in bytes. */
  get bytes(): number {
    return this.byteCount;
  }

  /** Whether the log holds this publication. */
  has(id: PublicationId): boolean {
    return this.get(id) !== undefined;
  }

  /** Whether this publication was certainly never added. */
  lacks(id: PublicationId): boolean {
    const { maxOrigins, maxCount } = this.#limits;
    // If `maxOrigins` is less than `maxCount`, this log may have forgotten an origin whose
    // publications other logs still hold.
    if (this.origins.size >= maxOrigins && maxOrigins < maxCount) return false;
    return this.#logOf(id)?.wants(id.number) ?? false;
  }

  get(id: PublicationId): Kept | undefined {
    return this.#logOf(id)?.kept.get(id.number);
  }

  /** Adds a publication, and evicts the oldest publications while the log exceeds its limits. */
  add(publication: Publication, hops: number, now: Instant, since: Instant = now): void {
    const { topic, origin, epoch, number, payload } = publication;
    const log = this.#open(origin, epoch);
    if (log === undefined || !log.wants(number)) return;
    const kept: Kept = { topic, origin, epoch, number, payload, hops, since, at: now };
    log.kept.set(kept);
    this.order.push(kept);
    this.count++;
    this.byteCount += storedSizeOf(kept.payload);
    const { maxCount, maxBytes } = this.#limits;
    while (this.count > maxCount || this.byteCount > maxBytes) {
      const oldest = this.order.first;
      if (oldest === undefined) return;
      const its = this.#logOf(oldest);
      if (its?.kept.get(oldest.number) !== oldest) this.order.shift();
      // Evict the origin's lowest number regardless of when it arrived, because the floor must not
      // rise above numbers that remain in the log.
      else this.#drop(its, its.lowest() ?? oldest);
    }
    if (this.order.size > 2 * (this.count + MIN_ORDER)) {
      this.order.retain((one) => this.#isKept(one));
    }
  }

  digest(maxBytes: number): LogDigest {
    const logs = [...this.origins];
    const origins: OriginDigest[] = [];
    let remainingBytes = maxBytes;
    for (let i = 0; i < logs.length; i++) {
      const [origin, log] = logs[(this.next + i) % logs.length] as [string, OriginLog];
      const row = rowOf(origin, log);
      remainingBytes -= sizeOfRow(row);
      if (remainingBytes < 0 && i > 0) {
        this.next = (this.next + i) % logs.length;
        return { complete: false, origins };
      }
      origins.push(row);
    }
    this.next = 0;
    return { complete: true, origins };
  }

  delta({ complete, origins }: LogDigest, until: Instant, take: (kept: Kept) => boolean): boolean {
    const theirs = new Map(origins.map((one) => [one.origin, one]));
    for (const kept of this.order) {
      if (kept.at > until) return true;
      if (!this.#isKept(kept)) continue;
      const row = theirs.get(kept.origin);
      if (row === undefined ? !complete : !isWanted(row, kept)) continue;
      if (!take(kept)) return false;
    }
    return true;
  }

  isBehind({ origins }: LogDigest): boolean {
    return origins.some((theirs) => this.#isBehindIn(theirs));
  }

  /**
   * Returns a digest of only the origins in which another log is ahead. It includes origins that
   * this log has never seen, which an incomplete digest could not otherwise request.
   */
  request({ origins }: LogDigest, maxBytes: number): LogDigest {
    const rows: OriginDigest[] = [];
    let remainingBytes = maxBytes;
    for (const { origin, epoch } of origins.filter((theirs) => this.#isBehindIn(theirs))) {
      const row = rowOf(origin, this.origins.get(origin) ?? new OriginLog(epoch));
      remainingBytes -= sizeOfRow(row);
      if (remainingBytes < 0 && rows.length > 0) break;
      rows.push(row);
    }
    return { complete: false, origins: rows };
  }

  /** Returns the state of the log for a recording. */
  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  #isBehindIn({ origin, epoch, ranges }: OriginDigest): boolean {
    const log = this.origins.get(origin);
    if (log === undefined || log.epoch < epoch) return ranges.length > 0;
    if (log.epoch > epoch) return false;
    for (let i = 0; i + 1 < ranges.length; i += 2) {
      if (this.#lacksAny(log, ranges[i] as number, ranges[i + 1] as number)) return true;
    }
    return false;
  }

  #isKept(kept: Kept): boolean {
    return this.get(kept) === kept;
  }

  #logOf({ origin, epoch }: PublicationId): OriginLog | undefined {
    const log = this.origins.get(origin);
    if (log === undefined || log.epoch === epoch) return log;
    const former = this.former.get(origin);
    return former?.epoch === epoch ? former : undefined;
  }

  /**
   * Whether this log lacks any number in a range. A digest may claim a range that is too large to
   * iterate over, so the size is checked first.
   */
  #lacksAny(log: OriginLog, first: number, last: number): boolean {
    const from = Math.max(first, log.floor + 1);
    if (last - from >= this.#limits.maxCount) return true;
    for (let number = from; number <= last; number++) {
      if (log.kept.get(number) === undefined) return true;
    }
    return false;
  }

  /**
   * Returns the log of one process of an origin, and creates it if needed. Returns `undefined` for
   * a process older than the origin's last two.
   */
  #open(origin: string, epoch: number): OriginLog | undefined {
    const known = this.origins.get(origin);
    if (known !== undefined && known.epoch > epoch) return this.#openFormer(origin, epoch);
    if (known?.epoch === epoch) {
      if (this.latest !== known) {
        this.origins.delete(origin);
        this.origins.set(origin, known);
        this.latest = known;
      }
      return known;
    }
    if (known === undefined && this.origins.size >= this.#limits.maxOrigins) {
      const [silent] = this.origins.keys();
      if (silent !== undefined) this.#close(silent);
    }
    const log = new OriginLog(epoch);
    this.#begin(origin, log);
    this.latest = log;
    return log;
  }

  #openFormer(origin: string, epoch: number): OriginLog | undefined {
    const former = this.former.get(origin);
    if (former !== undefined && former.epoch >= epoch)
      return former.epoch === epoch ? former : undefined;
    const log = new OriginLog(epoch);
    this.#replaceFormer(origin, log);
    return log;
  }

  /** Starts the log of an origin's new process, and moves the current log to `former`. */
  #begin(origin: string, log: OriginLog): void {
    const known = this.origins.get(origin);
    if (known !== undefined) this.#replaceFormer(origin, known);
    this.origins.delete(origin);
    this.origins.set(origin, log);
  }

  #replaceFormer(origin: string, log: OriginLog): void {
    this.#empty(this.former.get(origin));
    this.former.set(origin, log);
  }

  #close(origin: string): void {
    this.#empty(this.origins.get(origin));
    this.#empty(this.former.get(origin));
    this.origins.delete(origin);
    this.former.delete(origin);
  }

  #empty(log: OriginLog | undefined): void {
    if (log === undefined) return;
    for (const kept of log.kept.values()) this.#drop(log, kept);
  }

  #drop(log: OriginLog, kept: Kept): void {
    log.kept.delete(kept.number);
    log.floor = Math.max(log.floor, kept.number);
    this.count--;
    this.byteCount -= storedSizeOf(kept.payload);
  }
}

function rowOf(origin: string, log: OriginLog): OriginDigest {
  const ranges = log.ranges();
  const lowest = ranges.length < 2 * MAX_RUNS ? 0 : (ranges[0] as number) - 1;
  return { origin, epoch: log.epoch, floor: Math.max(log.floor, lowest), ranges };
}

function sizeOfRow({ origin, ranges }: OriginDigest): number {
  return utf8Size(origin) + ORIGIN_BYTES + (ranges.length / 2) * RANGE_BYTES;
}

/** Whether the sender of a digest wants a publication of this origin. */
export function isWanted({ epoch, floor, ranges }: OriginDigest, kept: PublicationId): boolean {
  if (epoch !== kept.epoch) return epoch < kept.epoch;
  if (kept.number <= floor) return false;
  for (let i = 0; i + 1 < ranges.length; i += 2) {
    if (kept.number >= (ranges[i] as number) && kept.number <= (ranges[i + 1] as number)) {
      return false;
    }
  }
  return true;
}
