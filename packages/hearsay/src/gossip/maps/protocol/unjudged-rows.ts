/**
 * Detects the old rows of which a replica cannot tell whether they were deleted, because it may
 * have forgotten both their tombstone and their writer. Such an _unjudged_ row may also be the only
 * copy of a write, so the replica keeps the row and reports it.
 *
 * The record of seen writes holds two times for this, as the sequence numbers of pinned names. The
 * times thus reach snapshots and new replicas together with the record.
 * @see docs/protocols/maps.md#forgotten-writers
 * @module
 */
import { PINNED, stampMs } from "../../crdt/index.ts";
import type { DotRuns, HybridClock, Row } from "../../crdt/index.ts";
import type { Forgetting } from "./forgetting.ts";
import type { SharedCrdt } from "./kinds/map-kind.ts";
import type { MapBudget } from "./map-budget.ts";

/** The writes before this time may be missing from the record. No checkpoint's name has a dot. */
const WRITERS = `${PINNED}.w`;
/** All garbage-collected tombstones are from before this time. */
const TOMBSTONES = `${PINNED}.t`;
/** The encoded size of one of these times. */
const TIME_BYTES = 24;

interface JudgedMap {
  readonly map: SharedCrdt;
  readonly clock: HybridClock;
  readonly forgetting: Forgetting;
  readonly budget: MapBudget;
}

export class UnjudgedRows {
  readonly #parts: JudgedMap;

  constructor(parts: JudgedMap) {
    this.#parts = parts;
  }

  forgotTombstone({ order }: Row<unknown>): void {
    const { map } = this.#parts;
    const ms = stampMs(order) + 1;
    if (ms > map.seenWrites.highest(TOMBSTONES)) map.pin(TOMBSTONES, ms);
  }

  forgotWrites(): void {
    this.#parts.map.pin(WRITERS, this.#latestMs);
  }

  /** Merges a peer's record, and keeps only the later of each time. */
  adopt(context: DotRuns): void {
    const { map } = this.#parts;
    map.noteSeen(context);
    for (const [name] of context) if (name === WRITERS || name === TOMBSTONES) map.pin(name, 1);
  }

  /**
   * Returns as much of the record as fits. Its receiver counts the rest as forgotten. Local writes
   * can take the record beyond `maxReplicas` until the next merge, and no reader would accept that.
   */
  contextWithin(maxBytes: number): DotRuns {
    const { map } = this.#parts;
    const { maxReplicas } = map.limits;
    const context = map.seenWithin(maxBytes).slice(-maxReplicas);
    if (context.length === map.seenWrites.replicas || maxBytes < TIME_BYTES) return context;
    const rest = map.seenWithin(maxBytes - TIME_BYTES).filter(([name]) => name !== WRITERS);
    const time = [WRITERS, [this.#latestMs, this.#latestMs]] as const;
    return [...rest, time].slice(-maxReplicas);
  }

  /** Returns the values that a replica with the record `seen` may have deleted. */
  among(
    rows: readonly Row<unknown>[],
    seen: SharedCrdt["seenWrites"] = this.#parts.map.seenWrites,
  ): Row<unknown>[] {
    const { map, forgetting, budget } = this.#parts;
    const [writersMs, tombstonesMs] = [seen.highest(WRITERS), seen.highest(TOMBSTONES)];
    if (writersMs === 0) return [];
    return rows.filter((row) => {
      const { key, replica, number, order } = row;
      const ms = stampMs(order);
      if (ms >= writersMs || budget.lengthOf(row) === undefined || seen.has(replica, number))
        return false;
      // If tombstones are removed early, the writes of any short partition are older than they are.
      if (ms >= forgetting.dueMs) return ms < tombstonesMs && seen.highest(replica) === 0;
      // In sets and observed-remove maps, a later row may no longer name the rows that it replaced.
      return ms < tombstonesMs || map.rowsAt(key).some((other) => other.order > order);
    });
  }

  /** Every seen write is older than this time, because a later row or tombstone has replaced it. */
  get #latestMs(): number {
    const { seenWrites } = this.#parts.map;
    const times = [WRITERS, TOMBSTONES].map((name) => seenWrites.highest(name));
    return Math.max(stampMs(this.#parts.clock.last) + 1, ...times);
  }
}
