/**
 * Causal stability (Baquero, Almeida, Shoker 2014): which mutations all replicas have seen, so that
 * no concurrent ones can come any more.
 *
 *     ann has seen   ann 1-7   bob 1-4
 *     bob has seen   ann 1-5   bob 1-6        stable, once this one has seen ann 1-7 and bob 1-6:   ann 1-5   bob 1-4
 *
 * A report counts when this replica has seen all that it has: what its replica wrote before it saw the
 * stable mutations is then here, and what it writes later comes after them.
 * @module
 */
import { restoreState, saveState } from "../../core/kernel/index.ts";
import type { Saved } from "../../core/kernel/index.ts";
import { DotSet } from "./dots.ts";
import type { DotRuns } from "./dots.ts";

/** The saved state of a `CausalStability`. */
export type SavedStability = Saved;

/** Tracks which writes all replicas have seen, so that their metadata can be removed. */
export class CausalStability {
  /** The last report of each replica that counts; `undefined` for those that have none. */
  private readonly counted = new Map<string, DotRuns | undefined>();
  /** Newer ones, which have writes that are missing here. */
  private readonly waiting = new Map<string, DotRuns>();

  /**
   * The replicas that must have seen a stable mutation: all that may write, without this one. New
   * ones count from now on.
   */
  setReplicas(replicas: Iterable<string>): void {
    const all = new Set(replicas);
    for (const replica of this.counted.keys()) {
      if (all.has(replica)) continue;
      this.counted.delete(replica);
      this.waiting.delete(replica);
    }
    for (const replica of all) {
      if (!this.counted.has(replica)) this.counted.set(replica, undefined);
    }
  }

  /** Records which writes a replica has seen. Reports of unknown replicas are ignored. */
  report(replica: string, context: DotRuns): void {
    if (this.counted.has(replica)) this.waiting.set(replica, DotSet.from(context).toRuns());
  }

  /**
   * The mutations that all replicas have seen, given what this one has seen; nothing before each of
   * them has reported.
   */
  stable(own: DotRuns): DotRuns {
    const seen = DotSet.from(own);
    let stable = seen;
    for (const replica of this.counted.keys()) {
      const waiting = this.waiting.get(replica);
      if (waiting !== undefined && seen.covers(DotSet.from(waiting))) {
        this.counted.set(replica, waiting);
        this.waiting.delete(replica);
      }
      const counted = this.counted.get(replica);
      if (counted === undefined) return [];
      stable = stable.intersection(DotSet.from(counted));
    }
    return stable.toRuns();
  }

  /** The state as plain data. */
  save(): SavedStability {
    return saveState(this);
  }

  /** Restores a saved state. */
  restore(saved: SavedStability): void {
    restoreState(this, saved);
  }
}
