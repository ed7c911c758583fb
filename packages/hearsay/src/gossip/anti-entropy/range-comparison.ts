/**
 * Range comparison: two stores compare sums of fingerprints over ranges of key hashes
 * (_positions_). The four strategies differ in how they narrow down a mismatch.
 *
 *     full       sends all entries in several messages, without sums
 *     checksum   sends one sum of all entries, and continues like `full` on a mismatch
 *     merkle     sends the sums of a tree node's children, in as many rounds as there are levels
 *     ranges     sends the sums of `branching` parts with equal counts, and lists the versions
 *                of a part that has at most `listed` entries
 *
 *     sum ──▶  ◀── sums of parts  …  ◀── versions   entries, ask ──▶   ◀── entries
 *
 * Every node can answer every strategy, because each message names its strategy. Parts that do not
 * fit in the answer follow later: their sum is repeated, and the other side continues from there.
 *
 * Nodes that support the compact encoding split `ranges` into parts of equal width, whose bounds
 * need not be sent. They can also keep the questions that do not fit in a `RangeBacklog`, for
 * further messages.
 * @see Demers et al. 1987, section 1.3; DeCandia et al. 2007 (Dynamo), section 4.7; Meyer 2022,
 * Range-based set reconciliation
 * @module
 */
import type { Field } from "../../core/codec/index.ts";
import { DecodeError } from "../../core/kernel/index.ts";
import type { Fingerprint } from "../../core/kernel/index.ts";
import { COMPACT_RANGE_TAG, readCompactRanges, writeCompactRanges } from "./compact-range-wire.ts";
import { readField, writeTagged } from "./wire.ts";
import { POSITIONS } from "./fingerprint-tree.ts";
import { RangeAnswer } from "./range-answer.ts";
import type { RangeStore, RangeBacklog, RangeQuestion } from "./range-answer.ts";
import {
  ALL_POSITIONS,
  RANGE_STRATEGIES,
  RANGE_TAG,
  LISTED_VERSION_BYTES,
  rangeMessageField,
  readVersions,
  versionKey,
} from "./range-wire.ts";
import type { Range, RangeVersions, RangeMessage } from "./range-wire.ts";
import type { StoreTurn } from "./store.ts";
import { FEW_ITEMS, LARGE_STORE_ITEMS, TableCopy } from "./table-copy.ts";

export type RangeStrategy = (typeof RANGE_STRATEGIES)[number];

/** Options of the comparison by ranges. */
export interface RangeOptions {
  /** The base-2 logarithm of the number of children of a node in the Merkle tree, from 1 to 8. */
  readonly fanOutBits: number;
  /** The number of parts into which a range is split, from 2 to 256. */
  readonly branching: number;
  /** A range with at most this many entries is listed instead of summed: 1 to 4096. */
  readonly listed: number;
}

/** The numbers of sums, versions and entries in a message. */
export interface WordCounts {
  /** The number of sums, and of stamps of version vectors. */
  readonly sums: number;
  /** The number of versions that the message lists. */
  readonly listed: number;
  /** The number of versions whose entries the message requests. */
  readonly asked: number;
  readonly entries: number;
}

/**
 * The maximum number of entries of a range that another node may list. For larger ranges, sums are
 * sent. The limit is four times the greatest value of the option `listed`.
 */
const MAX_LISTED = 16_384;

/**
 * The settings for narrow ranges. A narrow range usually has only one difference, which fewer parts
 * and a shorter list can find with fewer bytes. Wide ranges use the options, so that small stores
 * need few round trips.
 */
const NARROW = { width: POSITIONS / 256, branching: 8, listed: 12 } as const;

/** How a range is divided: by the strategy, or `aligned` for the compact encoding. */
type Splitting = RangeStrategy | "aligned";

/** The answer to a message. */
export interface RangeReply {
  readonly payload: Uint8Array | undefined;
  /** Whether this side now has everything that the peer had when the comparison began. */
  readonly isComplete: boolean;
  /** Whether the other side wants the entries of this side. @internal */
  readonly gives: boolean;
  /** The number of items that the message contained. */
  readonly brought: number;
  /** Whether the answer requests anything from the peer. @internal */
  readonly isOpen: boolean;
  /** See `RangeAnswer.share`. @internal */
  readonly share: number;
}

/**
 * Returns whether a range is so wide that checking a single list of its versions would block the
 * peer's event loop.
 */
function isWide({ from, last }: Range): boolean {
  return last - from >= POSITIONS / 16;
}

export class RangeComparison<E> {
  readonly #store: RangeStore<E>;
  readonly #options: RangeOptions;
  readonly #field: Field<RangeMessage<E>>;

  constructor(store: RangeStore<E>, options: RangeOptions) {
    this.#store = store;
    this.#options = options;
    this.#field = rangeMessageField(store.field);
  }

  /**
   * Returns the first message. `gives` and `wants` say whether this side sends and receives
   * entries.
   */
  begin(strategy: RangeStrategy, gives: boolean, wants: boolean, turn: StoreTurn): Uint8Array {
    const answer = this.#answer(strategy, gives, wants, turn);
    if (strategy !== "full") answer.sum(ALL_POSITIONS);
    else {
      // Start at a random position, so that if a round runs out of budget, the next round is likely
      // to start elsewhere.
      const from = this.#store.tree.leafEnd(turn.rng.below(ALL_POSITIONS.last + 1)) - 1;
      const around = [
        { from: from + 1, last: ALL_POSITIONS.last },
        { from: 0, last: from },
      ].filter((range) => range.from <= range.last);
      if (gives) answer.ship(around);
      else answer.later(around);
    }
    return writeTagged(RANGE_TAG, this.#field, answer.toMessage());
  }

  /**
   * Returns the first message of a side that only receives, and already knows that the total sums
   * differ.
   * @internal
   */
  beginPull(turn: StoreTurn): Uint8Array {
    const answer = this.#answer("ranges", false, true, turn);
    this.#split(ALL_POSITIONS, "ranges", answer);
    return writeTagged(RANGE_TAG, this.#field, answer.toMessage());
  }

  /**
   * Merges a message, and returns the answer, or `undefined` to end the comparison.
   * @throws DecodeError
   */
  answer(bytes: Uint8Array, turn: StoreTurn): Uint8Array | undefined {
    return this.reply(bytes, turn).payload;
  }

  /**
   * Like `answer`, but also reports the progress. If `takes` is false, this side requests no
   * entries.
   * @throws DecodeError
   */
  reply(bytes: Uint8Array, turn: StoreTurn, takes = true): RangeReply {
    return this.#reply(readField(this.#field, bytes), turn, takes, false);
  }

  /**
   * Like `reply`, but for a peer that supports the compact encoding. The message includes its tag.
   * If a `backlog` is given, the questions whose answers do not fit stay in the backlog for
   * `proceed`.
   * @throws DecodeError
   * @internal
   */
  replyCompactly(
    message: Uint8Array,
    turn: StoreTurn,
    takes: boolean,
    backlog?: RangeBacklog,
  ): RangeReply {
    if (backlog === undefined) return this.#reply(this.#read(message), turn, takes, true);
    const brought = this.receive(message, turn, takes, backlog);
    const answer = this.#answerBacklog(backlog, turn);
    const payload = answer.isEmpty && backlog.isEmpty ? undefined : this.#write(answer, true);
    const isComplete = answer.wants && !answer.isOpen && backlog.isEmpty;
    const { gives, isOpen, share } = answer;
    return { payload, isComplete, gives, brought, isOpen, share };
  }

  /**
   * Merges the entries of a message, and adds its questions to the backlog. Returns the number of
   * entries.
   * @throws DecodeError
   * @internal
   */
  receive(message: Uint8Array, turn: StoreTurn, takes: boolean, backlog: RangeBacklog): number {
    const received = this.#read(message);
    backlog.gives &&= received.wants;
    backlog.wants &&= received.gives && takes;
    this.#store.takeAll(received.entries, turn);
    const isCopy = this.#beginsCopy(received, backlog);
    backlog.add(this.#questionsOf(isCopy ? { ...received, have: [] } : received));
    return received.entries.length;
  }

  /** Returns the next message, which answers as many questions of the backlog as fit. @internal */
  proceed(backlog: RangeBacklog, turn: StoreTurn): { payload: Uint8Array; share: number } {
    const answer = this.#answerBacklog(backlog, turn);
    return { payload: this.#write(answer, true), share: answer.share };
  }

  /** Counts the contents of a message, without merging them. @throws DecodeError */
  look(bytes: Uint8Array): WordCounts {
    const { sums, have, ask, entries } = readField(this.#field, bytes);
    const count = (lists: readonly RangeVersions[]): number =>
      lists.reduce((sum, { versions }) => sum + (versions?.length ?? 0) / LISTED_VERSION_BYTES, 0);
    const [listed, asked] = [count(have), count(ask)];
    return { sums: sums.length, listed, asked, entries: entries.length };
  }

  /** Reads a message of the strategy `ranges` in either encoding. */
  #read(message: Uint8Array): RangeMessage<E> {
    const { field, compactField = field } = this.#store;
    const bytes = message.subarray(1);
    if (message[0] === COMPACT_RANGE_TAG) return readCompactRanges(bytes, compactField);
    const received = readField(this.#field, bytes);
    if (RANGE_STRATEGIES[received.strategy] === "ranges") return received;
    throw new DecodeError("malformed", "this strategy has no compact encoding");
  }

  #write(answer: RangeAnswer<E>, isCompact: boolean): Uint8Array {
    const { field, compactField = field } = this.#store;
    return isCompact
      ? writeCompactRanges(answer.toMessage(), compactField, answer.reservedBytes)
      : writeTagged(RANGE_TAG, this.#field, answer.toMessage());
  }

  #reply(
    received: RangeMessage<E>,
    turn: StoreTurn,
    takes: boolean,
    isCompact: boolean,
  ): RangeReply {
    const strategy = RANGE_STRATEGIES[received.strategy] as RangeStrategy;
    const answer = this.#answer(strategy, received.wants, received.gives && takes, turn);
    this.#store.takeAll(received.entries, turn);
    if (received.wants) this.#returnWhatTheyLack(received, answer);
    const ships = strategy === "full" || strategy === "checksum";
    const shipped: Range[] = [];
    for (const question of this.#questionsOf(received)) {
      if (ships && question.type === "split") shipped.push(question);
      else {
        const rest = this.#answerQuestion(question, isCompact ? "aligned" : strategy, answer);
        if (rest !== undefined) answer.putOff(rest);
      }
    }
    if (ships) this.#shipOrWait([...shipped, ...received.rest], received, answer);
    const payload = answer.isEmpty ? undefined : this.#write(answer, isCompact);
    const isComplete = answer.wants && !answer.isOpen;
    const { gives, isOpen, share } = answer;
    return { payload, isComplete, gives, brought: received.entries.length, isOpen, share };
  }

  #questionsOf({ ask, have, sums }: RangeMessage<E>): RangeQuestion[] {
    const questions: RangeQuestion[] = [];
    for (const { from, last, versions } of ask)
      questions.push({ type: "ask", from, last, versions });
    for (const { from, last, versions } of have)
      questions.push({ type: "have", from, last, versions });
    for (const { from, last, high, low } of sums) {
      const own = this.#store.tree.sum(from, last + 1);
      if (versionKey(high, low) === versionKey(own.high, own.low)) continue;
      questions.push({ type: "split", from, last, versions: undefined });
    }
    return questions;
  }

  #beginsCopy({ have }: RangeMessage<E>, backlog: RangeBacklog): boolean {
    const { order, tree } = this.#store;
    if (order === undefined || !backlog.gives || backlog.copy !== undefined) return false;
    backlog.copy = TableCopy.of(have, tree.size);
    return backlog.copy !== undefined;
  }

  #continueCopy(copy: TableCopy, backlog: RangeBacklog, answer: RangeAnswer<E>): void {
    const { order, tree } = this.#store;
    // Check only one list per message, because checking a list can scan its whole range.
    const listed = copy.unchecked.shift();
    if (listed !== undefined) this.#askForMissing(listed, readVersions(listed), answer);
    if (answer.gives && order !== undefined && copy.fill(answer, order, tree)) return;
    for (const range of copy.unchecked) answer.putOff(range);
    backlog.copy = undefined;
  }

  #answerBacklog(backlog: RangeBacklog, turn: StoreTurn): RangeAnswer<E> {
    const answer = this.#answer("ranges", backlog.gives, backlog.wants, turn);
    const { copy } = backlog;
    if (copy?.isOutrun === true) {
      backlog.copy = undefined;
      backlog.add(copy.lists.map((list) => ({ ...list, type: "have" })));
    } else if (copy !== undefined) {
      this.#continueCopy(copy, backlog, answer);
      return answer;
    }
    for (let question; (question = backlog.take()) !== undefined;) {
      const rest = this.#answerQuestion(question, "aligned", answer);
      if (rest !== undefined) backlog.add([rest]);
      if (rest !== undefined || !answer.hasCapacity) break;
    }
    return answer;
  }

  /** Answers a question, and returns the part of the question whose answer did not fit. */
  #answerQuestion(
    question: RangeQuestion,
    splitting: Splitting,
    answer: RangeAnswer<E>,
  ): RangeQuestion | undefined {
    if (question.type === "ask") this.#give(question, answer);
    else if (question.type !== "split") return this.#compareVersions(question, answer);
    else if (answer.isFull) return question;
    else this.#split(question, splitting, answer);
    return undefined;
  }

  #answer(
    strategy: RangeStrategy,
    gives: boolean,
    wants: boolean,
    turn: StoreTurn,
  ): RangeAnswer<E> {
    const place = RANGE_STRATEGIES.indexOf(strategy);
    return new RangeAnswer(this.#store, place, gives, wants, turn);
  }

  /**
   * For each range that the peer has sent completely, sends back the entries that are newer on this
   * node or that the peer lacks.
   */
  #returnWhatTheyLack({ whole, entries }: RangeMessage<E>, answer: RangeAnswer<E>): void {
    if (whole.length === 0) return;
    const theirs = new Set<number>();
    for (const entry of entries) {
      const { high, low } = this.#store.versionOf(entry);
      theirs.add(versionKey(high, low));
    }
    for (const range of whole) {
      const end = answer.giveWhere(range, (version) => !theirs.has(version));
      answer.putOff({ from: end, last: range.last });
    }
  }

  #give(asked: RangeVersions, answer: RangeAnswer<E>): void {
    if (answer.sumOf(asked).count > MAX_LISTED) return answer.sum(asked);
    const missing = readVersions(asked);
    const end = answer.giveWhere(asked, (version) => missing.delete(version));
    if (end <= asked.last) answer.sum(asked);
    else if (missing.size > 0) this.#giveReplacement(asked, answer);
  }

  /**
   * Handles a requested item that was replaced after it was listed. Comparing the same range again
   * would never end while both sides keep writing, so the range is narrowed until it contains only
   * the replacement.
   */
  #giveReplacement(range: Range, answer: RangeAnswer<E>): void {
    const parts = this.#equalParts(range, 1);
    if (parts.length > 0) answer.sums(parts, range);
    else if (answer.giveWhere(range, () => true) <= range.last) answer.sum(range);
  }

  /**
   * Answers a list of the peer's versions: requests the versions that this side lacks, and sends
   * the entries that are not in the list.
   */
  #compareVersions(listed: RangeQuestion, answer: RangeAnswer<E>): RangeQuestion | undefined {
    const theirs = readVersions(listed);
    // Add the requests before the entries, because an entry that is sent may be older than the
    // peer's entry, and must not be sent back.
    if (listed.type === "have" && !this.#askForMissing(listed, theirs, answer)) return undefined;
    if (!answer.gives) return undefined;
    const { last, versions, sent = [] } = listed;
    const from = answer.giveWhere(listed, (version) => !theirs.has(version), sent);
    return from > last ? undefined : { type: "rest", from, last, versions, sent };
  }

  /**
   * Requests the listed versions that this side lacks. Returns false if the range must be compared
   * again instead.
   */
  #askForMissing(
    range: Range,
    theirs: ReadonlyMap<number, Fingerprint>,
    answer: RangeAnswer<E>,
  ): boolean {
    if (!answer.wants || theirs.size === 0) return true;
    const missing = answer.missing(range, theirs);
    if (missing === undefined) answer.sum(range);
    else answer.ask(range, missing);
    return missing !== undefined;
  }

  /** Splits a range whose sums differ, to locate the difference. */
  #split(range: Range, splitting: Splitting, answer: RangeAnswer<E>): void {
    const parts = this.#partsOf(range, splitting);
    if (parts.length === 0) answer.list(range);
    else if (splitting !== "aligned" || !this.#awaitsCopy()) answer.sums(parts, range);
    else for (const part of isWide(range) ? parts : [range]) answer.list(part);
  }

  /**
   * Returns whether this store is nearly empty and waits for a large initial sync. A new replica
   * can receive changes before that sync. It then lists their versions, because sums would not make
   * the peer start a `TableCopy`.
   */
  #awaitsCopy(): boolean {
    const { expectedItems = 0, tree } = this.#store;
    return expectedItems > LARGE_STORE_ITEMS && tree.size <= FEW_ITEMS;
  }

  #partsOf(range: Range, splitting: Splitting): Range[] {
    if (splitting === "aligned") return this.#alignedParts(range);
    return splitting === "merkle" ? this.#children(range) : this.#equalParts(range);
  }

  /**
   * Splits a range at multiples of a power of two. The parts have similar counts, because positions
   * are hashes. Returns no parts if the range is small enough to be listed.
   */
  #alignedParts({ from, last }: Range): Range[] {
    const { branching, listed } = last - from < NARROW.width ? NARROW : this.#options;
    if (from >= last || this.#store.tree.sum(from, last + 1).count <= listed) return [];
    let width = 1;
    while (width * branching <= last - from) width *= 2;
    const parts: Range[] = [];
    for (let start = from - (from % width); start <= last; start += width) {
      parts.push({ from: Math.max(from, start), last: Math.min(last, start + width - 1) });
    }
    return parts;
  }

  /** Returns the ranges of a tree node's children, or no ranges for a leaf. */
  #children({ from, last }: Range): Range[] {
    const { leafWidth } = this.#store.tree;
    const width = last + 1 - from;
    if (width <= leafWidth) return [];
    const childWidth = Math.max(leafWidth, Math.ceil(width / (1 << this.#options.fanOutBits)));
    const children: Range[] = [];
    for (let start = from; start <= last; start += childWidth) {
      children.push({ from: start, last: Math.min(last, start + childWidth - 1) });
    }
    return children;
  }

  /**
   * Splits a range into parts with equal item counts. Returns no parts if the range is small enough
   * to be listed.
   */
  #equalParts(range: Range, listed = this.#options.listed): Range[] {
    const { tree } = this.#store;
    const { branching } = this.#options;
    const { count } = tree.sum(range.from, range.last + 1);
    if (count <= listed) return [];
    const before = tree.rankOf(range.from);
    const parts: Range[] = [];
    let from = range.from;
    for (let i = 1; i <= branching; i++) {
      const isLast = i === branching;
      const end = isLast
        ? range.last + 1
        : tree.positionOfRank(before + Math.floor((i * count) / branching));
      if (end <= from) continue;
      parts.push({ from, last: end - 1 });
      from = end;
    }
    // A range whose keys all have the same position cannot be split.
    return parts.length > 1 ? parts : [];
  }

  /**
   * Sends the entries of the ranges, or waits for the peer's entries. Entries flow in one direction
   * first: one side sends them, and the receiving side requests each further message.
   */
  #shipOrWait(ranges: readonly Range[], received: RangeMessage<E>, answer: RangeAnswer<E>): void {
    if (ranges.length === 0) return;
    if (received.wants && received.whole.length === 0) answer.ship(ranges);
    else answer.later(ranges);
  }
}
