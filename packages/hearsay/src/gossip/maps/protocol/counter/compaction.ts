/**
 * Decides when this node compacts the old sums of a counter into one total. It also repairs the
 * counter if other nodes have compacted those sums while this node was unreachable.
 *
 *     too many old sums ───────────┐              ┌─ the total equals the local sums: done
 *     another node has a total ────┼─▶ compact ───┤
 *     a snapshot has a total ──────┘              └─ the total differs: repair
 *
 * The total differs after a long partition. The node then reapplies the additions that it has made
 * since the partition began, and reports `mapSeparated`.
 *
 * @see docs/protocols/maps.md#counters
 * @module
 */
import type { StoreTurn } from "../../../anti-entropy/index.ts";
import type { Row } from "../../../crdt/index.ts";
import type { AwaitedCopies, MapEvent } from "../map-events.ts";
import type { CompactingCounter } from "./compacting-counter.ts";
import type { OwnAdditions } from "./own-additions.ts";
import { NO_TOTAL, totalName, totalNamed } from "./sum-names.ts";
import type { Total } from "./sum-names.ts";

/** The parts of a store that compaction uses. */
export interface CompactedStore {
  readonly name: string;
  readonly forgetAfterMs: number;
  /** Whether the store has received only a part of another node's rows. */
  isPartial(turn: StoreTurn): boolean;
  /** The cluster time, in whole milliseconds since 1970. */
  clusterMs(turn: StoreTurn): number;
  /** Reports changed keys, if there are any, and counts the change. */
  changed(keys: readonly string[], turn: StoreTurn): void;
  /** Resends the additions that are waiting for replication. */
  offerAgain(turn: StoreTurn): void;
}

/**
 * The first ticket that this class uses. A ticket is the number by which receivers confirm a write.
 * The value is above the application's tickets, and below the group numbers of `AwaitedWrites`.
 */
const OWN_TICKETS = 0x20_0000_0000;

export class CounterCompaction {
  readonly #counter: CompactingCounter;
  readonly #store: CompactedStore;
  readonly #lostAfterMs: number;
  private readonly own: OwnAdditions;

  /**
   * A process counts as a former process once `forgetAfterMs` has passed since its first addition.
   */
  constructor(counter: CompactingCounter, store: CompactedStore) {
    this.#counter = counter;
    this.#store = store;
    this.#lostAfterMs = store.forgetAfterMs / 2;
    this.own = counter.own;
  }

  /**
   * The name of the total, which is sent to other nodes, or `undefined` if nothing has been
   * compacted.
   */
  get totalName(): string | undefined {
    const { total } = this.#counter;
    return total === NO_TOTAL ? undefined : totalName(total);
  }

  /**
   * Called when this node sends its sum. Returns the acknowledgements to wait for. If the
   * application has requested none, the node still waits for one acknowledgement.
   */
  sending(awaited: AwaitedCopies | undefined): AwaitedCopies {
    const wanted = awaited ?? {
      ticket: OWN_TICKETS + (this.own.added[0] % OWN_TICKETS),
      copies: 1,
    };
    this.own.sent(wanted.ticket);
    return wanted;
  }

  /** Applies any total among the received rows, and returns the rows to merge. */
  admit(
    given: readonly Row<unknown>[],
    from: "peer" | "snapshot",
    turn: StoreTurn,
  ): readonly Row<unknown>[] {
    const rows = given as readonly Row<number>[];
    if (from === "snapshot") return this.#load(rows, turn);
    this.#compact(this.#counter.totalAmong(rows), turn);
    return rows;
  }

  /** Compacts the oldest sums if there are too many. Call it in each round. */
  maintain(turn: StoreTurn): void {
    const store = this.#store;
    if (store.isPartial(turn)) return;
    const total = this.#counter.dueTotal(store.clusterMs(turn) - store.forgetAfterMs);
    if (total !== undefined) this.#compact(total, turn);
  }

  /**
   * Records that a peer has the additions sent with this ticket or, without a ticket, all of this
   * node's state.
   */
  peerHas(peer: string, turn: StoreTurn, ticket?: number): void {
    this.own.received(peer, turn.wallMs, this.#lostAfterMs, ticket);
  }

  peerHasTotal(name: string, turn: StoreTurn): void {
    this.#compact(totalNamed(name) ?? NO_TOTAL, turn);
  }

  /**
   * Treats a snapshot like a node that returns after a partition, because either side may have
   * compacted sums that the other side still has.
   */
  #load(rows: readonly Row<number>[], turn: StoreTurn): readonly Row<number>[] {
    const kept = this.#counter.another();
    kept.compact(kept.totalAmong(rows));
    kept.mergeRows(
      rows.filter((row) => !kept.wasDeleted(row)),
      0,
    );
    if (kept.compact(this.#counter.total)?.differs === true) this.#notifySeparated(0, turn);
    this.#compact(kept.total, turn);
    return kept.save().rows;
  }

  #compact(total: Total, turn: StoreTurn): void {
    const counter = this.#counter;
    const before = counter.value();
    const replacement = counter.compact(total);
    if (replacement === undefined) return;
    const missing = replacement.hasEndedOwn
      ? this.own.sinceSeparation(turn.wallMs, this.#lostAfterMs)
      : 0;
    const again = Number.isSafeInteger(missing) ? missing : 0;
    if (again !== 0) {
      counter.count(again, this.#store.clusterMs(turn));
      // The other replicas declined these additions while they were part of the compacted sum.
      this.#store.offerAgain(turn);
    }
    if (replacement.differs && !this.#store.isPartial(turn)) this.#notifySeparated(again, turn);
    this.#store.changed(counter.value() === before ? [] : [""], turn);
  }

  #notifySeparated(addedAgain: number, turn: StoreTurn): void {
    turn.notify<MapEvent>({ type: "mapSeparated", map: this.#store.name, addedAgain });
  }
}
