/**
 * When a node folds the old sums of a counter, and what it does if other nodes have folded them without it.
 *
 *     too many old sums ───────────┐           ┌─ the same as its own sums: nothing else happens
 *     another node has a total ────┼─▶ fold ───┤
 *     a snapshot has a total ──────┘           └─ it differs: the node was separated for long. It adds again
 *                                                 what it has added since then, and reports `mapSeparated`
 *
 * @see docs/decisions/0029-counters-fold-old-sums.md
 * @module
 */
import type { StoreTurn } from "../../anti-entropy/index.ts";
import type { DotRuns, Row } from "../../crdt/index.ts";
import type { AwaitedCopies, MapEvent } from "../map-events.ts";
import type { FoldingCounter } from "./folding-counter.ts";
import { OwnAdditions } from "./own-additions.ts";
import type { SavedOwnAdditions } from "./own-additions.ts";
import { NO_TOTAL, totalName, totalNamed } from "./sum-names.ts";
import type { Total } from "./sum-names.ts";

/** The store of the counter, as folding sees it. */
export interface FoldedStore {
  readonly name: string;
  /** Whether it has received only a part of what another node has. */
  isPartial(turn: StoreTurn): boolean;
  /** The time of the cluster, in whole ms since 1970. */
  clusterMs(turn: StoreTurn): number;
  /** Reports changed keys, if there are any, and counts the change. */
  changed(keys: readonly string[], turn: StoreTurn): void;
}

export interface SavedFolding extends SavedOwnAdditions {
  readonly ownSums: readonly string[];
}

/** Above the tickets of the application, and below those of `LastKeys` and of groups (`AwaitedWrites`). */
const OWN_TICKETS = 0x20_0000_0000;

export class Folding {
  readonly #counter: FoldingCounter;
  readonly #store: FoldedStore;
  readonly #afterMs: number;
  readonly #own: OwnAdditions;

  /** Processes count as former ones `afterMs` after their first addition. */
  constructor(counter: FoldingCounter, store: FoldedStore, afterMs: number) {
    this.#counter = counter;
    this.#store = store;
    this.#afterMs = afterMs;
    this.#own = new OwnAdditions(afterMs / 2);
  }

  /** The name of the total, for other nodes; `undefined` if nothing is folded. */
  get totalName(): string | undefined {
    const { total } = this.#counter;
    return total === NO_TOTAL ? undefined : totalName(total);
  }

  /** This node has added something. */
  added(amount: number): void {
    this.#own.add(amount);
  }

  /** This node sends its sum. Returns what receivers must confirm, also if the application waits for no copies. */
  sending(awaited: AwaitedCopies | undefined): AwaitedCopies {
    const wanted = awaited ?? { ticket: OWN_TICKETS + (this.#own.count % OWN_TICKETS), copies: 1 };
    this.#own.sent(wanted.ticket);
    return wanted;
  }

  /** Another node has what was sent with a ticket; without a ticket, everything that this one has added. */
  received(holder: string, { wallMs }: StoreTurn, ticket?: number): void {
    this.#own.received(holder, wallMs, ticket);
  }

  /** Folds the oldest sums if there are too many. */
  tend(turn: StoreTurn): void {
    if (this.#store.isPartial(turn)) return;
    const total = this.#counter.dueTotal(this.#store.clusterMs(turn) - this.#afterMs);
    if (total !== undefined) this.#fold(total, turn);
  }

  /** Another node names its total. */
  heardTotal(name: string, turn: StoreTurn): void {
    this.#fold(totalNamed(name) ?? NO_TOTAL, turn);
  }

  /** A node of an earlier version says which writes it has seen. */
  heardContext(theirs: DotRuns, turn: StoreTurn): void {
    this.#counter.emptyFolded(theirs, this.#store.clusterMs(turn));
  }

  /** Rows of another node are about to be merged. */
  meets(rows: readonly Row<unknown>[], turn: StoreTurn): void {
    this.#fold(this.#counter.totalAmong(rows as readonly Row<number>[]), turn);
  }

  /** Treats a snapshot like a node that returns. Returns the rows to merge. */
  load(saved: readonly Row<unknown>[], turn: StoreTurn): readonly Row<unknown>[] {
    const rows = saved as readonly Row<number>[];
    const kept = this.#counter.another();
    kept.fold(kept.totalAmong(rows));
    kept.mergeRows(
      rows.filter((row) => !kept.wasDeleted(row)),
      0,
    );
    if (kept.fold(this.#counter.total)?.differs === true) this.#tellSeparated(0, turn);
    this.#fold(kept.total, turn);
    return kept.save().rows;
  }

  save(): SavedFolding {
    return { ...this.#own.save(), ownSums: this.#counter.ownSums };
  }

  restore(saved: SavedFolding): void {
    this.#own.restore(saved);
    this.#counter.ownSums = saved.ownSums;
  }

  #fold(total: Total, turn: StoreTurn): void {
    const counter = this.#counter;
    const before = counter.value();
    const replacement = counter.fold(total);
    if (replacement === undefined) return;
    const missing = replacement.hasEndedOwn ? this.#own.sinceSeparation(turn.wallMs) : 0;
    const again = Number.isSafeInteger(missing) ? missing : 0;
    if (again !== 0) counter.count(again, this.#store.clusterMs(turn));
    if (replacement.differs && !this.#store.isPartial(turn)) this.#tellSeparated(again, turn);
    this.#store.changed(counter.value() === before ? [] : [""], turn);
  }

  #tellSeparated(addedAgain: number, turn: StoreTurn): void {
    turn.notify<MapEvent>({ type: "mapSeparated", map: this.#store.name, addedAgain });
  }
}
