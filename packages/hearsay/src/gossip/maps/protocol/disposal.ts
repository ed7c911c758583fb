/**
 * Drops expired rows that need no tombstone, so that the memory of a map follows its live keys.
 *
 *     written ── value ── expires ── tombstone, for a minute ── dropped without a trace
 *
 * Only a row with `isDisposable` is dropped: every older value that it hides has expired too. The mark travels with the row, so
 * all replicas drop the same rows. A replica that knows of a longer-lived value removes the mark, and so does a node of 0.6. The
 * other replicas then fetch the row again, and keep it for `forgetAfterMs` like any other tombstone.
 *
 * A writer cannot know of an older value beyond a partition, so in a last-writer-wins map it marks
 * rows only when the map has no room for their tombstones (`MapRoom.canKeepExpiry`).
 * @see docs/protocols/maps.md#expired-keys
 * @module
 */
import { SlotDeadlines } from "../../crdt/index.ts";
import type { PackedRows, Row } from "../../crdt/index.ts";
import { Deadlines, MINUTE_MS } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { dueAt } from "./expiries.ts";
import type { SharedCrdt } from "./kinds/map-kind.ts";

/** The rows of this period are dropped together, so that the replicas' fingerprints are equal in between. */
const PERIOD_MS = 10_000;
/** A step takes a few ms. */
const STEP_ROWS = 1024;

export class Disposal {
  readonly #packed: PackedRows | undefined;
  /** The disposable tombstones by their expiry: packed rows by slot, and other rows as objects. */
  #slots: SlotDeadlines | undefined;
  #rows: Deadlines<Row<unknown>> | undefined;
  /** At least the tolerated difference between clocks, so that a row has expired on all replicas before one drops it. */
  readonly #graceMs: number;
  /** Disposable rows that expired until this time are dropped. */
  private untilMs = 0;
  /** The latest expiry of a dropped row. */
  private droppedMs = 0;

  constructor(packed: PackedRows | undefined, maxDriftMs: number) {
    this.#packed = packed;
    this.#graceMs = Math.max(MINUTE_MS, maxDriftMs);
  }

  /** Whether rows are due that `advance` has not dropped yet. */
  get isOn(): boolean {
    return this.#next <= this.untilMs;
  }

  get #next(): number {
    return (this.#slots ?? this.#rows)?.next ?? Infinity;
  }

  /** Whether all replicas drop this row by now. */
  isDue({ isDisposable, expires = Infinity }: Row<unknown>): boolean {
    return isDisposable === true && expires <= this.untilMs;
  }

  /** Whether this replica may lack a row because it has dropped it. The row can be alive if the clock was wrong then. */
  mayHaveDropped({ expires = Infinity }: Row<unknown>): boolean {
    return expires <= this.droppedMs;
  }

  /** Called when a tombstone is added to the map. */
  added(row: Row<unknown>): void {
    const at = row.isDisposable === true ? dueAt(row) : undefined;
    if (at === undefined) return;
    if (this.#packed) (this.#slots ??= new SlotDeadlines()).set(this.#packed.changedSlot, at);
    else (this.#rows ??= new Deadlines()).set(row, at as Instant);
  }

  /** Called when a row is removed from the map, or replaced. */
  removed(row: Row<unknown>): void {
    if (this.#packed) this.#slots?.set(this.#packed.changedSlot, undefined);
    else this.#rows?.delete(row);
  }

  /**
   * Drops the next rows that are due at the cluster time `nowMs`. `peerMs` is the time of a replica that is about to compare its
   * rows. If that replica is ahead, it would otherwise get the rows that it has dropped again in each round.
   */
  advance(map: SharedCrdt, nowMs: number, peerMs = 0): void {
    const isPeerAhead = peerMs > nowMs && peerMs <= nowMs + this.#graceMs;
    const dueMs = (isPeerAhead ? peerMs : nowMs) - this.#graceMs;
    this.untilMs = Math.min(nowMs, Math.max(this.untilMs, dueMs - (dueMs % PERIOD_MS)));
    // Equal deadlines share a step, because a restored map has lost their order.
    for (let count = 0, last = 0; this.isOn && (count++ < STEP_ROWS || this.#next === last);) {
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
