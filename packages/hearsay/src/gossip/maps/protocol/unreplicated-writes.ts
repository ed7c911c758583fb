/**
 * Tracks whether this node may have unreplicated writes in a map, so that its hand-over knows when
 * to repeat and what to report.
 *
 * A node becomes responsible for rows when it writes them, confirms a copy, loads a snapshot, or succeeds a closing replica.
 * @see gossip/anti-entropy/hand-overs.ts
 * @module
 */
import type { Instant } from "../../../core/kernel/index.ts";

/** Rows that are older than this have been part of several comparisons. Three rounds. */
const SPREAD_MS = 3000;

export class UnreplicatedWrites {
  /** How often this node has become responsible for rows. */
  version = 0;
  /** When this node last wrote a key, or applied a committed update. */
  wroteAt: number = -Infinity;
  /** The replica that was last compared with this one, and was not copying the map. */
  partner: string | undefined;
  /** Whether `partner` had all rows for which this node is responsible. */
  isShared = false;
  /** The replica that has confirmed the hand-over of the current version. */
  successor: string | undefined;
  private acceptedAt = -Infinity;

  /** This node may now have the only copy of some rows. */
  accept(now: Instant): void {
    this.version++;
    this.acceptedAt = now;
    this.isShared = false;
    this.successor = undefined;
  }

  wrote(now: Instant): void {
    this.accept(now);
    this.wroteAt = now;
  }

  /** Without `isEqual`, the comparison may have begun before the latest rows arrived here. */
  compared(partner: string, isEqual: boolean, now: Instant): void {
    this.isShared ||= isEqual || now - this.acceptedAt > SPREAD_MS;
    this.partner = partner;
  }

  /** Whether this node's latest write may not have spread. `heardAt` is when another replica last sent a message. */
  hasRecentWrite(heardAt: Instant): boolean {
    return !this.isShared && heardAt - this.wroteAt <= SPREAD_MS;
  }
}
