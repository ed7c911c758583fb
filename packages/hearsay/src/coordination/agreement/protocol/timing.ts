/**
 * The timing of the agreement protocol. All values derive from membership's probe interval, so a
 * preset sets them too.
 *
 *     member's timestamp ──▶ next heartbeat ──▶ a quorum answers ──▶ a heartbeat brings the lease
 *     │◀───────────────────── leaseMs ────────────────────▶│ the member stops acting
 *     │◀───────────────────── graceMs ──────────────────────────────▶│ its keys move
 *
 * @module
 */

export interface AgreementTiming {
  /** The interval between two heartbeats of a leader. */
  readonly heartbeatMs: number;
  /**
   * The time without a heartbeat after which the members elect another leader. Their leases last
   * five heartbeats longer.
   */
  readonly silenceMs: number;
  /** The time for which a member may act, counted from its own timestamp. */
  readonly leaseMs: number;
  /**
   * The time after which a lease has certainly expired, provided that no clock runs more than 20%
   * faster than another.
   */
  readonly graceMs: number;
  /** The time for which a leader may answer reads from memory, counted from its heartbeat. */
  readonly readLeaseMs: number;
  /**
   * The time after which a read lease has certainly expired. It is less than `silenceMs`, so it
   * does not delay the election after a leader has fallen silent.
   */
  readonly readGraceMs: number;
  /** The unit of the delays that keep candidates from campaigning all at once. */
  readonly staggerMs: number;
}

/**
 * The number of unanswered heartbeats after which a member counts as silent, which allows two late
 * answers. The limit counts heartbeats instead of time, so that a paused leader does not blame its
 * members.
 */
export const SILENT_HEARTBEATS = 3;
/**
 * With more followers than this, a leader waits `staggerMs`, so that several followers share a
 * round or a publication. In smaller rings, the leader answers at once.
 */
export const FEW_FOLLOWERS = 16;

/** The number of heartbeats after the last read that still renew the read lease. */
export const READ_HEARTBEATS = 10;

export function timingOf(probeIntervalMs: number): AgreementTiming {
  // A lease of ten heartbeats outlasts three silent heartbeats and an election. The grace period is
  // 20% longer, to allow for clock drift. The stagger should exceed a round trip in a LAN.
  const heartbeatMs = probeIntervalMs / 2;
  return {
    heartbeatMs,
    silenceMs: SILENT_HEARTBEATS * heartbeatMs,
    leaseMs: 10 * heartbeatMs,
    graceMs: 12 * heartbeatMs,
    readLeaseMs: 2 * heartbeatMs,
    readGraceMs: (12 * heartbeatMs) / 5,
    staggerMs: Math.min(heartbeatMs / 10, 50),
  };
}
