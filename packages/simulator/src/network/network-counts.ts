/**
 * Counters of a network since the world began. Campaigns use them to prove that faults have
 * happened.
 * @module
 */

export interface NetworkCounts {
  readonly datagrams: number;
  readonly datagramBytes: number;
  /** Datagrams lost by chance. */
  readonly lost: number;
  /** Datagrams that a partition or a cut stopped. */
  readonly cut: number;
  /** Datagrams that were blocked, and parts of streams that wait because TCP is blocked. */
  readonly blocked: number;
  /** Datagrams larger than the MTU. */
  readonly oversized: number;
  /** Datagrams and parts of streams that waited because their way was clogged. */
  readonly clogged: number;
  /** Datagrams that were lost because the queue of a slow link or a clogged way was full. */
  readonly overflowed: number;
  /** Datagrams and parts of streams that waited for a slow link. */
  readonly queued: number;
  /** Datagrams and parts of streams that jitter delayed. */
  readonly jittered: number;
  /** Datagrams that arrived twice. */
  readonly duplicated: number;
  /** Old datagrams that were sent again. */
  readonly replayed: number;
  /** Datagrams with flipped bytes. */
  readonly corrupted: number;
  /** Datagrams and dials that arrived from another address than that of their sender. */
  readonly rewritten: number;
  /** Parts of streams that had to be sent more than once. */
  readonly retransmitted: number;
  /** Parts of streams that waited because nothing got through. */
  readonly held: number;
}

/** The counters themselves. */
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
