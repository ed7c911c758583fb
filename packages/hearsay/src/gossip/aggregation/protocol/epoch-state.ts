/**
 * The state of one aggregate on one node: its life cycle from epoch to epoch, and the arithmetic of
 * an exchange.
 *
 *     asleep      ── some node wants results ───────────────────▶ waiting
 *     waiting     ── `begin` ───────────────────────────────────▶ exchanging
 *     exchanging  ── the last cycle has passed ─────────────────▶ `settle`, then `begin`
 *     exchanging  ── message from early in a later epoch ───────▶ `settle`, then `begin`
 *     exchanging  ── message from too late in a later epoch ────▶ waiting
 *     exchanging  ── no node wants the next epoch ──────────────▶ asleep
 *
 * After an exchange, both nodes have the mean of their estimates:
 *
 *     initiator                                            receiver
 *     `ask`                 ── exchange: the estimate ──▶  `answer` subtracts half the difference
 *     `take` adds the half  ◀── change: that half ───────
 *
 * The class is a cursor that reads and writes one selected row of the `EpochTable`. A simulation
 * has up to a million rows, so no object is allocated per row.
 * @see Jelasity, Montresor, Babaoglu 2005, section 2
 * @module
 */
import { later, NEVER, NO_PEER } from "../../../core/kernel/index.ts";
import type { Instant, PeerId, PeerSampler, Rng } from "../../../core/kernel/index.ts";
import { forgetSome, presentPartner, remember } from "./absent-peers.ts";
import { MIN_WEIGHT, resultOf } from "./aggregate-result.ts";
import type { AggregateResult } from "./aggregate-result.ts";
import type { AveragingConfig } from "./config.ts";
import type { Contribution } from "./contribution.ts";
import {
  ASLEEP,
  BUSY_UNTIL,
  COLUMNS,
  CYCLE,
  DEADLINE,
  DIFFERENCE,
  EPOCH,
  EXCHANGES,
  HAS,
  HAS_ABSENT,
  HAS_BOUNDS,
  HAS_LISTS,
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
import type { EpochRecord, EpochTable } from "./epoch-table.ts";
import { isValidEstimate, LARGEST_VALUE } from "./limits.ts";
import { addLists, areShares, halfDifference, listsOf, NO_LISTS } from "./lists.ts";
import type { Lists } from "./lists.ts";
import { estimatedSize } from "./peaks.ts";
import { MAX_WANTED } from "./wire.ts";
import type { Exchange, Holding } from "./wire.ts";

/**
 * The number of epochs that a peer may be ahead, so that a forged message cannot exhaust the 2³²
 * epoch numbers. An epoch further ahead is refused (`farAhead`), unless a second peer reports it,
 * or no peer has answered for an epoch. A connected node lags far less.
 */
const MAX_EPOCHS_AHEAD = 1000;
const TWO_32 = 4294967296;
/**
 * The number of exchanges in an epoch for which a late response is still accepted. Beyond the
 * limit, the response to the oldest exchange counts as lost (`notAsked`).
 */
const MAX_UNANSWERED = 8;
/**
 * The number of round trips after which a response counts as lost. The value allows for jitter, and
 * keeps the stall after a loss short.
 */
const TIMEOUT_ROUND_TRIPS = 1.5;
/**
 * The factor by which the longest recent round-trip time decays with each response. The time halves
 * after seven responses.
 */
const ROUND_TRIP_DECAY = 0.9;
/** The relative tolerance of the bounds check. It is well above the rounding errors of an epoch. */
const ROUNDING = 1e-9;

export class EpochState {
  readonly #table: EpochTable;
  #numbers: Float64Array = new Float64Array(0);
  /** The offset of the selected row in `numbers`. */
  #at = 0;
  #row = 0;

  constructor(table: EpochTable) {
    this.#table = table;
  }

  /** Selects a node's first aggregate. Returns false if the node has no aggregate. */
  first(node: number): boolean {
    const row = this.#table.first(node);
    if (row < 0) return false;
    this.#select(row);
    return true;
  }

  /** Selects the node's next aggregate. Returns false if there is none. */
  next(): boolean {
    if ((this.#get(HAS) & HAS_NEXT) === 0) return false;
    this.#select(this.#record.next);
    return true;
  }

  /** Selects the node's aggregate with the given name. Returns false if there is none. */
  find(node: number, aggregate: string): boolean {
    for (let is = this.first(node); is; is = this.next()) {
      if (this.aggregate === aggregate) return true;
    }
    return false;
  }

  delete(node: number): void {
    this.#table.delete(node, this.#row);
  }

  get aggregate(): string {
    return this.#table.nameOf(this.#get(NAME));
  }

  get deadline(): Instant {
    return this.#get(DEADLINE) as Instant;
  }

  set deadline(at: Instant) {
    this.#set(DEADLINE, at);
  }

  get epoch(): number {
    return this.#get(EPOCH);
  }

  /** Adds an aggregate to a node, and selects it. */
  add(node: number, contribution: Contribution): void {
    this.#select(this.#table.add(node, contribution));
    this.contribute(contribution);
  }

  get cycle(): number {
    return Math.max(0, this.#get(CYCLE));
  }

  get isWaiting(): boolean {
    return this.#get(CYCLE) === WAITING;
  }

  get isAsleep(): boolean {
    return this.#get(CYCLE) === ASLEEP;
  }

  get nextEpoch(): number {
    return this.isWaiting ? this.#record.waitsFor : (this.epoch + 1) % TWO_32;
  }

  /**
   * Whether a response is in flight, so that another exchange would overlap with the pending one.
   */
  isBusy(now: Instant): boolean {
    const numbers = this.#numbers;
    const at = this.#at;
    return (numbers[at + PENDING] as number) >= 0 && now < (numbers[at + BUSY_UNTIL] as number);
  }

  /**
   * Whether a request can take the fast path: this node is in the sender's epoch, already wants the
   * requested epochs, is not busy, and knows of no absent peer.
   */
  isOpenFor({ epoch, wanted }: Exchange, now: Instant): boolean {
    const numbers = this.#numbers;
    const at = this.#at;
    if ((numbers[at + EPOCH] as number) !== epoch || (numbers[at + CYCLE] as number) < 0)
      return false;
    if (epoch + wanted > (numbers[at + WANTED_UNTIL] as number)) return false;
    return ((numbers[at + HAS] as number) & HAS_ABSENT) === 0 && !this.isBusy(now);
  }

  contribute(contribution: Contribution): void {
    this.#record.contribution = contribution;
    this.#flag(HAS_BOUNDS, contribution.bounds !== undefined);
  }

  /** Records that some node needs the results up to this epoch. */
  want(epoch: number): void {
    if (epoch > this.#get(WANTED_UNTIL)) this.#set(WANTED_UNTIL, epoch);
  }

  /** The number of further epochs that are requested. */
  get wanted(): number {
    return wantedOf(this.#get(WANTED_UNTIL) - this.#get(EPOCH));
  }

  /** Whether any node needs the next epoch. */
  get isWanted(): boolean {
    return this.#record.contribution.onDemand !== true || this.nextEpoch <= this.#get(WANTED_UNTIL);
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
    const record = this.#record;
    const { value, leads, onDemand } = record.contribution;
    // Use the previous epoch's count as the cluster size, or else the number of known participants.
    const present = peers + 1 - (record.absent?.size ?? 0);
    const isLeader = leads ?? rng.unit() * (record.size ?? present) < leaders;
    const peak = isLeader ? rng.below(TWO_32) : undefined;
    const hasValue = value !== undefined;
    this.#keep(listsOf(peak, quantiles ? value : undefined));
    record.exchangesBefore = this.#get(EXCHANGES);
    record.beganAt = now;
    this.#set(EPOCH, epoch);
    this.#set(CYCLE, cycle);
    this.#set(WEIGHT, hasValue ? 1 : 0);
    this.#set(MEAN, value ?? 0);
    this.#set(SQUARE, hasValue ? value * value : 0);
    this.#set(MIN, value ?? LARGEST_VALUE);
    this.#set(MAX, value ?? -LARGEST_VALUE);
    this.#set(PENDING, -1);
    this.#set(EXCHANGES, 0);
    this.#set(DIFFERENCE, -1);
    record.unanswered = NO_UNANSWERED;
    if (onDemand !== true) this.#set(WANTED_UNTIL, epoch + MAX_WANTED);
    if (record.absent === undefined) return;
    forgetSome(record.absent);
    this.#flag(HAS_ABSENT, record.absent.size > 0);
  }

  wait(epoch: number): void {
    this.#record.waitsFor = epoch % TWO_32;
    this.#set(CYCLE, WAITING);
    this.#set(PENDING, -1);
  }

  sleep(): void {
    this.#set(CYCLE, ASLEEP);
    this.#set(PENDING, -1);
    this.deadline = NEVER;
  }

  /** Marks the current or next epoch as one that wakes other nodes, which join it late. */
  wakeOthers(): void {
    this.#record.wakes = true;
  }

  /** Begins a cycle, and returns its number. */
  advance(): number {
    const cycle = this.#get(CYCLE) + 1;
    this.#set(CYCLE, cycle);
    return cycle;
  }

  /**
   * Ends the epoch. Returns a result only if at least two thirds of the epoch's cycles have run.
   */
  settle(now: Instant, { cycles }: AveragingConfig): AggregateResult | undefined {
    const record = this.#record;
    const { wakes } = record;
    record.wakes = false;
    if (wakes || 3 * this.cycle < 2 * cycles) return undefined;
    record.size = estimatedSize(this.#lists().peaks)?.count;
    record.settled = this.#resultSoFar(now, true);
    record.settledFrom = record.beganAt;
    return record.settled;
  }

  /**
   * Returns the result of the last epoch. Returns the estimate of the current epoch instead if
   * there is no result yet, or if `inProgress` is true.
   */
  result(now: Instant, inProgress: boolean): AggregateResult | undefined {
    const { settled, settledFrom } = this.#record;
    const isRunning = this.#get(CYCLE) >= 0;
    if (isRunning && (inProgress || settled === undefined)) return this.#resultSoFar(now, false);
    return settled && { ...settled, ageMs: Math.max(0, now - settledFrom) };
  }

  #resultSoFar(now: Instant, settled: boolean): AggregateResult | undefined {
    const difference = this.#get(DIFFERENCE);
    return resultOf(this.#message("exchange", 0), {
      aggregate: this.aggregate,
      epoch: this.epoch,
      exchanges: this.#get(EXCHANGES),
      settled,
      ageMs: Math.max(0, now - this.#record.beganAt),
      // The mean squared difference of two random nodes is twice the variance.
      meanError: difference < 0 ? Infinity : Math.sqrt(difference / 2),
    });
  }

  ask(peer: PeerId, { replyMs }: AveragingConfig, now: Instant, rng: Rng): Exchange {
    this.#keepUnanswered(replyMs);
    const number = rng.below(TWO_32);
    this.#set(PENDING, number);
    this.#set(PARTNER, peer);
    this.#set(BUSY_UNTIL, later(now, replyMs));
    return this.#message("exchange", number);
  }

  /** Performs a whole exchange without messages. Returns false if that is not possible. */
  exchange(peer: PeerId, reaches: (peer: PeerId) => boolean, rng: Rng): boolean {
    if (!this.averageDirectly(peer, reaches)) return false;
    // Draw the request number anyway, so that later random numbers are the same as with messages.
    rng.below(TWO_32);
    return true;
  }

  /**
   * Returns a random peer that is not known to be absent, or `undefined` if all peers are absent.
   */
  partner(sampler: PeerSampler, rng: Rng): PeerId | undefined {
    if ((this.#get(HAS) & HAS_ABSENT) === 0) return sampler.sample(1, NO_PEER, rng)[0];
    return presentPartner(this.#record.absent as Set<PeerId>, sampler, rng);
  }

  /** Records whether a peer takes part in the aggregate. */
  setAbsent(peer: PeerId, isAbsent: boolean): void {
    const isAny = (this.#get(HAS) & HAS_ABSENT) !== 0;
    if (!isAbsent && !isAny) return;
    const absent = (this.#record.absent ??= new Set());
    if (isAbsent) remember(absent, peer);
    else absent.delete(peer);
    this.#flag(HAS_ABSENT, absent.size > 0);
  }

  /**
   * Whether the response to the last request may still arrive, judging by recent round-trip times.
   */
  awaitsAnswer({ replyMs }: AveragingConfig, now: Instant): boolean {
    // Check `PENDING` first, because it is in the row. Reading the record would cost a cache miss.
    if (this.#get(PENDING) < 0) return false;
    const { roundTripMs } = this.#record;
    if (roundTripMs === 0) return false;
    return now < this.#get(BUSY_UNTIL) - replyMs + TIMEOUT_ROUND_TRIPS * roundTripMs;
  }

  /**
   * Returns whether the message is a response, possibly a late one, to a request of this node. If
   * so, closes that exchange.
   */
  matchAnswer(
    { number, epoch }: Exchange,
    from: PeerId,
    { intervalMs, replyMs }: AveragingConfig,
    now: Instant,
  ): boolean {
    if (epoch !== this.#get(EPOCH)) return false;
    if (number === this.#get(PENDING) && from === this.#get(PARTNER)) {
      this.giveUp();
      this.#measure(now - (this.#get(BUSY_UNTIL) - replyMs), intervalMs);
      return true;
    }
    const record = this.#record;
    const late = record.unanswered.find((one) => one.number === number && one.partner === from);
    if (late === undefined) return false;
    record.unanswered = record.unanswered.filter((one) => one !== late);
    this.#measure(now - late.askedAt, intervalMs);
    return true;
  }

  /** Tracks the round-trip time, but only while it is longer than a cycle. */
  #measure(ms: number, intervalMs: number): void {
    if (ms <= intervalMs && (this.#get(HAS) & HAS_ROUND_TRIP) === 0) return;
    const record = this.#record;
    const longest = Math.max(ms, record.roundTripMs * ROUND_TRIP_DECAY);
    record.roundTripMs = longest > intervalMs ? longest : 0;
    this.#flag(HAS_ROUND_TRIP, longest > intervalMs);
  }

  #keepUnanswered(replyMs: number): void {
    const number = this.#get(PENDING);
    if (number < 0) return;
    const askedAt = (this.#get(BUSY_UNTIL) - replyMs) as Instant;
    const record = this.#record;
    const partner = this.#get(PARTNER) as PeerId;
    record.unanswered = [
      ...record.unanswered.slice(1 - MAX_UNANSWERED),
      { number, partner, askedAt },
    ];
  }

  /**
   * Whether this node and a peer have sent each other requests concurrently, and this node's
   * request wins. If both nodes answered, they would swap their estimates instead of averaging
   * them.
   */
  outranks({ number }: Exchange, from: PeerId): boolean {
    return this.asks(from) && this.#get(PENDING) > number;
  }

  /** Whether this node is waiting for a response from the given peer. */
  asks(peer: PeerId): boolean {
    return this.#get(PENDING) >= 0 && peer === this.#get(PARTNER);
  }

  /**
   * Whether to accept a later epoch. A node that has had no exchanges for an epoch has been asleep
   * or has just joined, and accepts any epoch. Otherwise two peers must report a distant epoch.
   * That happens when clusters merge, but a single faulty node cannot cause it.
   */
  acceptsEpoch(epoch: number, from: PeerId): boolean {
    if (this.#isAlone || epoch - this.epoch <= MAX_EPOCHS_AHEAD) return true;
    return this.#isConfirmed(epoch, from);
  }

  /**
   * Goes back to a much earlier epoch if two peers report that epoch, and this node has been
   * advancing its epoch without any exchanges. Returns whether it went back.
   */
  rewindsTo(epoch: number, from: PeerId): boolean {
    if (this.epoch - epoch <= MAX_EPOCHS_AHEAD || !this.#isAlone) return false;
    if (!this.#isConfirmed(epoch, from)) return false;
    this.#set(WANTED_UNTIL, epoch + this.wanted);
    this.#set(EPOCH, epoch);
    this.wait(epoch);
    return true;
  }

  get #isAlone(): boolean {
    return this.#get(EXCHANGES) === 0 && this.#record.exchangesBefore === 0;
  }

  /** Whether a different peer has already reported approximately the same epoch. */
  #isConfirmed(epoch: number, from: PeerId): boolean {
    const record = this.#record;
    const { claim } = record;
    record.claim = { epoch, from };
    if (claim === undefined || claim.from === from) return false;
    return Math.abs(claim.epoch - epoch) <= MAX_EPOCHS_AHEAD;
  }

  /**
   * Shifts the next cycle. Otherwise two nodes that send each other requests at the same time would
   * collide in every cycle.
   */
  jitter(offsetMs: number, now: Instant): void {
    this.deadline = Math.max(now + 1, this.deadline + offsetMs) as Instant;
  }

  /** The mean of the values, or `undefined` before any value has reached this node. */
  get mean(): number | undefined {
    const weight = this.#get(WEIGHT);
    return weight > MIN_WEIGHT ? this.#get(MEAN) / weight : undefined;
  }

  /** Stops waiting for the response to the pending exchange. */
  giveUp(): void {
    this.#set(PENDING, -1);
  }

  /** Whether a received estimate is valid and within the application's bounds. */
  accepts({ weight, mean, square, least, most }: Holding): boolean {
    return this.#accepts(weight, mean, square, least, most);
  }

  #accepts(weight: number, mean: number, square: number, min: number, max: number): boolean {
    if (!isValidEstimate(weight, mean, square, min, max)) return false;
    if ((this.#get(HAS) & HAS_BOUNDS) === 0) return true;
    const [low, high] = this.#record.contribution.bounds as readonly [number, number];
    const slack = ROUNDING * (Math.abs(low) + Math.abs(high));
    const isWithin = mean >= low * weight - slack && mean <= high * weight + slack;
    return isWithin && (min > max || (min >= low && max <= high));
  }

  /**
   * Averages this node's estimate with the estimate in a request. Returns the change for the
   * requester, or `undefined` if the result would be invalid.
   */
  answer(message: Exchange): Exchange | undefined {
    const lists = this.#lists();
    const change = halfDifference(lists, message);
    if (change !== NO_LISTS) {
      const left = addLists(lists, change, -1);
      if (!areShares(change) || !areShares(left)) return undefined;
      this.#keep(left);
    }
    const numbers = this.#numbers;
    const at = this.#at;
    const weight = (numbers[at + WEIGHT] as number) - message.weight;
    const mean = (numbers[at + MEAN] as number) - message.mean;
    const square = (numbers[at + SQUARE] as number) - message.square;
    this.#recordDifference(at, message.mean, message.weight);
    numbers[at + WEIGHT] = (numbers[at + WEIGHT] as number) - weight / 2;
    numbers[at + MEAN] = (numbers[at + MEAN] as number) - mean / 2;
    numbers[at + SQUARE] = (numbers[at + SQUARE] as number) - square / 2;
    if (message.least < (numbers[at + MIN] as number)) numbers[at + MIN] = message.least;
    if (message.most > (numbers[at + MAX] as number)) numbers[at + MAX] = message.most;
    return this.#write("change", message.number, weight / 2, mean / 2, square / 2, change);
  }

  /** Applies a response. Returns false, and changes nothing, if the result would be invalid. */
  take(change: Exchange): boolean {
    const numbers = this.#numbers;
    const at = this.#at;
    const weight = (numbers[at + WEIGHT] as number) + change.weight;
    const mean = (numbers[at + MEAN] as number) + change.mean;
    // After overlapping exchanges, the mean square can be negative for a while. Clamp it, so that
    // the mean is still accepted.
    const square = Math.max(0, (numbers[at + SQUARE] as number) + change.square);
    const min = Math.min(numbers[at + MIN] as number, change.least);
    const max = Math.max(numbers[at + MAX] as number, change.most);
    const lists = addLists(this.#lists(), change, 1);
    if (!this.#accepts(weight, mean, square, min, max) || !areShares(lists)) return false;
    this.#recordDifference(this.#at, mean + change.mean, weight + change.weight);
    numbers[at + WEIGHT] = weight;
    numbers[at + MEAN] = mean;
    numbers[at + SQUARE] = square;
    numbers[at + MIN] = min;
    numbers[at + MAX] = max;
    this.#keep(lists);
    return true;
  }

  /**
   * Has exactly the effect of `answer` and `take` on two nodes, but without messages, to speed up
   * large simulations. It handles only the common case: both nodes are idle and in the same epoch,
   * and each has one aggregate without lists.
   * @param reaches Returns whether messages to the other node arrive. It is called only if all
   * other conditions hold.
   */
  averageDirectly(other: PeerId, reaches: (other: PeerId) => boolean): boolean {
    const numbers = this.#numbers;
    const a = this.#at;
    const b = other * COLUMNS;
    if (numbers[a + HAS] !== HAS_OWN_ROW || numbers[b + HAS] !== HAS_OWN_ROW) return false;
    const epoch = numbers[a + EPOCH] as number;
    if (numbers[b + EPOCH] !== epoch || numbers[b + NAME] !== numbers[a + NAME]) return false;
    if ((numbers[b + CYCLE] as number) < 0) return false;
    if ((numbers[a + PENDING] as number) >= 0 || (numbers[b + PENDING] as number) >= 0)
      return false;
    const wanted = wantedOf((numbers[a + WANTED_UNTIL] as number) - epoch);
    if (epoch + wanted > (numbers[b + WANTED_UNTIL] as number)) return false;
    const weight = numbers[a + WEIGHT] as number;
    const mean = numbers[a + MEAN] as number;
    const square = numbers[a + SQUARE] as number;
    const min = Math.min(numbers[a + MIN] as number, numbers[b + MIN] as number);
    const max = Math.max(numbers[a + MAX] as number, numbers[b + MAX] as number);
    const weightChange = ((numbers[b + WEIGHT] as number) - weight) / 2;
    const meanChange = ((numbers[b + MEAN] as number) - mean) / 2;
    const squareChange = ((numbers[b + SQUARE] as number) - square) / 2;
    const newWeight = weight + weightChange;
    const newMean = mean + meanChange;
    const newSquare = Math.max(0, square + squareChange);
    const isSound =
      isValidEstimate(
        weight,
        mean,
        square,
        numbers[a + MIN] as number,
        numbers[a + MAX] as number,
      ) && isValidEstimate(newWeight, newMean, newSquare, min, max);
    if (!isSound || !reaches(other)) return false;
    this.#recordDifference(b, mean, weight);
    numbers[b + WEIGHT] = (numbers[b + WEIGHT] as number) - weightChange;
    numbers[b + MEAN] = (numbers[b + MEAN] as number) - meanChange;
    numbers[b + SQUARE] = (numbers[b + SQUARE] as number) - squareChange;
    numbers[b + MIN] = min;
    numbers[b + MAX] = max;
    this.#recordDifference(a, newMean + meanChange, newWeight + weightChange);
    numbers[a + WEIGHT] = newWeight;
    numbers[a + MEAN] = newMean;
    numbers[a + SQUARE] = newSquare;
    numbers[a + MIN] = min;
    numbers[a + MAX] = max;
    return true;
  }

  /** Records how much a peer's mean differs from the mean in the row at offset `at`. */
  #recordDifference(at: number, mean: number, weight: number): void {
    const numbers = this.#numbers;
    numbers[at + EXCHANGES] = (numbers[at + EXCHANGES] as number) + 1;
    const ours = numbers[at + WEIGHT] as number;
    // A node that no value has reached yet has no mean.
    if (!(weight > 0 && ours > 0)) return;
    const off = mean / weight - (numbers[at + MEAN] as number) / ours;
    const before = numbers[at + DIFFERENCE] as number;
    numbers[at + DIFFERENCE] = before < 0 ? off * off : (before + off * off) / 2;
  }

  #message(type: Exchange["type"], number: number): Exchange {
    const numbers = this.#numbers;
    const at = this.#at;
    return this.#write(
      type,
      number,
      numbers[at + WEIGHT] as number,
      numbers[at + MEAN] as number,
      numbers[at + SQUARE] as number,
      this.#lists(),
    );
  }

  /** Builds a message field by field, because a spread would cost more than the exchange itself. */
  #write(
    type: Exchange["type"],
    number: number,
    weight: number,
    mean: number,
    square: number,
    { peaks, level, buckets }: Lists,
  ): Exchange {
    const numbers = this.#numbers;
    const at = this.#at;
    const epoch = numbers[at + EPOCH] as number;
    return {
      type,
      aggregate: this.#table.nameOf(numbers[at + NAME] as number),
      number,
      epoch,
      cycle: Math.max(0, numbers[at + CYCLE] as number),
      wanted: wantedOf((numbers[at + WANTED_UNTIL] as number) - epoch),
      weight,
      mean,
      square,
      least: numbers[at + MIN] as number,
      most: numbers[at + MAX] as number,
      peaks,
      level,
      buckets,
    };
  }

  #select(row: number): void {
    this.#row = row;
    this.#at = row * COLUMNS;
    this.#numbers = this.#table.numbers;
  }

  get #record(): EpochRecord {
    return this.#table.records[this.#row] as EpochRecord;
  }

  #lists(): Lists {
    if ((this.#get(HAS) & HAS_LISTS) === 0) return NO_LISTS;
    return this.#table.lists[this.#row] as Lists;
  }

  #keep(lists: Lists): void {
    if (lists === NO_LISTS && (this.#get(HAS) & HAS_LISTS) === 0) return;
    this.#flag(HAS_LISTS, lists !== NO_LISTS);
    this.#table.lists[this.#row] = lists;
  }

  #flag(bit: number, isSet: boolean): void {
    const has = this.#get(HAS);
    this.#set(HAS, isSet ? has | bit : has & ~bit);
  }

  #get(column: number): number {
    return this.#numbers[this.#at + column] as number;
  }

  #set(column: number, value: number): void {
    this.#numbers[this.#at + column] = value;
  }
}

/** Clamps a number of further epochs to the range that a message may request. */
function wantedOf(epochs: number): number {
  return Math.min(MAX_WANTED, Math.max(0, epochs));
}
