/**
 * The contract of all replicated types here: a state that only grows, sent in pieces.
 *
 *     ann.add("x") ──▶ delta ──┬──▶ bob.merge(delta)          at once, by any route, any number of times
 *                              └──▶ lost
 *     bob.context() ──────────────▶ ann.delta(context) ──▶ bob.merge(…)     what is missing, later
 *
 * The laws, which `latticeConformance` tries on any type: merging is commutative, associative and
 * idempotent; a delta merged is the mutation merged; deltas in any order, several times, come to
 * the same as whole states. Two replicas that have seen the same dots have the same value.
 * @see docs/protocols/crdts.md
 * @module
 */
import type { Dot, DotRuns } from "./dots.ts";

/** What one mutation has put somewhere. Never changed once it is made: states and deltas share it. */
export interface Row<V> extends Dot {
  /** Where: an element, a key, a replica's name, or "" where there is but one place. */
  readonly key: string;
  /** Where only one row can be, the greater wins. Elsewhere 1 if it has taken the place of others, and 0 if not. */
  readonly order: number;
  /** `undefined` means deleted. */
  readonly value: V | undefined;
  /**
   * Ms since 1970 at which it came to this replica, where that was not when it was written; a replica that takes over all of
   * another's state takes this over, too.
   */
  readonly arrived?: number | undefined;
  /** Ms since 1970 from which on the value is gone. The row then is a deletion of that time, under the same number. */
  readonly expires?: number | undefined;
  /** In a counter: the latest sums of other replicas that are part of this one. */
  readonly absorbed?: readonly AbsorbedSum[] | undefined;
}

/**
 * Of two copies of one row: whether only the first has its expiry time. A snapshot can hold a copy
 * without it, because 0.1 stripped the times from the rows that it relayed.
 */
export function addsExpiry(row: Row<unknown>, known: Row<unknown>): boolean {
  return row.expires !== undefined && known.expires === undefined;
}

/** A sum that another replica has taken over. The dot is that of the row that empties it. */
export interface AbsorbedSum extends Dot {
  /** When it was taken over, in ms since 1970. */
  readonly arrived: number;
}

/** Learns of each row that comes into a state, and of each that leaves it. */
export interface RowObserver {
  /** A row was added. */
  added(row: Row<unknown>): void;
  /** A row was removed. */
  removed(row: Row<unknown>): void;
  /** A deletion was removed because it is old. */
  forgot?(row: Row<unknown>): void;
  /** A row has taken the place of another one with the same key. @default `removed`, then `added` */
  replaced?(old: Row<unknown>, row: Row<unknown>): void;
}

/** A part of a state, or a whole one. */
export interface Delta<V> {
  /** The dots that it reports; those without a row were replaced. */
  readonly context: DotRuns;
  readonly rows: readonly Row<V>[];
  /** The greatest `order` that its sender has ever forgotten; new rows are to be greater. */
  readonly floor: number;
}

/** Why something was not merged: counted, and no more than that. */
export type RefusalReason =
  /** There is no room for another key. */
  | "tooManyEntries"
  /** There is no room for another replica. */
  | "tooManyReplicas"
  /** What has been seen has more gaps than can be remembered. */
  | "tooManyRuns"
  /** A stamp further ahead of the local clock than clocks may differ. Rows that are merged one by one are not refused for it. */
  | "clockAhead"
  /** A number so far beyond the known ones that no replica can have counted to it. */
  | "leap"
  /** A row that this type never makes. */
  | "illFormed";

/** How many rows were refused, by reason. */
export type Refusals = Readonly<Record<RefusalReason, number>>;

/** What a merge has changed and refused. */
export interface MergeOutcome {
  /** Keys whose rows have changed, each once. */
  readonly changed: readonly string[];
  /** Refused rows; they count as not seen, so that other replicas send them again. */
  readonly refused: number;
}

/** What can be merged. */
export interface Lattice<D> {
  /**
   * The least state that holds both. `wallMs` is the host's wall clock, in ms since 1970; only types with a clock
   * ask for it.
   */
  merge(delta: D, wallMs?: number): MergeOutcome;
}

/** The empty delta of a mutation without effect. */
export const NO_DELTA: Delta<never> = { context: [], rows: [], floor: 0 };

/** A replicated type. */
export interface DeltaCrdt<V> extends Lattice<Delta<V>> {
  /**
   * The name of this replica's mutations: unique in the cluster, and never used again after its
   * state was lost.
   */
  readonly replica: string;
  /** What has been seen: the digest of anti-entropy. Equal contexts are equal values. */
  context(): DotRuns;
  /**
   * The rows that a replica with the context `since` lacks, at most `maxRows`: call again until the
   * contexts are equal. For a limit in bytes, `hasRoom` decides about each row but the first.
   */
  delta(since?: DotRuns, maxRows?: number, hasRoom?: (row: Row<V>) => boolean): Delta<V>;
  /**
   * Removes data that is kept only for replicas that had not seen it; returns how much. `stable` is
   * what all have seen.
   */
  prune(stable: DotRuns): number;
  /** All of its state, as plain data. */
  save(): Delta<V>;
  /** Of an empty one. */
  restore(saved: Delta<V>): void;
}
