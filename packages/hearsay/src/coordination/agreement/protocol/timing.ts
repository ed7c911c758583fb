/**
 * The times of agreement. All follow from the interval of membership's probes, so a preset sets them too.
 *
 *     a member's stamp ──▶ next heartbeat ──▶ a quorum answers ──▶ the heartbeat after brings the lease
 *     │◀────────────────────────── leaseMs ─────────────────────────▶│ the member stops
 *     │◀────────────────────────── graceMs ─────────────────────────────────▶│ its keys move
 *
 * @module
 */

export interface AgreementTiming {
  /** Between two heartbeats of a leader. */
  readonly heartbeatMs: number;
  /** Without a heartbeat for so long, members elect another leader. Their leases last five heartbeats more. */
  readonly silenceMs: number;
  /** How long a member may act, counted from its stamp. */
  readonly leaseMs: number;
  /** After this time a lease has surely ended, if no clock is more than a fifth faster than another. */
  readonly graceMs: number;
  /** How long a leader may answer reads from memory, counted from its heartbeat. */
  readonly readLeaseMs: number;
  /** After this time a read lease has surely ended. It is less than `silenceMs`, so it delays no election after a silence. */
  readonly readGraceMs: number;
  /** The unit of the waits that keep candidates from campaigning all at once. */
  readonly staggerMs: number;
}

/**
 * Heartbeats without an answer after which a member is silent. It counts heartbeats, not time, so a paused
 * leader blames no member. Two may be late.
 */
export const SILENT_HEARTBEATS = 3;
/**
 * With more followers, a leader waits `staggerMs`, so that several share a round or a
 * publication. Small rings answer at once.
 */
export const FEW_FOLLOWERS = 16;

/** Heartbeats after the last read that still renew the read lease. */
export const READ_HEARTBEATS = 10;

export function timingOf(probeIntervalMs: number): AgreementTiming {
  // A lease of ten heartbeats outlasts a silence of three and an election. The grace is a fifth longer,
  // for clock drift. The stagger should exceed a round trip in a LAN.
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
