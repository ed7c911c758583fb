/**
 * A counter that compacts ("folds") old sums into one total, so that exited processes use no
 * memory.
 *
 *     ──────────────────┬───────────────────────────────┬─────────────────▶ when each sum began
 *           folded      │             final             │      open
 *
 * Only the sums of the last 256 processes are open, and take additions. The sums of the last 1,024 are never folded.
 *
 * A process whose sum is final continues with a new sum. All nodes that fold up to the same time
 * therefore compute the same total, without consensus. If they knew different sums, the total with
 * more additions wins.
 * @see docs/protocols/maps.md#counters
 * @module
 */
import { emptiedRow, PNCounter, sumRow } from "../../../crdt/index.ts";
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
 * Former processes whose sums a counter keeps separately. When there are 25% more, the counter
 * compacts the oldest sums into one total.
 */
export const MAX_KEPT_SUMS = 1024;

/**
 * Recent processes are not folded. Their number is limited to this multiple of the kept sums, because clocks can be wrong.
 */
const RECENT = 16;

/** The number of a row that empties a sum is a multiple of this: half of `MAX_LEAP`. Snapshots and other nodes rely on it. */
const EMPTYING_STEP = 0x8000_0000;

/** The effect of adopting a newer total. */
export interface Replacement {
  /** Whether the total differs from the local sums that it replaces. */
  readonly differs: boolean;
  /** Whether it has replaced this replica's open sum. Its latest additions are then missing. */
  readonly hasEndedOwn: boolean;
}

export class FoldingCounter extends PNCounter {
  readonly own: OwnAdditions = new OwnAdditions();
  readonly #kept: number;
  readonly #startTimes = new StartTimes();
  #total = NO_TOTAL;

  /** `kept` is a multiple of 8, and the same on all nodes. */
  constructor(options: CrdtOptions, kept: number = MAX_KEPT_SUMS) {
    super(options);
    this.#kept = kept;
  }

  get total(): Total {
    return this.#total;
  }

  /** An addition of the program. @throws HearsayError `ERR_STATE` */
  addOwn(amount: number, nowMs: number): Delta<number> {
    const delta = this.count(amount, nowMs);
    this.own.added = [this.own.added[0] + 1, this.own.added[1] + amount];
    return delta;
  }

  /** Adds to this replica's open sum, or begins one. @throws HearsayError `ERR_STATE` */
  count(amount: number, nowMs: number): Delta<number> {
    const [own] = this.own.sums;
    if (own !== undefined && this.#isOpen(own)) return this.addTo(own, amount);
    // With a clock that is behind, the new sum must not be final at once.
    const earliest = Math.max(this.#total.before, this.#startTimes.ofLatest(this.#kept / 8) + 1);
    const began = Math.max(Math.floor(nowMs / 1000), earliest);
    const name = sumName(began, this.replica, own === undefined);
    const delta = this.addTo(name, amount);
    this.own.sums = own === undefined ? [name] : [name, own];
    return delta;
  }

  /** The total that would replace the oldest sums, if too many processes began before this time. */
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
   * Replaces old sums by a total. If its own final sums contain more additions, it uses their total instead. Returns `undefined`
   * if it has a better total already.
   */
  fold(total: Total): Replacement | undefined {
    if (compareTotals(total, this.#total) <= 0) return undefined;
    const { before } = total;
    const [own] = this.own.sums;
    const wasOpen = own !== undefined && this.#isOpen(own);
    const whole = this.#totalOf(before, before);
    const final = this.#totalOf(before, Math.min(before, this.#openFrom)) ?? total;
    this.#total = compareTotals(final, total) > 0 ? final : total;
    this.#startTimes.dropBefore(before);
    const keys = Array.from(this.rows(), ({ key }) => key);
    this.forgetWhere(keys, (row) => this.isFolded(row.key) && row.arrived === undefined);
    this.put(sumRow(totalName(this.#total), 1, this.#total.value));
    this.tidySeen();
    const isSame = whole?.additions === 0 || compareTotals(whole ?? NO_TOTAL, this.#total) === 0;
    return { differs: !isSame, hasEndedOwn: wasOpen && !this.#isOpen(own) };
  }

  /** The best total among these rows. */
  totalAmong(rows: readonly Row<number>[]): Total {
    let best = NO_TOTAL;
    for (const row of rows) {
      const total = totalOfRow(row);
      if (total !== undefined && compareTotals(total, best) > 0) best = total;
    }
    return best;
  }

  /** An empty counter like this one. */
  another(): FoldingCounter {
    return new FoldingCounter({ replica: this.replica, limits: this.limits }, this.#kept);
  }

  /**
   * Also removes the folded sums from the seen writes, because their names show that they are
   * folded.
   */
  override tidySeen(): void {
    super.tidySeen();
    for (const [name] of this.seen.inOrder()) {
      if (this.isFolded(name) && !this.holds(name)) this.seen.drop(name);
    }
  }

  override rowsAt(key: string): readonly Row<number>[] {
    return (key === OWN_SUMS ? this.own.sums : [key]).flatMap((name) => super.rowsAt(name));
  }

  /** A total need not contain the latest additions to a sum that it has replaced. */
  override covers(row: Row<number>): boolean {
    return super.covers(row) && (isEmptied(row) || !this.isFolded(row.key));
  }

  /** Also true for an emptied sum that has lost its time, so that it gets a new time. */
  override wasDeleted(row: Row<number>): boolean {
    if (this.isFolded(row.key)) return row.arrived === undefined || !isEmptied(row);
    return beganAt(row.key) === undefined && super.wasDeleted(row);
  }

  override deleteAgain(row: Row<number>, nowMs: number): void {
    if (!this.isFolded(row.key)) return super.deleteAgain(row, nowMs);
    const emptying = emptyingRow(row, nowMs);
    if (emptying !== undefined) this.put(emptying);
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

  /** A total is never changed, and only a row that empties it has a time. */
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

  isFolded(name: string): boolean {
    const total = totalNamed(name);
    if (total !== undefined) return compareTotals(total, this.#total) < 0;
    return (beganAt(name) ?? Infinity) < this.#total.before;
  }

  /** The present total and the sums that began before `until`; `undefined` if that is no safe integer. */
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

function totalOfRow({ key, number, value }: Row<number>): Total | undefined {
  const total = totalNamed(key);
  return number === 1 && total?.value === value ? total : undefined;
}

/** The row that empties a sum; `undefined` if its numbers are used up. */
function emptyingRow(row: Row<number>, nowMs: number): Row<number> | undefined {
  const least = isEmptied(row) ? row.number : row.number + 1;
  const number = Math.ceil(least / EMPTYING_STEP) * EMPTYING_STEP;
  if (number >= Number.MAX_SAFE_INTEGER) return undefined;
  return emptiedRow({ replica: row.key, number, arrived: nowMs });
}

/** 0.1 stripped the times from the rows that it relayed, so the number shows it too. */
function isEmptied({ value, arrived, number }: Row<number>): boolean {
  return value === 0 && (arrived !== undefined || number % EMPTYING_STEP === 0);
}
