/**
 * Comparison by ranges of positions: four strategies that differ in what follows when two sums do.
 *
 *     full       no sums: all that is there, piece by piece
 *     checksum   one sum of all; if it differs, as full
 *     merkle     the sums of the children, down the tree: as many rounds as it has levels
 *     ranges     the sums of `branching` parts of equal counts; of a part with `listed` entries or fewer, their versions
 *
 *     sum ──▶  ◀── sums of parts  …  ◀── versions   entries, ask ──▶   ◀── entries
 *
 * Any node answers any of them: the message shows which it is. Parts that do not fit the answer
 * follow later: their sum is repeated, and the other side continues from there.
 * @see Demers et al. 1987, section 1.3; DeCandia et al. 2007 (Dynamo), section 4.7; Meyer 2022,
 * Range-based set reconciliation
 * @module
 */
import type { Field } from "../../../core/codec/index.ts";
import { readField, writeTagged } from "./field-bytes.ts";
import { sameFingerprint } from "./fingerprint.ts";
import { RangeAnswer } from "./range-answer.ts";
import type { RangeStore } from "./range-answer.ts";
import {
  ALL_POSITIONS,
  RANGE_TAG,
  LISTED_VERSION_BYTES,
  rangeMessageField,
  readVersions,
  versionKey,
} from "./range-wire.ts";
import type { Range, RangeSum, RangeVersions, RangeMessage } from "./range-wire.ts";
import type { StoreTurn } from "./store.ts";

export const RANGE_STRATEGIES = ["full", "checksum", "merkle", "ranges"] as const;
export type RangeStrategy = (typeof RANGE_STRATEGIES)[number];

/** Options of the comparison by ranges. */
export interface RangeOptions {
  /** Children of a node of the Merkle tree, as a power of two: 1..8. */
  readonly fanOutBits: number;
  /** Parts into which a range is split: 2..256. */
  readonly branching: number;
  /** Entries of a range whose versions are listed instead of summed: 1..4096. */
  readonly listed: number;
}

/** What a message holds, counted. */
export interface WordCounts {
  /** Sums, and stamps of version vectors. */
  readonly sums: number;
  /** Versions that are sent. */
  readonly listed: number;
  /** Versions whose entries are requested. */
  readonly asked: number;
  readonly entries: number;
}

/**
 * Entries of a range that another node may list. For larger ranges, sums are sent. The limit is
 * four times the greatest value of the option `listed`.
 */
const MAX_LISTED = 16_384;

/** The answer to a message. */
export interface RangeReply {
  readonly words: Uint8Array | undefined;
  /** Whether this side lacks nothing any more that the other one had when the comparison began. */
  readonly isComplete: boolean;
  /** Whether the other side wants the entries of this side. @internal */
  readonly gives: boolean;
  /** Items that the message has brought. */
  readonly brought: number;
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

  /** The first message; `gives` and `wants` are those of this side. */
  begin(strategy: RangeStrategy, gives: boolean, wants: boolean, turn: StoreTurn): Uint8Array {
    const answer = this.#answer(strategy, gives, wants, turn);
    if (strategy !== "full") answer.sum(ALL_POSITIONS);
    else {
      // Where a round ends for lack of room, the next is likely to begin elsewhere.
      const from = this.#store.tree.leafEnd(turn.rng.below(ALL_POSITIONS.last + 1)) - 1;
      const around = [
        { from: from + 1, last: ALL_POSITIONS.last },
        { from: 0, last: from },
      ].filter((range) => range.from <= range.last);
      if (gives) answer.ship(around);
      else answer.later(around);
    }
    return writeTagged(RANGE_TAG, this.#field, answer.words() as RangeMessage<E>);
  }

  /** The first message of a side that only takes, and already knows that the sums of all entries differ. @internal */
  beginPull(turn: StoreTurn): Uint8Array {
    const answer = this.#answer("ranges", false, true, turn);
    this.#split(ALL_POSITIONS, "ranges", answer);
    return writeTagged(RANGE_TAG, this.#field, answer.words() as RangeMessage<E>);
  }

  /** @throws DecodeError */
  answer(bytes: Uint8Array, turn: StoreTurn): Uint8Array | undefined {
    return this.reply(bytes, turn).words;
  }

  /**
   * Without `takes`, this side asks for nothing.
   * @throws DecodeError
   */
  reply(bytes: Uint8Array, turn: StoreTurn, takes = true): RangeReply {
    const whole = readField(this.#field, bytes);
    const heard = takes ? whole : { ...whole, gives: false };
    const strategy = RANGE_STRATEGIES[heard.strategy] as RangeStrategy;
    const answer = this.#answer(strategy, heard.wants, heard.gives, turn);
    this.#store.takeAll(heard.entries, turn);
    if (heard.wants) this.#returnWhatTheyLack(heard, answer);
    for (const asked of heard.ask) this.#give(asked, answer);
    for (const listed of heard.have) this.#compareVersions(listed, heard, answer);
    const differs = (said: RangeSum): boolean => !sameFingerprint(said, answer.sumOf(said));
    if (strategy === "merkle" || strategy === "ranges") {
      for (const said of heard.sums) {
        // If many ranges differ, the answer has room for the parts of only a few.
        if (answer.isFull) answer.putOff(said);
        else if (differs(said)) this.#split(said, strategy, answer);
      }
    } else this.#shipOrWait([...heard.sums.filter(differs), ...heard.rest], heard, answer);
    const reply = answer.words();
    const words = reply === undefined ? undefined : writeTagged(RANGE_TAG, this.#field, reply);
    const isComplete = heard.gives && !answer.isOpen;
    return { words, isComplete, gives: heard.wants, brought: heard.entries.length };
  }

  /** @throws DecodeError */
  look(bytes: Uint8Array): WordCounts {
    const { sums, have, ask, entries } = readField(this.#field, bytes);
    const count = (lists: readonly RangeVersions[]): number =>
      lists.reduce((sum, { versions }) => sum + (versions?.length ?? 0) / LISTED_VERSION_BYTES, 0);
    const [listed, asked] = [count(have), count(ask)];
    return { sums: sums.length, listed, asked, entries: entries.length };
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

  /** Of ranges that were sent completely: entries that are newer here, or missing there. */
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
    // What has taken the place of a missing one since it was listed must not be passed over.
    if (end <= asked.last || missing.size > 0) answer.sum(asked);
  }

  /** The other side has listed its versions: this one asks for those that it lacks, and gives those that are not in the list. */
  #compareVersions(listed: RangeVersions, heard: RangeMessage<E>, answer: RangeAnswer<E>): void {
    const theirs = readVersions(listed);
    if (heard.gives && theirs.size > 0) {
      const missing = answer.missing(listed, theirs);
      if (missing === undefined) return answer.sum(listed);
      // Requests come first: a sent entry may be older than that of the other side, and must not
      // return.
      answer.ask(listed, missing);
    }
    if (!heard.wants) return;
    const end = answer.giveWhere(listed, (version) => !theirs.has(version));
    answer.putOff({ from: end, last: listed.last });
  }

  /** Two sums differ; the parts will show where. */
  #split(range: Range, strategy: RangeStrategy, answer: RangeAnswer<E>): void {
    const parts = strategy === "merkle" ? this.#children(range) : this.#equalParts(range);
    if (parts.length === 0) answer.list(range);
    else answer.sums(parts, range);
  }

  /** Those of a node in the tree; none of a leaf. */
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

  /** Parts of equal counts; none of a range that is listed. */
  #equalParts(range: Range): Range[] {
    const { tree } = this.#store;
    const { branching, listed } = this.#options;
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
    // Keys with the same position cannot be distinguished by it.
    return parts.length > 1 ? parts : [];
  }

  /**
   * Contents go in one direction first: the side that begins sends, and the other says when to
   * continue.
   */
  #shipOrWait(ranges: readonly Range[], heard: RangeMessage<E>, answer: RangeAnswer<E>): void {
    if (ranges.length === 0) return;
    if (heard.wants && heard.whole.length === 0) answer.ship(ranges);
    else answer.later(ranges);
  }
}
