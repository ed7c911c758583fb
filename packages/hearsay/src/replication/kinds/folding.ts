/**
 * The one seam through which a kind takes part in its store's work. Counters use it to fold old rows into a total.
 *
 *     rows of a peer or a snapshot ──▶ admit ──▶ merge          own write ──▶ sending ──▶ peers
 *     rounds, and what peers have ───▶ handle
 *
 * @module
 */
import type { StoreTurn } from "../../anti-entropy/index.ts";
import type { DotRuns, Row } from "../../crdt/index.ts";
import type { Saved } from "../../kernel/index.ts";
import type { AwaitedCopies } from "../map-events.ts";

export type FoldingInput =
  | { readonly type: "round" }
  /** A peer has what was sent with this ticket; without one, all that this node has. */
  | { readonly type: "peerHas"; readonly peer: string; readonly ticket?: number }
  | { readonly type: "peerHasTotal"; readonly name: string }
  | { readonly type: "peerHasSeen"; readonly context: DotRuns };

export interface Folding {
  /** Names what is folded, in each comparison; `undefined` if nothing is. */
  readonly totalName: string | undefined;
  /** Returns the rows to merge. */
  admit(
    rows: readonly Row<unknown>[],
    from: "peer" | "snapshot",
    turn: StoreTurn,
  ): readonly Row<unknown>[];
  /** Returns what the receivers of a write must confirm. */
  sending(awaited: AwaitedCopies | undefined): AwaitedCopies;
  handle(input: FoldingInput, turn: StoreTurn): void;
  save(): Saved;
  restore(saved: Saved): void;
}

/** The store, as folding sees it. */
export interface FoldedStore {
  readonly name: string;
  readonly forgetAfterMs: number;
  /** Whether it has received only a part of what another node has. */
  isPartial(turn: StoreTurn): boolean;
  /** The time of the cluster, in whole ms since 1970. */
  clusterMs(turn: StoreTurn): number;
  /** Reports changed keys, if there are any, and counts the change. */
  changed(keys: readonly string[], turn: StoreTurn): void;
}
