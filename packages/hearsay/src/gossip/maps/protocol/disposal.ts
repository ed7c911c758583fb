/**
 * Drops expired rows that need no tombstone, so that the memory use of a map is proportional to its
 * live keys.
 *
 *     written ── value ── expires ── tombstone, for a minute ── dropped without a trace
 *
 * A row is dropped only if it has the flag `isDisposable`, which means that every older value that
 * the row hides has expired too. The flag is replicated with the row, so all replicas drop the same
 * rows. A replica that knows of a longer-lived value clears the flag. The other replicas then fetch
 * the row again, and keep it for `forgetAfterMs` like any other tombstone.
 *
 * A writer cannot know of an older value on the other side of a partition. In a last-writer-wins
 * map, it therefore sets the flag only if the map has no capacity for the row's tombstone
 * (`MapBudget.canKeepExpiry`).
 * @see docs/protocols/maps.md#expired-keys
 * @module
 */
import { SlotDeadlines } from "../../crdt/index.ts";
import type { PackedRows, Row } from "../../crdt/index.ts";
import { Deadlines, MINUTE_MS } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { dueAt } from "./expiries.ts";
import type { SharedCrdt } from "./kinds/map-kind.ts";

/**
 * Rows that expire within the same period of this length are dropped together, so that the
 * replicas' fingerprints are equal between the drops.
 */
const PERIOD_MS = 10_000;
/** A step that drops this many rows takes a few milliseconds. */
const STEP_ROWS = 1024;

export class Disposal {
  readonly #packed: PackedRows | undefined;
  /**
   * The disposable tombstones, ordered by expiry. `#slots` holds packed rows, and `#rows` holds
   * rows that are objects.
   */
  #slots: SlotDeadlines | undefined;
  #rows: Deadlines<Row<unknown>> | undefined;
  /**
   * The delay between expiry and removal. It is at least the tolerated clock skew, so that a row
   * has expired on all replicas before any replica drops it.
   */
  readonly #graceMs: number;
  /** Disposable rows that expired at or before this time are dropped. */
  private untilMs = 0;
  /** The latest expiry of a dropped row. */
  private droppedMs = 0;

  constructor(packed: PackedRows | undefined, maxDriftMs: number) {
    this.#packed = packed;
    this.#graceMs = Math.max(MINUTE_MS, maxDriftMs);
  }

  /** Whether rows are due that `advance` has not dropped yet. */
  get isActive(): boolean {
    return this.#next <= this.untilMs;
  }

  get #next(): number {
    return (this.#slots ?? this.#rows)?.next ?? Infinity;
  }

  /** Whether this row is due to be dropped, on this replica as on all others. */
  isDue({ isDisposable, expires = Infinity }: Row<unknown>): boolean {
    return isDisposable === true && expires <= this.untilMs;
  }

  /**
   * Whether this replica may lack a row because it has dropped the row. Such a row can still be
   * live if the clock was wrong at that time.
   */
  mayHaveDropped({ expires = Infinity }: Row<unknown>): boolean {
    return expires <= this.droppedMs;
  }

  added(row: Row<unknown>): void {
    const at = row.isDisposable === true ? dueAt(row) : undefined;
    if (at === undefined) return;
    if (this.#packed) (this.#slots ??= new SlotDeadlines()).set(this.#packed.changedSlot, at);
    else (this.#rows ??= new Deadlines()).set(row, at as Instant);
  }

  removed(row: Row<unknown>): void {
    if (this.#packed) this.#slots?.set(this.#packed.changedSlot, undefined);
    else this.#rows?.delete(row);
  }

  /**
   * Drops the next rows that are due at the cluster time `nowMs`. `peerMs` is the time of a replica
   * that is about to compare its rows. That time is used if it is later, because otherwise the
   * replica would receive the rows that it has already dropped again in each round.
   */
  advance(map: SharedCrdt, nowMs: number, peerMs = 0): void {
    const isPeerAhead = peerMs > nowMs && peerMs <= nowMs + this.#graceMs;
    const dueMs = (isPeerAhead ? peerMs : nowMs) - this.#graceMs;
    this.untilMs = Math.min(nowMs, Math.max(this.untilMs, dueMs - (dueMs % PERIOD_MS)));
    // Rows with equal deadlines are dropped in the same step, because a restored map has lost their
    // order.
    for (let count = 0, last = 0; this.isActive && (count++ < STEP_ROWS || this.#next === last);) {
      last = this.#next;
      const row = this.#takeNext();
      this.droppedMs = Math.max(this.droppedMs, row.expires ?? 0);
      map.discard(row);
    }
  }

  #takeNext(): Row<unknown> {
    const untilMs = this.untilMs as Instant;
    return (
      this.#packed?.at(this.#slots?.takeDue(untilMs) as number) ??
      (this.#rows?.takeDue(untilMs) as Row<unknown>)
    );
  }
}
