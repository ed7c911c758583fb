/**
 * Tracks whether this node may have the only copy of some rows of a map.
 *
 * Invariant: `successors` and `isShared` refer to the current `version`. The version rises, and
 * clears both, whenever the node becomes responsible for rows: when it writes them, confirms a
 * copy, loads a snapshot, or takes over from a closing replica. The hand-over must then be
 * repeated.
 * @see gossip/anti-entropy/hand-overs.ts
 * @module
 */
import type { Instant } from "../../../core/kernel/index.ts";

/** Rows that are older than this (three rounds) have been covered by several comparisons. */
const SPREAD_MS = 3000;
const NONE: readonly string[] = [];

export class UnreplicatedWrites {
  version = 0;
  /** The time at which this node last wrote a key or applied a committed update. */
  wroteAt: number = -Infinity;
  /** The latest replica that was compared with this replica and was not still copying the map. */
  partner: string | undefined;
  /** Whether `partner` had all rows for which this node is responsible. */
  isShared = false;
  /** The replicas that have confirmed the hand-over of the current version. */
  successors: readonly string[] = NONE;
  private acceptedAt = -Infinity;

  /** Records that this node may have the only copy of some rows. */
  accept(now: Instant): void {
    this.version++;
    this.acceptedAt = now;
    this.isShared = false;
    this.successors = NONE;
  }

  wrote(now: Instant): void {
    this.accept(now);
    this.wroteAt = now;
  }

  /**
   * Records a completed comparison. Unless `isEqual` is set, the comparison may have begun before
   * the latest rows arrived on this node.
   */
  compared(partner: string, isEqual: boolean, now: Instant): void {
    this.isShared ||= isEqual || now - this.acceptedAt > SPREAD_MS;
    this.partner = partner;
  }

  /**
   * Whether this node's latest write may not have been replicated. `receivedAt` is the time of the
   * last message from another replica.
   */
  hasRecentWrite(receivedAt: Instant): boolean {
    return !this.isShared && receivedAt - this.wroteAt <= SPREAD_MS;
  }
}
