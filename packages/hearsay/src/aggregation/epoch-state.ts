/**
 * The life cycle of an aggregate at one node, from epoch to epoch.
 *
 *     asleep ◀── no node wants the next ─┐
 *        └─ wanted ──▶ waiting ──▶ begin ──▶ exchanging ── cycles over, or a message of a later epoch in time ──▶ settle, begin
 *                         ▲                      └── a message of a later epoch too late
 *                         └──────────────────────────┘
 *
 * `epoch-row.ts` stores the state, and `pairwise-mean.ts` does the arithmetic of an exchange.
 * @module
 */
import { later, NEVER, NO_PEER } from "../kernel/index.ts";
import type { Instant, PeerId, PeerSampler, Rng } from "../kernel/index.ts";
import { forgetSome, presentPartner, remember } from "./absent-peers.ts";
import { resultOf } from "./aggregate-result.ts";
import type { AggregateResult } from "./aggregate-result.ts";
import type { AveragingConfig } from "./config.ts";
import type { Contribution } from "./contribution.ts";
import {
  ASLEEP,
  BUSY_UNTIL,
  COLUMNS,
  CYCLE,
  DIFFERENCE,
  EPOCH,
  EXCHANGES,
  HAS,
  HAS_ABSENT,
  HAS_BOUNDS,
  HAS_NEXT,
  HAS_OWN_ROW,
  HAS_ROUND_TRIP,
  MIN,
  MEAN,
  MAX,
  NAME,
  NO_UNANSWERED,
  PARTNER,
  PENDING,
  SQUARE,
  WAITING,
  WANTED_UNTIL,
  WEIGHT,
} from "./epoch-table.ts";
import type { EpochRecord } from "./epoch-table.ts";
import { PairwiseMean, wantedOf } from "./pairwise-mean.ts";
import { LARGEST_VALUE } from "./limits.ts";
import { listsOf } from "./lists.ts";
import type { Lists } from "./lists.ts";
import { estimatedSize } from "./peaks.ts";
import { MAX_WANTED } from "./wire.ts";
import type { Exchange } from "./wire.ts";

/**
 * Epochs that a peer may be ahead, so that a forged message cannot use up the numbers. A greater
 * distance is `farAhead`, unless a second peer reports it, or no peer answered for an epoch. Far
 * more than a connected node lags, and a small share of the 2³² numbers.
 */
const MAX_EPOCHS_AHEAD = 1000;
const TWO_32 = 4294967296;
/**
 * Exchanges of an epoch whose answers may be late. Beyond it, the oldest counts as lost
 * (`notAsked`).
 */
const MAX_UNANSWERED = 8;
/**
 * Round trips after which an answer counts as lost. Room for jitter, and a short stall after a
 * loss.
 */
const TIMEOUT_ROUND_TRIPS = 1.5;
/**
 * The share of the longest round trip that remains after each answer. It halves in seven answers.
 */
const ROUND_TRIP_DECAY = 0.9;

export interface SavedEpochState {
  readonly numbers: readonly number[];
  readonly lists: Lists;
  readonly record: Omit<EpochRecord, "next" | "absent">;
  readonly absent: readonly PeerId[] | undefined;
}

export class EpochState extends PairwiseMean {
  /** Adds an aggregate to a node, and selects it. */
  add(node: number, contribution: Contribution): void {
    this.select(this.table.add(node, contribution));
    this.contribute(contribution);
  }

  get cycle(): number {
    return Math.max(0, this.get(CYCLE));
  }

  get isWaiting(): boolean {
    return this.get(CYCLE) === WAITING;
  }

  get isAsleep(): boolean {
    return this.get(CYCLE) === ASLEEP;
  }

  get nextEpoch(): number {
    return this.isWaiting ? this.record.waitsFor : (this.epoch + 1) % TWO_32;
  }

  /** Whether an answer is on its way, so that exchanges would cross. */
  isBusy(now: Instant): boolean {
    const numbers = this.numbers;
    const at = this.at;
    return (numbers[at + PENDING] as number) >= 0 && now < (numbers[at + BUSY_UNTIL] as number);
  }

  /**
   * The fast path: the epoch runs and is the sender's, this node is not busy, and no peer is
   * absent.
   */
  isOpenFor({ epoch, wanted }: Exchange, now: Instant): boolean {
    const numbers = this.numbers;
    const at = this.at;
    if ((numbers[at + EPOCH] as number) !== epoch || (numbers[at + CYCLE] as number) < 0)
      return false;
    if (epoch + wanted > (numbers[at + WANTED_UNTIL] as number)) return false;
    return ((numbers[at + HAS] as number) & HAS_ABSENT) === 0 && !this.isBusy(now);
  }

  contribute(contribution: Contribution): void {
    this.record.contribution = contribution;
    this.flag(HAS_BOUNDS, contribution.bounds !== undefined);
  }

  /** A node needs the epochs up to this one. */
  want(epoch: number): void {
    if (epoch > this.get(WANTED_UNTIL)) this.set(WANTED_UNTIL, epoch);
  }

  /** Epochs after this one that are wanted. */
  get wanted(): number {
    return wantedOf(this.get(WANTED_UNTIL) - this.get(EPOCH));
  }

  /** Whether any node needs the next epoch. */
  get isWanted(): boolean {
    return this.record.contribution.onDemand !== true || this.epoch < this.get(WANTED_UNTIL);
  }

  /** Begins an epoch with the latest contributed value. */
  begin(
    epoch: number,
    cycle: number,
    peers: number,
    { leaders, quantiles }: AveragingConfig,
    now: Instant,
    rng: Rng,
  ): void {
    const record = this.record;
    const { value, leads, onDemand } = record.contribution;
    // The size is the count of the last epoch; without one, the number of known peers.
    const present = peers + 1 - (record.absent?.size ?? 0);
    const isLeader = leads ?? rng.unit() * (record.size ?? present) < leaders;
    const peak = isLeader ? rng.below(TWO_32) : undefined;
    const hasValue = value !== undefined;
    this.keep(listsOf(peak, quantiles ? value : undefined));
    record.exchangesBefore = this.get(EXCHANGES);
    record.beganAt = now;
    this.set(EPOCH, epoch);
    this.set(CYCLE, cycle);
    this.set(WEIGHT, hasValue ? 1 : 0);
    this.set(MEAN, value ?? 0);
    this.set(SQUARE, hasValue ? value * value : 0);
    this.set(MIN, value ?? LARGEST_VALUE);
    this.set(MAX, value ?? -LARGEST_VALUE);
    this.set(PENDING, -1);
    this.set(EXCHANGES, 0);
    this.set(DIFFERENCE, -1);
    record.unanswered = NO_UNANSWERED;
    if (onDemand !== true) this.set(WANTED_UNTIL, epoch + MAX_WANTED);
    if (record.absent === undefined) return;
    forgetSome(record.absent);
    this.flag(HAS_ABSENT, record.absent.size > 0);
  }

  wait(epoch: number): void {
    this.record.waitsFor = epoch % TWO_32;
    this.set(CYCLE, WAITING);
    this.set(PENDING, -1);
  }

  sleep(): void {
    this.set(CYCLE, ASLEEP);
    this.set(PENDING, -1);
    this.deadline = NEVER;
  }

  /** The present or next epoch wakes other nodes up, which join it late. */
  wakeOthers(): void {
    this.record.wakes = true;
  }

  /** Begins a cycle, and returns its number. */
  advance(): number {
    const cycle = this.get(CYCLE) + 1;
    this.set(CYCLE, cycle);
    return cycle;
  }

  /** Ends the epoch. Returns a result only if two thirds of its cycles have run. */
  settle(now: Instant, { cycles }: AveragingConfig): AggregateResult | undefined {
    const record = this.record;
    const { wakes } = record;
    record.wakes = false;
    if (wakes || 3 * this.cycle < 2 * cycles) return undefined;
    record.size = estimatedSize(this.lists().peaks)?.count;
    record.settled = this.#resultSoFar(now, true);
    record.settledFrom = record.beganAt;
    return record.settled;
  }

  /** The result of the last epoch. Without one, or with `underWay`, the estimate of this epoch. */
  result(now: Instant, underWay: boolean): AggregateResult | undefined {
    const { settled, settledFrom } = this.record;
    const isUnderWay = this.get(CYCLE) >= 0;
    if (isUnderWay && (underWay || settled === undefined)) return this.#resultSoFar(now, false);
    return settled && { ...settled, ageMs: Math.max(0, now - settledFrom) };
  }

  #resultSoFar(now: Instant, settled: boolean): AggregateResult | undefined {
    const difference = this.get(DIFFERENCE);
    return resultOf(this.message("exchange", 0), {
      aggregate: this.aggregate,
      epoch: this.epoch,
      exchanges: this.get(EXCHANGES),
      settled,
      ageMs: Math.max(0, now - this.record.beganAt),
      // The mean squared difference of two random nodes is twice the variance.
      meanError: difference < 0 ? Infinity : Math.sqrt(difference / 2),
    });
  }

  ask(peer: PeerId, { replyMs }: AveragingConfig, now: Instant, rng: Rng): Exchange {
    this.#keepUnanswered(replyMs);
    const number = rng.below(TWO_32);
    this.set(PENDING, number);
    this.set(PARTNER, peer);
    this.set(BUSY_UNTIL, later(now, replyMs));
    return this.message("exchange", number);
  }

  /** The whole exchange without messages, if that is possible. */
  exchange(peer: PeerId, reaches: (peer: PeerId) => boolean, rng: Rng): boolean {
    if (!this.averageDirectly(peer, reaches)) return false;
    // Draws the request's number anyway, so that all later random numbers stay the same.
    rng.below(TWO_32);
    return true;
  }

  /** A random peer that is not known to be absent; none if all are. */
  partner(sampler: PeerSampler, rng: Rng): PeerId | undefined {
    if ((this.get(HAS) & HAS_ABSENT) === 0) return sampler.sample(1, NO_PEER, rng)[0];
    return presentPartner(this.record.absent as Set<PeerId>, sampler, rng);
  }

  /** Records whether a peer takes part. */
  setAbsent(peer: PeerId, isAbsent: boolean): void {
    const isAny = (this.get(HAS) & HAS_ABSENT) !== 0;
    if (!isAbsent && !isAny) return;
    const absent = (this.record.absent ??= new Set());
    if (isAbsent) remember(absent, peer);
    else absent.delete(peer);
    this.flag(HAS_ABSENT, absent.size > 0);
  }

  /** Whether the last answer may still come, judged by recent round trips. */
  awaitsAnswer({ replyMs }: AveragingConfig, now: Instant): boolean {
    // Checked first, because it is in the row. The record would cost a cache miss.
    if (this.get(PENDING) < 0) return false;
    const { roundTripMs } = this.record;
    if (roundTripMs === 0) return false;
    return now < this.get(BUSY_UNTIL) - replyMs + TIMEOUT_ROUND_TRIPS * roundTripMs;
  }

  /**
   * Whether the message answers an exchange of this node, perhaps late. If so, closes that
   * exchange.
   */
  matchAnswer(
    { number, epoch }: Exchange,
    from: PeerId,
    { intervalMs, replyMs }: AveragingConfig,
    now: Instant,
  ): boolean {
    if (epoch !== this.get(EPOCH)) return false;
    if (number === this.get(PENDING) && from === this.get(PARTNER)) {
      this.giveUp();
      this.#measure(now - (this.get(BUSY_UNTIL) - replyMs), intervalMs);
      return true;
    }
    const record = this.record;
    const late = record.unanswered.find((one) => one.number === number && one.partner === from);
    if (late === undefined) return false;
    record.unanswered = record.unanswered.filter((one) => one !== late);
    this.#measure(now - late.askedAt, intervalMs);
    return true;
  }

  /** Tracks the round trip, but only while it is longer than a cycle. */
  #measure(ms: number, intervalMs: number): void {
    if (ms <= intervalMs && (this.get(HAS) & HAS_ROUND_TRIP) === 0) return;
    const record = this.record;
    const longest = Math.max(ms, record.roundTripMs * ROUND_TRIP_DECAY);
    record.roundTripMs = longest > intervalMs ? longest : 0;
    this.flag(HAS_ROUND_TRIP, longest > intervalMs);
  }

  #keepUnanswered(replyMs: number): void {
    const number = this.get(PENDING);
    if (number < 0) return;
    const askedAt = (this.get(BUSY_UNTIL) - replyMs) as Instant;
    const record = this.record;
    const partner = this.get(PARTNER) as PeerId;
    record.unanswered = [
      ...record.unanswered.slice(1 - MAX_UNANSWERED),
      { number, partner, askedAt },
    ];
  }

  /** Whether it waits for an answer of that peer. */
  asks(peer: PeerId): boolean {
    return this.get(PENDING) >= 0 && peer === this.get(PARTNER);
  }

  /**
   * Whether to accept a later epoch. A node without exchanges for an epoch has slept or just
   * joined, and accepts any. Otherwise two peers must report a distant epoch: merging clusters can
   * do that, and one faulty node cannot.
   */
  acceptsEpoch(epoch: number, from: PeerId): boolean {
    if (this.#isAlone || epoch - this.epoch <= MAX_EPOCHS_AHEAD) return true;
    return this.#isConfirmed(epoch, from);
  }

  /**
   * Goes back to a much earlier epoch if two peers report it, and this node has counted epochs
   * alone.
   */
  rewindsTo(epoch: number, from: PeerId): boolean {
    if (this.epoch - epoch <= MAX_EPOCHS_AHEAD || !this.#isAlone) return false;
    if (!this.#isConfirmed(epoch, from)) return false;
    this.set(WANTED_UNTIL, epoch + this.wanted);
    this.set(EPOCH, epoch);
    this.wait(epoch);
    return true;
  }

  get #isAlone(): boolean {
    return this.get(EXCHANGES) === 0 && this.record.exchangesBefore === 0;
  }

  /** Whether a different peer has reported about the same epoch before. */
  #isConfirmed(epoch: number, from: PeerId): boolean {
    const record = this.record;
    const { claim } = record;
    record.claim = { epoch, from };
    if (claim === undefined || claim.from === from) return false;
    return Math.abs(claim.epoch - epoch) <= MAX_EPOCHS_AHEAD;
  }

  /**
   * Shifts the next cycle. Otherwise two nodes that ask each other at the same time would always
   * collide.
   */
  jitter(offsetMs: number, now: Instant): void {
    this.deadline = Math.max(now + 1, this.deadline + offsetMs) as Instant;
  }

  save(): SavedEpochState {
    const numbers = [...this.numbers.subarray(this.at, this.at + COLUMNS)];
    // These flags depend on the place in the table and on the record, and are derived again.
    numbers[HAS] = (numbers[HAS] as number) & ~(HAS_OWN_ROW | HAS_ROUND_TRIP);
    const { next: _, absent, ...record } = this.record;
    return { numbers, lists: this.lists(), record, absent: absent && [...absent] };
  }

  /** Restores and checks the saved state of a node. */
  restore(node: number, { numbers, lists, record, absent }: SavedEpochState): void {
    this.add(node, record.contribution);
    const name = this.get(NAME);
    const has = this.get(HAS);
    const { next } = this.record;
    this.numbers.set(numbers, this.at);
    this.set(NAME, name);
    this.keep(lists);
    Object.assign(this.record, record, { next, absent: absent && new Set(absent) });
    this.flag(HAS_NEXT, next >= 0);
    this.flag(HAS_OWN_ROW, (has & HAS_OWN_ROW) !== 0);
    this.flag(HAS_ROUND_TRIP, record.roundTripMs > 0);
  }
}
