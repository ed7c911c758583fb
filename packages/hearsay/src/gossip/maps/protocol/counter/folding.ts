/**
 * Decides when this node folds the old sums of a counter into one total. It also repairs the counter
 * if other nodes have folded those sums while this node was away.
 *
 *     too many old sums ───────────┐           ┌─ the same as its own sums: nothing else happens
 *     another node has a total ────┼─▶ fold ───┤
 *     a snapshot has a total ──────┘           └─ it differs: the node was separated for long. It adds again
 *                                                 what it has added since then, and reports `mapSeparated`
 *
 * @see docs/protocols/maps.md#counters
 * @module
 */
import type { StoreTurn } from "../../../anti-entropy/index.ts";
import type { Row } from "../../../crdt/index.ts";
import type { AwaitedCopies, MapEvent } from "../map-events.ts";
import type { FoldingCounter } from "./folding-counter.ts";
import type { OwnAdditions } from "./own-additions.ts";
import { NO_TOTAL, totalName, totalNamed } from "./sum-names.ts";
import type { Total } from "./sum-names.ts";

/** The parts of a store that folding uses. */
export interface FoldedStore {
  readonly name: string;
  readonly forgetAfterMs: number;
  /** Whether it has received only a part of what another node has. */
  isPartial(turn: StoreTurn): boolean;
  /** The time of the cluster, in whole ms since 1970. */
  clusterMs(turn: StoreTurn): number;
  /** Reports changed keys, if there are any, and counts the change. */
  changed(keys: readonly string[], turn: StoreTurn): void;
  /** Resends the additions that are waiting for replication. */
  offerAgain(turn: StoreTurn): void;
}

/**
 * The first ticket of this class. A ticket is the number by which receivers confirm a write. Above
 * the tickets of the application, and below those of `AwaitedWrites`.
 */
const OWN_TICKETS = 0x20_0000_0000;

export class CounterFolding {
  readonly #counter: FoldingCounter;
  readonly #store: FoldedStore;
  readonly #lostAfterMs: number;
  private readonly own: OwnAdditions;

  /** Processes count as former ones `forgetAfterMs` after their first addition. */
  constructor(counter: FoldingCounter, store: FoldedStore) {
    this.#counter = counter;
    this.#store = store;
    this.#lostAfterMs = store.forgetAfterMs / 2;
    this.own = counter.own;
  }

  /** The name of the total, for other nodes; `undefined` if nothing is folded. */
  get totalName(): string | undefined {
    const { total } = this.#counter;
    return total === NO_TOTAL ? undefined : totalName(total);
  }

  /**
   * Called when this node sends its sum. Returns the acknowledgements to wait for: one, if the
   * application asks for none.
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
    this.#fold(this.#counter.totalAmong(rows), turn);
    return rows;
  }

  /** Folds the oldest sums if there are too many. Call it in each round. */
  tend(turn: StoreTurn): void {
    const store = this.#store;
    if (store.isPartial(turn)) return;
    const total = this.#counter.dueTotal(store.clusterMs(turn) - store.forgetAfterMs);
    if (total !== undefined) this.#fold(total, turn);
  }

  /**
   * Records that a peer has the additions sent with this ticket or, without a ticket, all of this
   * node's state.
   */
  peerHas(peer: string, turn: StoreTurn, ticket?: number): void {
    this.own.received(peer, turn.wallMs, this.#lostAfterMs, ticket);
  }

  peerHasTotal(name: string, turn: StoreTurn): void {
    this.#fold(totalNamed(name) ?? NO_TOTAL, turn);
  }

  /** Treats a snapshot like a node that returns from a separation: either side may have folded sums that the other still has. */
  #load(rows: readonly Row<number>[], turn: StoreTurn): readonly Row<number>[] {
    const kept = this.#counter.another();
    kept.fold(kept.totalAmong(rows));
    kept.mergeRows(
      rows.filter((row) => !kept.wasDeleted(row)),
      0,
    );
    if (kept.fold(this.#counter.total)?.differs === true) this.#notifySeparated(0, turn);
    this.#fold(kept.total, turn);
    return kept.save().rows;
  }

  #fold(total: Total, turn: StoreTurn): void {
    const counter = this.#counter;
    const before = counter.value();
    const replacement = counter.fold(total);
    if (replacement === undefined) return;
    const missing = replacement.hasEndedOwn
      ? this.own.sinceSeparation(turn.wallMs, this.#lostAfterMs)
      : 0;
    const again = Number.isSafeInteger(missing) ? missing : 0;
    if (again !== 0) {
      counter.count(again, this.#store.clusterMs(turn));
      // The other replicas have declined these additions while they were in the folded sum.
      this.#store.offerAgain(turn);
    }
    if (replacement.differs && !this.#store.isPartial(turn)) this.#notifySeparated(again, turn);
    this.#store.changed(counter.value() === before ? [] : [""], turn);
  }

  #notifySeparated(addedAgain: number, turn: StoreTurn): void {
    turn.notify<MapEvent>({ type: "mapSeparated", map: this.#store.name, addedAgain });
  }
}
