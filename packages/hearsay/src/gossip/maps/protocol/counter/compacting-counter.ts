/**
 * A counter that compacts old sums into one total, so that exited processes use no
 * memory.
 *
 *     ──────────────────┬───────────────────────────────┬─────────────────▶ when each sum began
 *           compacted   │             final             │      open
 *
 * Only the sums of the last 256 processes are open, which means that they accept additions. The
 * sums of the last 1,024 processes are never compacted.
 *
 * A process whose sum is final continues with a new sum. All nodes that compact up to the same time
 * therefore compute the same total, without consensus. If the nodes knew different sums, the total
 * with more additions wins.
 * @see docs/protocols/maps.md#counters
 * @module
 */
import { DotSet, emptiedRow, PNCounter, sumRow } from "../../../crdt/index.ts";
import type { CrdtOptions, Delta, RefusalReason, Row } from "../../../crdt/index.ts";
import { OWN_SUMS } from "../map-events.ts";
import { StartTimes } from "./start-times.ts";
import { OwnAdditions } from "./own-additions.ts";
import {
  beganAt,
  compareTotals,
  isFirstSum,
  NO_TOTAL,
  sumName,
  totalName,
  totalNamed,
} from "./sum-names.ts";
import type { Total } from "./sum-names.ts";

/**
 * The maximum number of former processes whose sums a counter keeps separately. When there are 25%
 * more, the counter compacts the oldest sums into one total.
 */
export const MAX_KEPT_SUMS = 1024;

/**
 * The sums of recent processes are not compacted. Because clocks can be wrong, their number is
 * limited to this multiple of the kept sums.
 */
const RECENT = 16;

/**
 * A row that empties a sum has a sequence number that is a multiple of this value, which is half of
 * `MAX_LEAP`. Snapshots and other nodes rely on the value.
 */
const EMPTYING_STEP = 0x8000_0000;

/**
 * The name of the emptied sum that marks a destruction. Its sequence number is a time in seconds
 * since 1970, and all sums that began earlier are destroyed.
 */
export const MARKER = "!";

/** The effect of adopting a newer total. */
export interface Replacement {
  /** Whether the total differs from the local sums that it replaces. */
  readonly differs: boolean;
  /**
   * Whether the total has replaced this replica's open sum. In that case, the replica's latest
   * additions are missing from the total.
   */
  readonly hasEndedOwn: boolean;
}

export class CompactingCounter extends PNCounter {
  readonly own: OwnAdditions = new OwnAdditions();
  readonly #kept: number;
  readonly #startTimes = new StartTimes();
  #total = NO_TOTAL;

  /** `kept` must be a multiple of 8, and the same on all nodes. */
  constructor(options: CrdtOptions, kept: number = MAX_KEPT_SUMS) {
    super(options);
    this.#kept = kept;
  }

  get total(): Total {
    return this.#total;
  }

  /** Applies and records an addition made by the application. @throws HearsayError `ERR_STATE` */
  addOwn(amount: number, nowMs: number): Delta<number> {
    const delta = this.count(amount, nowMs);
    this.own.added = [this.own.added[0] + 1, this.own.added[1] + amount];
    return delta;
  }

  /** Adds to this replica's open sum, or starts a new sum. @throws HearsayError `ERR_STATE` */
  count(amount: number, nowMs: number): Delta<number> {
    const [own] = this.own.sums;
    const row = own === undefined ? undefined : this.row(own);
    if (row !== undefined && !isEmptied(row) && this.#isOpen(row.key))
      return this.addTo(row.key, amount);
    // Even if this node's clock is behind, the new sum must not be final from the start.
    const earliest = Math.max(this.#total.before, this.#startTimes.ofLatest(this.#kept / 8) + 1);
    const began = Math.max(Math.floor(nowMs / 1000), earliest, this.#destroyedBefore);
    const name = sumName(began, this.replica, own === undefined);
    const delta = this.addTo(name, amount);
    this.own.sums = own === undefined ? [name] : [name, own];
    return delta;
  }

  /** Whether any sum or total is not 0. */
  get hasValues(): boolean {
    for (const { value } of this.rows()) if (value !== 0) return true;
    return false;
  }

  /**
   * Empties all sums, and writes the marker that empties the sums of unreachable nodes. Returns the
   * marker's delta, and the names of the other rows that have changed.
   */
  destroy(nowMs: number): { delta: Delta<number>; changed: string[] } {
    // A total cannot be emptied, because later totals build on it. A total of 0 replaces it.
    const whole = this.#totalOf(this.#total.before + 1, this.#total.before + 1);
    if (this.#total.value !== 0 && whole !== undefined) this.compact(zeroed(whole));
    const sums = [...this.rows()].filter((row) => !isEmptied(row));
    for (const row of sums) if (totalNamed(row.key) === undefined) this.#empty(row, nowMs);
    const number = Math.max(Math.floor(nowMs / 1000), this.#destroyedBefore) + 1;
    const marker = emptiedRow({ replica: MARKER, number, arrived: nowMs });
    this.put(marker);
    const delta = { context: DotSet.of([marker]).toRuns(), rows: [marker], floor: 0 };
    return { delta, changed: sums.map(({ key }) => key) };
  }

  /** Empties the destroyed sums after a merge that has changed these rows, and returns `changed`. */
  emptyDestroyed(changed: readonly string[], nowMs: number): readonly string[] {
    const before = this.#destroyedBefore;
    if (before === 0) return changed;
    const rows = changed.includes(MARKER)
      ? [...this.rows()]
      : changed.flatMap((name) => this.rowsAt(name));
    for (const row of rows) {
      // A sum is emptied only once, so the later additions in a snapshot of 0.8 still count.
      const isOld = row.number < EMPTYING_STEP && (beganAt(row.key) ?? Infinity) < before;
      if (isOld) this.#empty(row, nowMs);
    }
    return changed;
  }

  get #destroyedBefore(): number {
    return this.row(MARKER)?.number ?? 0;
  }

  #empty(row: Row<number>, nowMs: number): void {
    const emptying = emptyingRow(row, nowMs);
    if (emptying !== undefined) this.put(emptying);
  }

  /**
   * Returns the total that would replace the oldest sums, if too many processes started before
   * `beforeMs`.
   */
  dueTotal(beforeMs: number): Total | undefined {
    const time = Math.max(
      Math.floor(beforeMs / 1000),
      this.#startTimes.ofLatest(RECENT * this.#kept),
    );
    if (this.#startTimes.countBefore(time) < this.#kept + this.#kept / 4) return undefined;
    const before = this.#startTimes.ofLatest(this.#kept, time);
    return before > this.#total.before ? this.#totalOf(before, before) : undefined;
  }

  /**
   * Replaces old sums with a total. If the counter's own final sums contain more additions, their
   * total is used instead. Returns `undefined` if the counter already has an equal or better total.
   */
  compact(total: Total): Replacement | undefined {
    if (compareTotals(total, this.#total) <= 0) return undefined;
    const { before } = total;
    const [own] = this.own.sums;
    const wasOpen = own !== undefined && this.#isOpen(own);
    const whole = this.#totalOf(before, before);
    const final = this.#totalOf(before, Math.min(before, this.#openFrom)) ?? total;
    this.#total = compareTotals(final, total) > 0 ? final : total;
    this.#startTimes.dropBefore(before);
    const keys = Array.from(this.rows(), ({ key }) => key);
    this.forgetWhere(keys, (row) => this.isCompacted(row.key) && row.arrived === undefined);
    this.put(sumRow(totalName(this.#total), 1, this.#total.value));
    this.tidySeen();
    const isSame = whole?.additions === 0 || compareTotals(whole ?? NO_TOTAL, this.#total) === 0;
    const isDestroyed = whole !== undefined && compareTotals(zeroed(whole), this.#total) === 0;
    return { differs: !isSame && !isDestroyed, hasEndedOwn: wasOpen && !this.#isOpen(own) };
  }

  /** Returns the best total among these rows, according to `compareTotals`. */
  totalAmong(rows: readonly Row<number>[]): Total {
    let best = NO_TOTAL;
    for (const row of rows) {
      const total = totalOfRow(row);
      if (total !== undefined && compareTotals(total, best) > 0) best = total;
    }
    return best;
  }

  /** Creates an empty counter with the same options. */
  another(): CompactingCounter {
    return new CompactingCounter({ replica: this.replica, limits: this.limits }, this.#kept);
  }

  /**
   * Also removes the compacted sums from the seen writes, because their names show that they are
   * compacted.
   */
  override tidySeen(): void {
    super.tidySeen();
    for (const [name] of this.seen.inOrder()) {
      if (this.isCompacted(name) && !this.holds(name)) this.seen.drop(name);
    }
  }

  override rowsAt(key: string): readonly Row<number>[] {
    return (key === OWN_SUMS ? this.own.sums : [key]).flatMap((name) => super.rowsAt(name));
  }

  /**
   * A compacted sum does not count as covered, because the total may lack the latest additions to
   * it.
   */
  override covers(row: Row<number>): boolean {
    return super.covers(row) && (isEmptied(row) || !this.isCompacted(row.key));
  }

  /** Also returns true for an emptied sum without a timestamp, so that it gets a new timestamp. */
  override wasDeleted(row: Row<number>): boolean {
    if (this.isCompacted(row.key)) return row.arrived === undefined || !isEmptied(row);
    return beganAt(row.key) === undefined && super.wasDeleted(row);
  }

  override deleteAgain(row: Row<number>, nowMs: number): void {
    if (!this.isCompacted(row.key)) return super.deleteAgain(row, nowMs);
    this.#empty(row, nowMs);
  }

  override restore(saved: Delta<number>): void {
    this.#total = this.totalAmong(saved.rows);
    super.restore(saved);
  }

  protected override replaced(known: Row<number> | undefined, row: Row<number> | undefined): void {
    super.replaced(known, row);
    if (known !== undefined || row === undefined || !isFirstSum(row.key)) return;
    const began = beganAt(row.key);
    if (began !== undefined && began >= this.#total.before) this.#startTimes.add(began);
  }

  /**
   * Also refuses ill-formed rows: a total never changes, and only a row that empties a sum or a
   * total has an `arrived` timestamp.
   */
  protected override refusal(row: Row<number>): RefusalReason | undefined {
    const isTotal = totalNamed(row.key) !== undefined;
    if (!isTotal && beganAt(row.key) === undefined) return super.refusal(row);
    const isPlain = row.arrived === undefined && (!isTotal || totalOfRow(row) !== undefined);
    return isPlain || isEmptied(row) ? super.refusal(row) : "illFormed";
  }

  /** Sums that began before this time are final. */
  get #openFrom(): number {
    return this.#startTimes.ofLatest(this.#kept / 4);
  }

  #isOpen(name: string): boolean {
    return (beganAt(name) ?? 0) >= Math.max(this.#openFrom, this.#total.before);
  }

  isCompacted(name: string): boolean {
    const total = totalNamed(name);
    if (total !== undefined) return compareTotals(total, this.#total) < 0;
    return (beganAt(name) ?? Infinity) < this.#total.before;
  }

  /**
   * Adds the sums that began before `until` to the current total. Returns `undefined` if the result
   * is not a safe integer.
   */
  #totalOf(before: number, until: number): Total | undefined {
    let { additions } = this.#total;
    let sum = BigInt(this.#total.value);
    for (const row of this.rows()) {
      if ((beganAt(row.key) ?? Infinity) >= until || isEmptied(row)) continue;
      additions = Math.min(additions + row.number, Number.MAX_SAFE_INTEGER);
      sum += BigInt(row.value ?? 0);
    }
    const value = Number(sum);
    return Number.isSafeInteger(value) ? { before, additions, value } : undefined;
  }
}

/** Returns the total of 0 that replaces a destroyed total. */
function zeroed({ before, additions }: Total): Total {
  return { before, additions: Math.min(additions + 1, Number.MAX_SAFE_INTEGER), value: 0 };
}

function totalOfRow({ key, number, value }: Row<number>): Total | undefined {
  const total = totalNamed(key);
  return number === 1 && total?.value === value ? total : undefined;
}

/**
 * Creates the row that empties a sum. Returns `undefined` if the sum's sequence numbers are used
 * up.
 */
function emptyingRow(row: Row<number>, nowMs: number): Row<number> | undefined {
  const min = isEmptied(row) ? row.number : row.number + 1;
  const number = Math.ceil(min / EMPTYING_STEP) * EMPTYING_STEP;
  if (number >= Number.MAX_SAFE_INTEGER) return undefined;
  return emptiedRow({ replica: row.key, number, arrived: nowMs });
}

/**
 * The sequence number also marks a row as emptied, because rows in a snapshot of version 0.1 can
 * lack their timestamps.
 */
function isEmptied({ value, arrived, number }: Row<number>): boolean {
  return value === 0 && (arrived !== undefined || number % EMPTYING_STEP === 0);
}
