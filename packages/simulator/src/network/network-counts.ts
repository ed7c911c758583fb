/**
 * The counters of a network since its world was created. Campaigns use them to prove that faults
 * have occurred.
 * @module
 */

export interface NetworkCounts {
  readonly datagrams: number;
  readonly datagramBytes: number;
  /** Datagrams that were lost at random. */
  readonly lost: number;
  /** Datagrams that were dropped by a partition or a cut link. */
  readonly cut: number;
  /** Datagrams that were blocked, and stream segments that waited because TCP was blocked. */
  readonly blocked: number;
  /** Datagrams larger than the MTU. */
  readonly oversized: number;
  /** Datagrams and stream segments that waited because their link was clogged. */
  readonly clogged: number;
  /** Datagrams that were dropped because the queue of a line, or of a slow or clogged link, was full. */
  readonly overflowed: number;
  /** Datagrams and stream segments that waited for a slow link or a line. */
  readonly queued: number;
  /** Datagrams and stream segments that were delayed by jitter. */
  readonly jittered: number;
  /** Datagrams that arrived twice. */
  readonly duplicated: number;
  /** Old datagrams that were sent again. */
  readonly replayed: number;
  /** Datagrams with flipped bytes. */
  readonly corrupted: number;
  /** Datagrams and connection attempts whose source address was translated. */
  readonly rewritten: number;
  /** Stream segments that had to be retransmitted. */
  readonly retransmitted: number;
  /** Stream segments that waited because the link was down. */
  readonly held: number;
}

/** The mutable implementation of the network counters. */
export class NetworkCounters implements NetworkCounts {
  datagrams = 0;
  datagramBytes = 0;
  lost = 0;
  cut = 0;
  blocked = 0;
  oversized = 0;
  clogged = 0;
  overflowed = 0;
  queued = 0;
  jittered = 0;
  duplicated = 0;
  replayed = 0;
  corrupted = 0;
  rewritten = 0;
  retransmitted = 0;
  held = 0;
}
