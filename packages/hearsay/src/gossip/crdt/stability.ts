/**
 * Causal stability (Baquero, Almeida, Shoker 2014). A mutation is stable when all replicas have
 * seen it, so that no concurrent mutation can still arrive.
 *
 *     ann has seen   ann 1-7   bob 1-4
 *     bob has seen   ann 1-5   bob 1-6
 *     stable         ann 1-5   bob 1-4      once this replica has seen ann 1-7 and bob 1-6
 *
 * A report takes effect only when this replica has seen every write in the report. By then, all
 * writes that the reporter made before it saw the stable mutations have arrived, and the reporter's
 * later writes are causally after the stable mutations.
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
  /**
   * The latest report of each replica that has taken effect, or `undefined` if there is none yet.
   */
  private readonly counted = new Map<string, DotRuns | undefined>();
  /**
   * Newer reports that have not taken effect yet, because this replica may lack some of their
   * writes.
   */
  private readonly waiting = new Map<string, DotRuns>();

  /**
   * Sets the replicas that must have seen a mutation before it is stable: all possible writers
   * except this replica. New replicas count from now on.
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
   * The mutations that all replicas have seen, given this replica's context. It is empty until
   * every replica has reported.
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

  /** Returns the state as plain data. */
  save(): SavedStability {
    return saveState(this);
  }

  /** Restores a saved state. */
  restore(saved: SavedStability): void {
    restoreState(this, saved);
  }
}
