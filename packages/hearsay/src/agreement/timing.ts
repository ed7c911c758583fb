/**
 * The times of agreement. All follow from the interval of membership's probes, so a preset sets them too.
 *
 *     a member's stamp ──▶ next beat ──▶ a quorum answers ──▶ the beat after brings the lease
 *     │◀────────────────────────── leaseMs ─────────────────────────▶│ the member stops
 *     │◀────────────────────────── graceMs ─────────────────────────────────▶│ its keys move
 *
 * @module
 */

export interface AgreementTiming {
  /** Between two beats of a coordinator. */
  readonly beatMs: number;
  /** Without a beat for so long, members elect another coordinator. Their leases last five beats more. */
  readonly silenceMs: number;
  readonly leaseMs: number;
  /** After this time a lease has surely ended, if no clock is more than a fifth faster than another. */
  readonly graceMs: number;
  /** The unit of the waits that keep candidates from standing all at once. */
  readonly turnMs: number;
}

/** Beats without an answer after which a member is silent. Counted in beats, so a coordinator that stood still blames no member. */
export const SILENT_BEATS = 3;
/** A coordinator with more followers waits a turn, so that several of them share a round or a publication. */
export const FEW_FOLLOWERS = 16;

export function timingOf(probeIntervalMs: number): AgreementTiming {
  const beatMs = probeIntervalMs / 2;
  return {
    beatMs,
    silenceMs: SILENT_BEATS * beatMs,
    leaseMs: 10 * beatMs,
    graceMs: 12 * beatMs,
    turnMs: Math.min(beatMs / 10, 50),
  };
}
