/**
 * Stores the state of each aggregate's current epoch as one 128-byte row of a typed array.
 *
 *     row 0   deadline · name · epoch · cycle · weight · mean · square · least · most · …
 *     row 1   …
 *
 *     node 7 ──first──▶ row 9 ──next──▶ row 4      a node's aggregates are a linked list of rows
 *
 * An exchange touches little memory besides two rows. A real node has its own table. A million
 * simulated nodes share one table, so the speed of the simulation depends on cache misses.
 * @module
 */
import { LazyMap, NEVER, NO_PEER } from "../../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../../core/kernel/index.ts";
import type { AggregateResult } from "./aggregate-result.ts";
import type { Contribution } from "./contribution.ts";
import { NO_LISTS } from "./lists.ts";
import type { Lists } from "./lists.ts";

// The columns of a row.
export const DEADLINE = 0;
/** The index of the aggregate's name in `names`. */
export const NAME = 1;
export const EPOCH = 2;
/**
 * The number of cycles that have begun in the epoch; `WAITING` or `ASLEEP` if no epoch is running.
 */
export const CYCLE = 3;
/**
 * `WEIGHT`, `MEAN` and `SQUARE` are estimated means over all participants. `WEIGHT` averages 1 for
 * a node with a value and 0 for any other node, `MEAN` averages the values, and `SQUARE` averages
 * their squares.
 */
export const WEIGHT = 4;
export const MEAN = 5;
export const SQUARE = 6;
export const MIN = 7;
export const MAX = 8;
/** The request number of the pending exchange, or -1 if there is none. */
export const PENDING = 9;
/** The peer of the pending exchange. */
export const PARTNER = 10;
/** The time until which this node waits for the response and refuses other exchanges. */
export const BUSY_UNTIL = 11;
/** The number of exchanges that this node has had in the epoch. */
export const EXCHANGES = 12;
/**
 * The moving average of the squared difference between the two means in an exchange, or -1 before
 * the first exchange.
 */
export const DIFFERENCE = 13;
/** The last epoch whose result some node needs. */
export const WANTED_UNTIL = 14;
/** Flags, such as `HAS_BOUNDS`, that say which other data of the row must be read. */
export const HAS = 15;
export const HAS_BOUNDS = 1;
export const HAS_LISTS = 2;
/** The node has another aggregate. */
export const HAS_NEXT = 4;
/** Some peers are known not to take part in the aggregate. */
export const HAS_ABSENT = 8;
/**
 * The row is the first row of the node that has the same index, so it is found without a lookup.
 */
export const HAS_OWN_ROW = 16;
/** A round trip has taken longer than a cycle. */
export const HAS_ROUND_TRIP = 32;

export const COLUMNS = 16;

/** The node waits for a later epoch. */
export const WAITING = -1;
/** The aggregate is idle until some node needs its result. */
export const ASLEEP = -2;

/** An exchange whose response may still arrive. */
export interface Unanswered {
  readonly number: number;
  readonly partner: PeerId;
  readonly askedAt: Instant;
}

/** The data of a row that is read only about once per epoch. */
export interface EpochRecord {
  contribution: Contribution;
  /** The row of the node's next aggregate, or -1. */
  next: number;
  /** The peers that have reported that they do not take part in the aggregate. */
  absent: Set<PeerId> | undefined;
  beganAt: Instant;
  waitsFor: number;
  /**
   * Whether the epoch wakes other nodes. Such an epoch has no result, because some nodes join it
   * too late.
   */
  wakes: boolean;
  /** The longest recent round-trip time, or 0 unless a round trip has taken longer than a cycle. */
  roundTripMs: number;
  /** The exchanges that were not answered before the next exchange began. */
  unanswered: readonly Unanswered[];
  /** The latest report of a distant epoch, and its sender. */
  claim: { readonly epoch: number; readonly from: PeerId } | undefined;
  exchangesBefore: number;
  /** The result of the last finished epoch. `settledFrom` is the start time of that epoch. */
  settled: AggregateResult | undefined;
  settledFrom: Instant;
  /**
   * The number of nodes that took part in the last finished epoch, or `undefined` without a count.
   */
  size: number | undefined;
}

/** An empty array that all rows share, because most nodes never have an unanswered exchange. */
export const NO_UNANSWERED: readonly Unanswered[] = [];

/** The number of doubles in a 64-byte cache line. */
const CACHE_LINE = 8;
/**
 * The padding that aligns rows to 128 bytes, so that each row fills exactly two cache lines. Large
 * allocations begin 16 bytes into a page.
 */
const BYTES_BEFORE_ROWS = 112;

function rowsOf(count: number): Float64Array {
  const before = count > 1 ? BYTES_BEFORE_ROWS : 0;
  const { BYTES_PER_ELEMENT } = Float64Array;
  const bytes = new ArrayBuffer(before + count * COLUMNS * BYTES_PER_ELEMENT);
  return new Float64Array(bytes, before);
}

export class EpochTable {
  prefetched = false;
  /** All rows. Do not keep a reference: the array is replaced when it grows. */
  numbers: Float64Array;
  readonly lists: Lists[] = [];
  readonly records: EpochRecord[] = [];
  /** The first row of each node, or -1. */
  private firsts: Int32Array;
  private readonly freeRows: number[] = [];
  /**
   * The interned aggregate names. `uses` counts the rows that use each name, and `nameNumbers` maps
   * a name to its index.
   */
  private readonly names: string[] = [];
  private readonly uses: number[] = [];
  private readonly nameNumbers = new LazyMap<string, number>();
  private readonly freeNames: number[] = [];

  /** @param nodes the number of nodes that share the table, each with one initial row */
  constructor(nodes: number) {
    this.numbers = rowsOf(nodes);
    this.firsts = new Int32Array(nodes).fill(-1);
  }

  /** Returns the first row of a node, or -1 if the node has no aggregate. */
  first(node: number): number {
    const has = node * COLUMNS + HAS;
    const { numbers } = this;
    if (has < numbers.length && ((numbers[has] as number) & HAS_OWN_ROW) !== 0) return node;
    return this.firsts[node] ?? -1;
  }

  /**
   * Prefetches the first rows of the given nodes, so that the CPU loads many cache lines in
   * parallel.
   */
  fetch(nodes: Uint32Array, from: number, to: number): void {
    const { numbers } = this;
    let read = 0;
    for (let i = from; i < to; i++) {
      const at = (nodes[i] as number) * COLUMNS;
      if (at < numbers.length)
        read += (numbers[at] as number) + (numbers[at + CACHE_LINE] as number);
    }
    // The result is stored only so that the engine does not optimize the reads away.
    this.prefetched = read !== 0;
  }

  nameOf(number: number): string {
    return this.names[number] as string;
  }

  /** Adds a row for a new aggregate of the node, which starts asleep. */
  add(node: number, contribution: Contribution): number {
    const row = this.freeRows.pop() ?? this.records.length;
    const first = row * COLUMNS;
    if (first >= this.numbers.length) this.#grow();
    const { numbers } = this;
    numbers.fill(0, first, first + COLUMNS);
    numbers[first + DEADLINE] = NEVER;
    numbers[first + NAME] = this.#use(contribution.aggregate);
    numbers[first + CYCLE] = ASLEEP;
    numbers[first + PENDING] = -1;
    numbers[first + PARTNER] = NO_PEER;
    numbers[first + BUSY_UNTIL] = -Infinity;
    numbers[first + DIFFERENCE] = -1;
    this.lists[row] = NO_LISTS;
    const next = this.first(node);
    if (next >= 0) numbers[first + HAS] = HAS_NEXT;
    if (next === node) this.#flag(node, HAS_OWN_ROW, false);
    this.records[row] = {
      contribution,
      next,
      absent: undefined,
      beganAt: 0 as Instant,
      waitsFor: 0,
      wakes: false,
      claim: undefined,
      exchangesBefore: 0,
      roundTripMs: 0,
      unanswered: NO_UNANSWERED,
      settled: undefined,
      settledFrom: 0 as Instant,
      size: undefined,
    };
    this.#setFirst(node, row);
    return row;
  }

  /** Frees a row of the node. */
  delete(node: number, row: number): void {
    const { next } = this.records[row] as EpochRecord;
    let before = this.first(node);
    if (before === row) this.#setFirst(node, next);
    else {
      while ((this.records[before] as EpochRecord).next !== row) {
        before = (this.records[before] as EpochRecord).next;
      }
      (this.records[before] as EpochRecord).next = next;
      if (next < 0) this.#flag(before, HAS_NEXT, false);
    }
    this.numbers[row * COLUMNS + HAS] = 0;
    const number = this.numbers[row * COLUMNS + NAME] as number;
    const uses = (this.uses[number] as number) - 1;
    this.uses[number] = uses;
    if (uses === 0) {
      this.nameNumbers.delete(this.nameOf(number));
      this.freeNames.push(number);
    }
    this.freeRows.push(row);
  }

  #setFirst(node: number, row: number): void {
    if (node >= this.firsts.length) {
      const larger = new Int32Array(2 * (node + 1)).fill(-1);
      larger.set(this.firsts);
      this.firsts = larger;
    }
    this.firsts[node] = row;
    if (row === node) this.#flag(row, HAS_OWN_ROW, true);
  }

  #flag(row: number, bit: number, isSet: boolean): void {
    const at = row * COLUMNS + HAS;
    const has = this.numbers[at] as number;
    this.numbers[at] = isSet ? has | bit : has & ~bit;
  }

  #use(name: string): number {
    const number = this.nameNumbers.get(name) ?? this.freeNames.pop() ?? this.names.length;
    this.names[number] = name;
    this.nameNumbers.set(name, number);
    this.uses[number] = (this.uses[number] ?? 0) + 1;
    return number;
  }

  #grow(): void {
    const larger = rowsOf((2 * this.numbers.length) / COLUMNS);
    larger.set(this.numbers);
    this.numbers = larger;
  }
}
